//! The sign that a node is ready.

use std::ops::RangeInclusive;
use std::time::Duration;

use programs::internal::supervision::policy::Readiness;
use programs::internal::supervision::sign::Sign;

use super::command::Command;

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
    pub(crate) const USUAL: Pace = Pace {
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
pub(crate) enum Ready {
    Sign(Sign),
    Command(Box<Command>, Pace),
    Uptime,
    Completion,
}

impl Ready {
    pub(crate) fn probe(&self) -> Option<(&Command, &Pace)> {
        if let Ready::Command(command, pace) = self { Some((command, pace)) } else { None }
    }

    pub(super) fn readiness(&self) -> Readiness {
        match self {
            Ready::Sign(sign) => Readiness::Sign(sign.clone()),
            Ready::Command(_, pace) => Readiness::Probe(pace.key),
            Ready::Uptime => Readiness::Uptime,
            Ready::Completion => Readiness::Completion,
        }
    }
}
