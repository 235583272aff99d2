//! The sign that a node is ready.

use std::ops::RangeInclusive;
use std::time::Duration;

use programs::supervision::policy::Readiness;
use programs::supervision::sign::ReadySignal;

use super::command::Command;

/// The times of a probe.
#[derive(Clone)]
pub(crate) struct ProbeTiming {
    key: &'static str,
    /// The pause between two tries is a quarter of the uptime, within these bounds. Each try costs a process.
    pub(crate) pause: RangeInclusive<Duration>,
    /// A try can hang, as on a connection to a node that has crashed.
    pub(crate) timeout: Duration,
}

impl ProbeTiming {
    pub(crate) const USUAL: ProbeTiming = ProbeTiming {
        key: "ready.command",
        pause: Duration::from_millis(100)..=Duration::from_secs(2),
        timeout: Duration::from_secs(10),
    };

    pub(crate) fn of_health_check(interval: Duration, timeout: Duration) -> ProbeTiming {
        let pause = interval.max(*ProbeTiming::USUAL.pause.start());
        ProbeTiming { key: "healthcheck", pause: pause..=pause, timeout }
    }
}

/// The sign that a node is ready.
pub(crate) enum ReadinessCheck {
    Sign(ReadySignal),
    Command(Box<Command>, ProbeTiming),
    Uptime,
    Completion,
}

impl ReadinessCheck {
    pub(crate) fn probe(&self) -> Option<(&Command, &ProbeTiming)> {
        if let ReadinessCheck::Command(command, pace) = self { Some((command, pace)) } else { None }
    }

    pub(super) fn readiness(&self) -> Readiness {
        match self {
            ReadinessCheck::Sign(sign) => Readiness::Sign(sign.clone()),
            ReadinessCheck::Command(_, pace) => Readiness::Probe(pace.key),
            ReadinessCheck::Uptime => Readiness::Uptime,
            ReadinessCheck::Completion => Readiness::Completion,
        }
    }
}
