//! The programs as scenarios, for `cargo squall fuzz --instrument`.
#![expect(clippy::disallowed_methods, reason = "the programs know nothing of the simulation")]

#[path = "../src/programs.rs"]
mod programs;

use std::time::Duration;
use std::{env, sync, thread};

use ::tokio::{self, runtime};
use squall_async::{AllReturn, Event, Fact, FaultKind, Faults, HealthCheck, Liveness, Observed, ThreadSchedule};
use squall_async::{Vocabulary, blocking_program, fact};

fn block_on(future: impl Future<Output = ()>) {
    runtime::Builder::new_multi_thread().worker_threads(2).build().unwrap().block_on(future);
}

#[test]
#[ignore = "each scenario fails"]
fn races() {
    let schedule = env::var("RACES_SCHEDULE").ok().and_then(|knob| ThreadSchedule::from_knob(knob.parse().ok()?));
    let (faults, time) = (Faults::none().with(FaultKind::Pause), Duration::from_secs(1));
    for (name, main) in programs::ALL {
        let program = blocking_program(name, move |_| {
            main();
            fact(&Returned(true));
            std::iter::repeat_with(thread::park).for_each(drop);
        });
        let program = program.nodes(1..=1).survival(AllReturn).liveness("returns", time, Returned(false));
        let program =
            program.scenario(|it| it.faults(faults.clone()).safety(time..=time).allow(HealthCheck::NothingHappened));
        schedule.into_iter().fold(program, |program, schedule| program.thread_schedule(schedule)).check();
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize)]
struct Returned(bool);

impl Fact for Returned {
    fn label(&self) -> &'static str {
        "returned"
    }
}

impl Liveness<Vocabulary> for Returned {
    fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        self.0 |= matches!(observed.what, Event::Fact(_));
    }

    fn met(&self) -> bool {
        self.0
    }

    fn missing(&self) -> String {
        "the program did not return".into()
    }
}
