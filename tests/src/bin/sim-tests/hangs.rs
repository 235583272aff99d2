//! A campaign with an endless step in hosted code, and a watchdog with a short limit. With an argument, the step ends after
//! five times the limit.
#![expect(clippy::disallowed_methods, reason = "these runs must take real time")]

use std::env;
use std::sync::atomic::AtomicBool;
use std::thread;
use std::time::Duration;

use campaign::{Base, Campaign, Watchdog};
use sim::{Io, NoFact, NodeId, Payload, Process, Protocol, Refusal, Time};

pub(super) fn main() {
    let base = Base::parse("7").expect("a base in decimal");
    let watchdog = Watchdog::new(LIMIT);
    let scenario = campaign::scenario::<Stuck>("stuck").build();
    let report = Campaign::new(base, 1).run(&scenario, &watchdog, &AtomicBool::new(false), &|_| {});
    println!("the watchdog did not end the process: {report:?}");
}

const LIMIT: Duration = Duration::from_millis(200);

struct Silence;

#[derive(Clone, Debug, Hash)]
struct Nothing;

impl Payload for Nothing {}

impl Protocol for Silence {
    type Message = Nothing;
    type Fact = NoFact;
    type Operation = ();
    type Reply = ();
}

/// A process that does not return from its boot in time.
struct Stuck;

impl Process for Stuck {
    type Protocol = Silence;

    fn boot(_: &mut Io<'_, Silence>) -> Result<Stuck, Refusal> {
        if env::args().len() > 1 {
            thread::sleep(5 * LIMIT);
            return Ok(Stuck);
        }
        loop {
            thread::park();
        }
    }

    fn on_message(&mut self, _: NodeId, _: Nothing, _: &mut Io<'_, Silence>) {}

    fn on_deadline(&mut self, _: &mut Io<'_, Silence>) {}

    fn next_deadline(&self) -> Option<Time> {
        None
    }
}
