//! The sign that a node is ready.

use std::ops::RangeInclusive;
use std::time::Duration;

use serde::Deserialize;
use toml::Value;

use crate::scenario_file::toml::values::{Pattern, Words};

/// A service without a health check is ready after this time. One in a crash loop never is.
pub(crate) const UPTIME: Duration = Duration::from_secs(1);

/// The times of a probe.
#[derive(Clone)]
pub(crate) struct Pace {
    key: &'static str,
    /// The pause between two tries is a quarter of the uptime, within these bounds. Each try costs a process.
    pub(crate) pause: RangeInclusive<Duration>,
    /// A try can hang, as on a connection to a node that has crashed.
    pub(crate) timeout: Duration,
}

impl Pace {
    const USUAL: Pace = Pace {
        key: "ready.command",
        pause: Duration::from_millis(100)..=Duration::from_secs(2),
        timeout: Duration::from_secs(10),
    };

    pub(crate) fn of_health_check(interval: Duration, timeout: Duration) -> Pace {
        let pause = interval.max(*Pace::USUAL.pause.start());
        Pace { key: "healthcheck", pause: pause..=pause, timeout }
    }
}

/// The sign that a node is ready.
#[derive(Clone, Deserialize)]
#[serde(try_from = "Value")]
pub(crate) enum Ready {
    Line(Pattern),
    Port(u16),
    Command(Words, Pace),
    Uptime,
    Completion,
}

impl TryFrom<Value> for Ready {
    type Error = String;

    fn try_from(value: Value) -> Result<Ready, String> {
        let only = |key: &str| value.as_table().filter(|table| table.len() == 1)?.get(key);
        if let Some(pattern) = value.as_str() {
            Pattern::try_from(pattern.to_owned()).map(Ready::Line)
        } else if let Some(port) = only("port") {
            let port = port.as_integer().and_then(|port| u16::try_from(port).ok()).filter(|port| *port > 0);
            Ok(Ready::Port(port.ok_or("expected a port from 1 to 65535, without quotes")?))
        } else if let Some(words) = only("command") {
            Words::deserialize(words.clone())
                .map(|words| Ready::Command(words, Pace::USUAL))
                .map_err(|error| error.message().to_owned())
        } else {
            Err("expected a pattern, or else one of `ready.port` and `ready.command`".into())
        }
    }
}

impl Ready {
    /// Says that the sign is missing, as a sentence without its subject.
    pub(crate) fn missing(&self) -> String {
        match self {
            Ready::Line(_) => "printed no line that matches `ready`".into(),
            Ready::Port(port) => format!("did not listen on port {port}"),
            Ready::Command(_, pace) => format!("did not pass its `{}`", pace.key),
            Ready::Uptime => "did not stay up".into(),
            Ready::Completion => "did not complete".into(),
        }
    }
}
