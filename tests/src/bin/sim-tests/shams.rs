//! The command line with artificial scenarios for coverage goals and health checks. Most of them test less than they
//! seem to. `shams check NAME` runs `check()` like a `#[test]`.

use std::env;
use std::process::ExitCode;
use std::time::Duration;

use campaign::{Builder, HealthCheck, Scenario};
use sim::{
    AllReturn, Case, Checker, Damage, Extent, Fact, FaultKind, Faults, Io, Judgement, Liveness, NodeId, Observed,
    OperationId, Payload, Permission, Process, Protocol, Recoverable, Refusal, Strike, Survival, Time,
};

pub(super) fn main() -> ExitCode {
    let mut arguments = env::args_os().skip(1).peekable();
    if arguments.next_if(|first| first == "check").is_some() {
        let name = arguments.next().expect("the name of a scenario");
        let sham = shams().into_iter().find(|sham| *sham.name() == *name).expect("a scenario of this name");
        sham.check();
        return ExitCode::SUCCESS;
    }
    campaign::cli::main("shams", &shams(), arguments)
}

fn shams() -> Vec<Scenario> {
    let calm = |name| sham(name).faults(Faults::none());
    let turned = |name, knob, value| calm(name).goals(SERVED).knob(knob, value..=value);
    let silent = |name, ticks| calm(name).clients::<Customer>(0..=0).knob("ticks", ticks..=ticks);
    let crashing = |name| calm(name).faults(Faults::none().with(FaultKind::Crash).with(FaultKind::Partition));
    let sound = |sham| watched(sham, Sight::Clear, Stuck::Never);
    let reason = "the scenario cannot reach it";
    vec![
        sound(sham("sound").goals(SERVED)),
        sound(silent("short", 0)),
        sound(silent("mute", 1)),
        sound(calm("faultless").goals(SERVED).faults(Faults::none().with(FaultKind::DiskDelay))),
        sound(turned("unanswered", "answers", 0).ignore_property("recovery")),
        sound(turned("in_turns", "together", 0)),
        watched(calm("blind").goals(SERVED), Sight::Blind, Stuck::Never),
        watched(calm("overwhelmed").goals(SERVED), Sight::Overwhelmed, Stuck::Never),
        watched(calm("hopeless").goals(SERVED).survival(Guard::Hopeless), Sight::Clear, Stuck::Always),
        watched(crashing("torn").goals(SERVED).survival(Guard::Torn), Sight::Clear, Stuck::Sometimes),
        watched(crashing("unlucky").goals(SERVED).survival(Guard::Hopeless), Sight::Clear, Stuck::Seldom),
        watched(crashing("luckless").goals(SERVED).survival(Guard::Hopeless), Sight::Clear, Stuck::Sometimes),
        sound(crashing("strict").goals(SERVED).survival(Guard::Strict)),
        sound(turned("allowed", "answers", 0).ignore_property("recovery").allow(HealthCheck::AllOperationsFailed)),
        sound(calm("goals").goals(SERVED).rare_goal("never", 150).exempt("nowhere", reason)),
        sound(calm("unreached").goals(&["served", "never"])),
        sound(
            calm("seldom")
                .goals(&["lucky"])
                .rare_goal("never", 201)
                .knob("luck", 0..=299)
                .faults(Faults::none().with(FaultKind::Crash))
                .allow(HealthCheck::TooMuchWithheld)
                .allow(HealthCheck::NoFaultFired)
                .survival(Guard::Strict),
        ),
        sound(calm("exempt").goals(SERVED).exempt("served", reason)),
        sound(
            crashing("withheld")
                .rare_goal("fault:crash", 150)
                .allow(HealthCheck::TooMuchWithheld)
                .survival(Guard::Strict),
        ),
    ]
}

/// Clients send requests and nodes answer. Knobs disable parts of this.
type Sham = Builder<Clerk, Customer, (), Guard>;

const SERVED: &[&str] = &["served"];

/// Returns a scenario without a defect.
fn sham(name: &str) -> Sham {
    campaign::scenario::<Clerk>(name)
        .nodes(3..=3)
        .clients::<Customer>(2..=3)
        .operations(20..=20)
        .safety(Duration::from_secs(1)..=Duration::from_secs(2))
        .faults(Faults::none().with(FaultKind::Loss).with(FaultKind::Crash).with(FaultKind::Partition))
        .knob("answers", 1..=1)
        .knob("together", 1..=1)
        .knob("ticks", 0..=0)
        .knob("luck", 1..=1)
        .survival(Guard::Lax)
}

/// Adds the properties. `sight` belongs to one of two checkers.
fn watched(sham: Sham, sight: Sight, stuck: Stuck) -> Scenario {
    sham.checker("boots", Looks { sight: Sight::Clear })
        .checker("looks", Looks { sight })
        .liveness("progress", Duration::from_secs(1), Hopes { stuck, met: false })
        .build()
}

/// The judgement of a checker.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Sight {
    Clear,
    /// It considers every event irrelevant.
    Blind,
    /// It gives up in every run.
    Overwhelmed,
}

