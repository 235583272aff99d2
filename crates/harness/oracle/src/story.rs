//! Handwritten histories for the tests of checkers, one event a line.
//!
//! A line starts with its subjects: nodes `n1`, `n2`, … or clients `c1`, `c2`, …. Several subjects may share a line:
//! `n1 n2 crashes`. Each family defines the meaning of its lines by [`Vocabulary`]. These are common to all families:
//!
//! | line | event |
//! |---|---|
//! | `n1 boots`, `n1 crashes` | the process of n1 starts or dies |
//! | `healed n1 n2` | the heal, with n1 and n2 as the core |

use std::collections::BTreeMap;

use sim::{
    Case, Checker, Checks, ClientLoad, Death, Event, Flaw, Hex, Judgement, LiveEvent, Liveness, NodeId, Observed,
    OperationId, Payload, PlanEvent, ProcessEvent, Protocol, Time, mix,
};

/// The message type of protocols without messages.
#[derive(Clone, Debug, Hash)]
pub(crate) enum NoMessage {}

impl Payload for NoMessage {}

/// The meaning of a family's lines.
pub(crate) trait Vocabulary: Protocol {
    /// Emits the event described by `words`, the line without its subjects. Invocations and answers belong to `operation`.
    fn interpret(words: &[&str], operation: OperationId, emit: &mut dyn FnMut(LiveEvent<'_, Self>))
    where
        Self: Sized;
}

/// Asserts that the checker accepts the history and evaluated its property at least once.
#[track_caller]
pub(crate) fn accepts<V: Vocabulary>(mut checker: impl Checker<V>, history: &str) {
    match run(&mut checker, history) {
        Ok(evaluated) => assert!(evaluated > 0, "the property was never evaluated"),
        Err(flaw) => panic!("refused: {}", flaw.explanation),
    }
}

/// Asserts that the checker refuses the last line of the history with this explanation, and no earlier one.
#[track_caller]
pub(crate) fn refuses<V: Vocabulary>(checker: impl Checker<V>, history: &str, explanation: &str) {
    let lines: Vec<&str> = history.trim().lines().collect();
    let before = lines[..lines.len() - 1].join("\n");
    if let Err(early) = run(&mut checker.clone(), &before) {
        panic!("refused before the last line: {}", early.explanation);
    }
    let flaw = run(&mut checker.clone(), history).expect_err("the history was accepted");
    assert_eq!(flaw.explanation, explanation);
    assert!(!flaw.witnesses.is_empty(), "a violation needs witnesses");
}

/// Runs a history and returns the progress missing at its end.
pub(crate) fn missing<V: Vocabulary>(liveness: &mut impl Liveness<V>, history: &str) -> Option<String> {
    replay(history, &mut |observed| liveness.observe(observed));
    (!liveness.met()).then(|| liveness.missing())
}

/// Runs all checks of a family on 20,000 random lines and asserts that none panics.
///
/// Checkers also receive the events after a violation in the same step, and these may contradict each other. A panic would
/// hide the violation. Each line is a random template. `#` becomes a small number or the largest one, and `$` a node. A
/// template without a client gets a random node as its subject.
pub(crate) fn survives_random_events<V: Vocabulary>(mut checks: impl Checks<V>, templates: &[&str]) {
    const NUMBERS: [&str; 6] = ["0", "1", "2", "3", "4", "18446744073709551615"];
    const NODES: [&str; 3] = ["n1", "n2", "n3"];
    let mut count = 0;
    let mut draw = |among: usize| {
        count += 1;
        (mix(0, count) % among as u64) as usize
    };
    let mut history = String::new();
    for _ in 0..20_000 {
        let template = templates[draw(templates.len())];
        let subject = if template.starts_with('c') { "" } else { "$ " };
        for letter in subject.chars().chain(template.chars()) {
            match letter {
                '#' => history.push_str(NUMBERS[draw(NUMBERS.len())]),
                '$' => history.push_str(NODES[draw(NODES.len())]),
                other => history.push(other),
            }
        }
        history.push('\n');
    }
    let client = ClientLoad::new(NodeId::client(1), u32::MAX);
    checks.begin(&case(3, vec![client]));
    let mut found = Vec::new();
    replay(&history, &mut |observed| checks.observe(observed, &mut found));
    assert!(!found.is_empty(), "random events violate some property");
}

/// Returns a case with nodes n1 to n`nodes` and these clients.
pub(crate) fn case(nodes: u16, clients: Vec<ClientLoad>) -> Case {
    let mut case = Case::new("history", Hex(0));
    case.nodes = (1..=nodes).map(NodeId::node).collect();
    case.workload.clients = clients;
    case
}

/// Defines the assertions for one family. Checkers are generic over protocols, so each call would otherwise have to name one.
macro_rules! assertions_of {
    ($vocabulary:ty) => {
        /// Asserts that the checker accepts the history and evaluated its property at least once.
        #[track_caller]
        pub(crate) fn accepts(checker: impl sim::Checker<$vocabulary>, history: &str) {
            crate::story::accepts(checker, history);
        }

        /// Asserts that the checker refuses the last line of the history with this explanation, and no earlier one.
        #[track_caller]
        pub(crate) fn refuses(checker: impl sim::Checker<$vocabulary>, history: &str, explanation: &str) {
            crate::story::refuses(checker, history, explanation);
        }

        /// Runs a history and returns the progress missing at its end.
        pub(crate) fn missing(liveness: &mut impl sim::Liveness<$vocabulary>, history: &str) -> Option<String> {
            crate::story::missing(liveness, history)
        }
    };
}
pub(crate) use assertions_of;

/// Runs a history of three nodes, one line each millisecond. Returns the number of evaluations, or the first violation.
pub(crate) fn run<V: Vocabulary>(checker: &mut impl Checker<V>, history: &str) -> Result<u64, Flaw> {
    checker.begin(&case(3, Vec::new()));
    let mut evaluated = 0;
    let mut flaw = None;
    replay(history, &mut |observed| match (&flaw, checker.observe(observed)) {
        (None, Judgement::Holds) => evaluated += 1,
        (None, Judgement::Violated(found)) => flaw = Some(*found),
        _ => {}
    });
    flaw.map_or(Ok(evaluated), Err)
}

fn replay<V: Vocabulary>(history: &str, observe: &mut dyn FnMut(&Observed<'_, V>)) {
    let mut incarnations: Vec<(NodeId, u32)> = Vec::new();
    let mut operations = 0;
    let mut current: BTreeMap<NodeId, u32> = BTreeMap::new();
    for (line, event) in history.lines().map(str::trim).filter(|line| !line.is_empty()).zip(1..) {
        let words: Vec<&str> = line.split(' ').collect();
        if words[0] == "healed" {
            let core: Vec<NodeId> = words[1..].iter().map(|word| name(word)).collect();
            observe(&observed(event, core[0], 1, &Event::Plan(PlanEvent::Healed { core: core.clone() })));
            continue;
        }
        let subjects = words.iter().take_while(|word| word.parse::<NodeId>().is_ok()).count();
        for subject in &words[..subjects] {
            let node = name(subject);
            let known = incarnations.iter().position(|(known, _)| *known == node);
            let at = known.unwrap_or_else(|| {
                incarnations.push((node, 1));
                incarnations.len() - 1
            });
            incarnations[at].1 += u32::from(words[subjects] == "boots" && known.is_some());
            if words[subjects] == "asks" {
                operations += 1;
                current.insert(node, operations);
            }
            let ordinal = current.get(&node).copied().unwrap_or(operations);
            let mut emit = |what: LiveEvent<'_, V>| observe(&observed(event, node, incarnations[at].1, &what));
            match words[subjects..] {
                ["boots"] => emit(Event::Process(ProcessEvent::Booted { incarnation: 1 })),
                ["crashes"] => emit(Event::Process(ProcessEvent::Died(Death::Process))),
                ref words => V::interpret(words, OperationId { client: node, ordinal }, &mut emit),
            }
        }
    }
}

fn observed<'a, V: Vocabulary>(
    event: u64,
    node: NodeId,
    incarnation: u32,
    what: &'a LiveEvent<'a, V>,
) -> Observed<'a, V> {
    Observed::new(Time::from_nanos(event * 1_000_000), event, node, incarnation, what)
}

pub(crate) fn name(word: &str) -> NodeId {
    word.parse().expect("n1 or c1")
}

pub(crate) fn number(word: &str) -> u64 {
    word.parse().expect("a number")
}
