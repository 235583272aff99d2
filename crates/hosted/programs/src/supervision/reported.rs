//! The properties that supervisors judge, and the facts by which they tell of a violation.

use sim::{Checker, Event, Fact, Flaw, Io, Judgement, Observed, PlanEvent};

use crate::record::{ProgramFact, Recorded, is_sentence};
use crate::vocabulary::Vocabulary;

/// A supervisor states a fact with the label `broken` for a violation.
#[derive(Clone, Copy)]
pub struct SupervisorProperty {
    pub name: &'static str,
    pub broken: &'static str,
    /// The label of the fact that shows that it holds. Without one, the heal does.
    pub passed: Option<&'static str>,
}

pub const INIT: SupervisorProperty = SupervisorProperty::new("init", "init_failed");

impl SupervisorProperty {
    pub const fn new(name: &'static str, broken: &'static str) -> SupervisorProperty {
        SupervisorProperty { name, broken, passed: None }
    }
}

impl Checker<Vocabulary> for SupervisorProperty {
    fn observe(&mut self, observed: &Observed<'_, Vocabulary>) -> Judgement {
        match observed.what {
            Event::Fact(fact) if is_sentence(fact, self.broken) => Judgement::holds_if(false, || Flaw {
                explanation: format!("{} {fact:?}", observed.node),
                witnesses: vec![observed.witness(fact.subject())],
            }),
            Event::Fact(fact) if Some(fact.label()) == self.passed => Judgement::Holds,
            Event::Plan(PlanEvent::Healed { .. }) if self.passed.is_none() => Judgement::Holds,
            _ => Judgement::Irrelevant,
        }
    }
}

/// States a fact whose text is this sentence.
pub fn state(label: &str, subject: u64, sentence: std::fmt::Arguments<'_>, io: &mut Io<'_, Vocabulary>) {
    io.fact(ProgramFact::new(label, subject, Recorded::of_text(sentence.to_string())));
}