/// The runs without the demanded progress.
#[derive(Clone, Copy)]
enum Stuck {
    Never,
    /// A tenth of the seeds.
    Seldom,
    /// Half of the seeds.
    Sometimes,
    Always,
}

/// The survival budgets.
#[derive(Clone, Copy)]
enum Guard {
    Lax,
    /// Withholds all crashes.
    Strict,
    /// Permits all faults. No run is recoverable.
    Hopeless,
    /// Permits one crash at a time. No run is recoverable.
    Torn,
}

impl Survival<Desk> for Guard {
    fn allows(&self, damage: &Damage, strike: &Strike<'_>) -> Permission {
        match self {
            Guard::Strict if strike.kind == FaultKind::Crash => Permission::Withhold("nothing may crash here"),
            Guard::Torn if strike.kind == FaultKind::Crash && damage.unavailable() > 0 => {
                Permission::Withhold("a node is down")
            }
            _ => Permission::Fire,
        }
    }

    fn core(&self, damage: &Damage, draw: u64) -> Vec<NodeId> {
        Survival::<Desk>::core(&AllReturn, damage, draw)
    }

    fn recoverable(&self, _: &Damage) -> Recoverable {
        match self {
            Guard::Hopeless | Guard::Torn => Recoverable::No("no progress is possible"),
            Guard::Lax | Guard::Strict => Recoverable::Yes,
        }
    }
}

#[derive(Clone)]
struct Looks {
    sight: Sight,
}

impl Checker<Desk> for Looks {
    fn observe(&mut self, _: &Observed<'_, Desk>) -> Judgement {
        if self.sight == Sight::Blind { Judgement::Irrelevant } else { Judgement::Holds }
    }

    fn extent(&self) -> Extent {
        Extent { unjudged: self.sight == Sight::Overwhelmed, timeouts: false }
    }
}

#[derive(Clone)]
struct Hopes {
    stuck: Stuck,
    met: bool,
}

impl Liveness<Desk> for Hopes {
    fn begin(&mut self, case: &Case) {
        self.met = match self.stuck {
            Stuck::Never => true,
            Stuck::Seldom => !case.seed.0.is_multiple_of(10),
            Stuck::Sometimes => case.seed.0.is_multiple_of(2),
            Stuck::Always => false,
        };
    }

    fn observe(&mut self, _: &Observed<'_, Desk>) {}

    fn met(&self) -> bool {
        self.met
    }

    fn missing(&self) -> String {
        "no progress was made".into()
    }
}

struct Desk;

impl Protocol for Desk {
    type Message = Slip;
    type Fact = Served;
    type Operation = ();
    type Reply = ();
}

#[derive(Clone, Debug, Hash)]
enum Slip {
    Wish(u32),
    Done(u32),
}

impl Payload for Slip {}

#[derive(Clone, Debug, Hash)]
struct Served;

impl Fact for Served {
    fn label(&self) -> &'static str {
        "served"
    }
}

const TICK: Duration = Duration::from_millis(10);

struct Clerk {
    next: Option<Time>,
}

impl Process for Clerk {
    type Protocol = Desk;

    fn boot(io: &mut Io<'_, Desk>) -> Result<Clerk, Refusal> {
        if io.knob("luck") == 0 {
            io.reached("lucky");
        }
        Ok(Clerk { next: (io.knob("ticks") == 1).then(|| io.now() + TICK) })
    }

    fn on_message(&mut self, from: NodeId, slip: Slip, io: &mut Io<'_, Desk>) {
        let Slip::Wish(ordinal) = slip else { return };
        io.fact(Served);
        if io.knob("answers") == 1 {
            io.send(from, Slip::Done(ordinal));
        }
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Desk>) {
        self.next = Some(io.now() + TICK);
    }

    fn next_deadline(&self) -> Option<Time> {
        self.next
    }
}

/// Repeats each request until the answer arrives.
struct Customer {
    open: Option<OperationId>,
    next: Option<Time>,
}

impl Process for Customer {
    type Protocol = Desk;

    fn boot(io: &mut Io<'_, Desk>) -> Result<Customer, Refusal> {
        let asks = io.knob("together") == 1 || io.id() == NodeId::client(1);
        Ok(Customer { open: None, next: asks.then(|| io.now() + TICK) })
    }

    fn on_message(&mut self, _: NodeId, slip: Slip, io: &mut Io<'_, Desk>) {
        let Slip::Done(ordinal) = slip else { return };
        if let Some(operation) = self.open.take_if(|open| open.ordinal == ordinal) {
            io.respond(operation, ());
        }
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Desk>) {
        self.next = Some(io.now() + TICK);
        if self.open.is_none() {
            self.open = io.next_operation();
            match self.open {
                Some(operation) => io.invoke(operation, ()),
                None => self.next = None,
            }
        }
        if let Some(operation) = self.open {
            io.send(io.nodes()[0], Slip::Wish(operation.ordinal));
        }
    }

    fn next_deadline(&self) -> Option<Time> {
        self.next
    }
}
