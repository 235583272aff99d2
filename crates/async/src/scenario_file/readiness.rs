//! The key `ready`, and the probes that its command makes.

use std::ops::RangeInclusive;
use std::time::Duration;

use os::message::{Job, JobId, JobOutput};
use serde::Deserialize;
use sim::Time;
use toml::Value;

use super::values::{Pattern, Words};
use crate::diagnostics::ending::after_line;
use crate::diagnostics::streams::Streams;
use crate::host::supervisor::Order;

/// A service without a health check is ready after this time. One in a crash loop never is.
pub(super) const UPTIME: Duration = Duration::from_secs(1);

/// The times of a probe.
#[derive(Clone)]
pub(super) struct Pace {
    key: &'static str,
    /// The pause between two tries is a quarter of the uptime, within these bounds. Each try costs a process.
    pause: RangeInclusive<Duration>,
    /// A try can hang, as on a connection to a node that has crashed.
    timeout: Duration,
}

impl Pace {
    const USUAL: Pace = Pace {
        key: "ready.command",
        pause: Duration::from_millis(100)..=Duration::from_secs(2),
        timeout: Duration::from_secs(10),
    };

    pub(super) fn of_health_check(interval: Duration, timeout: Duration) -> Pace {
        let pause = interval.max(*Pace::USUAL.pause.start());
        Pace { key: "healthcheck", pause: pause..=pause, timeout }
    }
}

/// The sign that a node is ready.
#[derive(Clone, Deserialize)]
#[serde(try_from = "Value")]
pub(super) enum Ready {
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
    pub(super) fn missing(&self) -> String {
        match self {
            Ready::Line(_) => "printed no line that matches `ready`".into(),
            Ready::Port(port) => format!("did not listen on port {port}"),
            Ready::Command(_, pace) => format!("did not pass its `{}`", pace.key),
            Ready::Uptime => "did not stay up".into(),
            Ready::Completion => "did not complete".into(),
        }
    }
}

/// Runs a command inside of a node, again and again.
pub(super) struct Probe {
    /// The last try.
    job: Job,
    pace: Pace,
    is_running: bool,
    begun: Streams,
    last_line: Option<String>,
    /// The timeout of this try, or else the start of the next one.
    pub(super) deadline: Time,
}

impl Probe {
    pub(super) fn new(words: Vec<String>, pace: Pace) -> Probe {
        let (job, deadline) = (Job { id: JobId(0), words }, Time::from_duration(*pace.pause.start()));
        Probe { job, pace, is_running: false, begun: Streams::default(), last_line: None, deadline }
    }

    pub(super) fn act(&mut self, now: Time) -> Option<Order> {
        if now < self.deadline {
            return None;
        }
        self.deadline = now + self.pace.timeout;
        if std::mem::replace(&mut self.is_running, true) {
            self.last_line = Some(format!("sim: killed after {:?}", self.pace.timeout));
            return Some(Order::KillJob(self.job.id));
        }
        self.job.id.0 += 1;
        Some(Order::StartJob(self.job.clone()))
    }

    /// Returns the result at the end of a try. An error is a sentence without its subject.
    pub(super) fn hear(&mut self, job: JobId, output: &JobOutput, now: Time) -> Option<Result<(), String>> {
        let mut keep = |line: &str| self.last_line = Some(line.to_owned());
        match output {
            _ if job != self.job.id => None,
            JobOutput::Print(stream, text) => {
                self.begun.split(*stream, text, keep);
                None
            }
            JobOutput::Exited(0) => {
                (self.is_running, self.deadline) = (false, now);
                Some(Ok(()))
            }
            JobOutput::Exited(code) => {
                self.begun.flush(|_, line| keep(line));
                self.is_running = false;
                self.deadline = now + (now.as_duration() / 4).clamp(*self.pace.pause.start(), *self.pace.pause.end());
                Some(Err(format!("exited with {code}{}", after_line(self.last_line.take()))))
            }
        }
    }
}
