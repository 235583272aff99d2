//! The story of a failure: its explanation on one screen.
//!
//! A failed run has thousands of events, and nearly all of them are unrelated to the failure. A story shows the
//! contradicting events that the [`Finding`] names and the messages that link them. It adds the faults that struck
//! these nodes in between, and other facts about the same subject. It counts the lines that do not fit.
//!
//! The story of a report also has the inputs of the processes: all steps of a short run, or else those before the evidence.
//!
//! The relevant records are known only after the violation. So a story needs a second run, [traced] into a
//! [`StoryTeller`], which keeps a bounded number of records.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | `gather` | the selection of records during a run |
//! | `events` | the kept records by event, and the causes of each event |
//! | `files` | the names of files along the run |
//! | `disk` | the disk writes behind an event |
//! | `slice` | the relevant records of a violation, ranked |
//! | `stuck` | the same for missing progress and for limits |
//! | `repetition` | the operations, retries and repeated messages of stuck state machines |
//! | `faults` | each fault of a run, with what it destroyed |
//! | `starvation` | the threads that were held back for long |
//! | `messages` | the kinds of message |
//! | `steps` | the steps of each process, and the recent ones |
//! | `calls` | the connections and retries of calls |
//! | `columns` | the parts of a line, and their alignment |
//! | `changes` | the steps that have changed a state, ranked |
//! | `detail` | the lines of these steps, calls and changes |
//! | `noise` | the lines that explain nothing about executables |
//! | `names` | the host names of the nodes |
//! | `phrase` | the text of a line |
//!
//! [traced]: sim::RunOptions::trace

/// Returns a value with other fields. The types of `sim` can grow, so a test cannot write them as literals.
#[cfg(test)]
macro_rules! with {
    ($base:expr, $($field:ident = $value:expr),+ $(,)?) => {{
        let mut changed = $base;
        $(changed.$field = $value;)+
        changed
    }};
}

mod calls;
mod changes;
mod columns;
mod detail;
mod disk;
mod events;
mod faults;
mod files;
mod gather;
mod messages;
mod names;
mod noise;
mod phrase;
mod repetition;
mod slice;
mod starvation;
mod steps;
mod stuck;

use std::cmp::Ordering;
use std::fmt;

use sim::{Class, Finding, NodeState, Record, Spec, Time, is_hosted};

use changes::Changes;
pub use columns::Phrase;
use detail::Detail;
use events::Events;
use faults::{Cuts, Faults};
use gather::Gathered;
pub use names::{NodeNames, wording};
use phrase::{phrase_losses, phrase_text};
use repetition::Repetition;
pub use starvation::Starvations;

/// The maximum number of lines of a printed story: one screen. A report adds the faults and the inputs of the processes.
pub const STORY_LINES_MAX: usize = 24;

/// The heading, and the line that counts the omitted lines.
const FRAME_LINES: usize = 2;

/// A story shows the switches between threads if the run has at most so many. Among more, nobody knows those that matter.
const SWITCHES_MAX: usize = 6;

/// The number of lines that the faults of a plan leave to the rest. More faults make the story longer.
const REST_LINES_MIN: usize = 14;

/// The events that led to a violation, in order of time.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Story {
    /// The lines to show.
    pub lines: Vec<StoryLine>,
    /// The number of omitted lines.
    pub left_out: usize,
}

/// A line of a story.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct StoryLine {
    /// The virtual time of the event.
    pub time: Time,
    /// The number of the event.
    pub event: u64,
    /// The position of its record in the run, counted from 0.
    pub record: u64,
    /// The role of the line.
    pub part: Part,
    /// The node and the event. A printed story wraps a long text.
    pub text: Phrase,
}

/// The role of a line in its story.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Part {
    /// The violation rests on this event.
    Evidence,
    /// The event helps to understand the evidence.
    Context,
}

/// Builds the story of a violation from the records of a run.
pub struct StoryTeller {
    violation: Finding,
    gathered: Gathered,
    /// The number of records so far.
    heard: u64,
    /// The first switches between threads.
    switches: Vec<(u64, Record)>,
    starvations: Starvations,
    /// Only a story with each fault counts them.
    cuts: Option<Cuts>,
    system: System,
    /// Whether the story shows the inputs of the processes.
    has_inputs: bool,
    changes: Changes,
    /// It follows only state machines without progress, and only for a story with inputs.
    repetition: Option<Repetition>,
}

/// What the processes of a run are.
#[derive(Clone, Copy, PartialEq, Eq)]
enum System {
    /// Code that the engine calls.
    StateMachines,
    /// Programs that state their own facts.
    Linked,
    /// Programs that the harness sees only from outside.
    Executables,
}

impl StoryTeller {
    /// Creates a teller for this violation. It needs all records of the run with the violation, from the start.
    pub fn about(violation: &Finding) -> StoryTeller {
        StoryTeller {
            violation: violation.clone(),
            gathered: Gathered::about(violation),
            heard: 0,
            switches: Vec::new(),
            starvations: Starvations::default(),
            cuts: None,
            system: System::StateMachines,
            has_inputs: false,
            changes: Changes::default(),
            repetition: None,
        }
    }

    /// Shows each fault that strikes, and what it destroys. This is for a shrunk case, in which each one matters. With many faults,
    /// the story exceeds [`STORY_LINES_MAX`].
    #[must_use]
    pub fn with_each_fault(self) -> StoryTeller {
        StoryTeller { cuts: Some(Cuts::default()), ..self }
    }

    /// Leaves out what explains nothing about executables, such as the bytes of their packets.
    #[must_use]
    pub fn of_executables(self) -> StoryTeller {
        StoryTeller { system: System::Executables, ..self }
    }

    /// Adds one record. The memory use is bounded for runs of any length.
    pub fn hear(&mut self, record: &Record) {
        self.gathered.add(record);
        self.starvations.observe(record);
        self.changes.observe(record);
        if let Some(repetition) = &mut self.repetition {
            repetition.observe(self.heard, record, &self.gathered, &self.changes);
        }
        if self.switches.len() <= SWITCHES_MAX && starvation::switch(record).is_some() {
            self.switches.push((self.heard, record.clone()));
        }
        if let Some(cuts) = &mut self.cuts {
            cuts.observe(record);
        }
        self.heard += 1;
    }

    /// Builds the story from the added records.
    pub fn tell(self) -> Story {
        let (mut drafts, events) = match self.violation.class {
            Class::Safety | Class::Panic => slice::drafts(&self.violation, self.gathered, self.system),
            Class::Liveness | Class::Limit => stuck::drafts(&self.violation, self.gathered),
        };
        let switch = |ordinal, record: &Record, rank| {
            let text = phrase_text(&events.wording, record.node, &starvation::switch(record).unwrap_or_default());
            Draft::of(ordinal, record, rank, 0, text)
        };
        let few = self.switches.iter().filter(|_| self.switches.len() <= SWITCHES_MAX);
        let mut switches = Vec::from_iter(few.map(|(ordinal, record)| switch(*ordinal, record, Rank::Disruption)));
        for (ordinal, record) in self.starvations.records() {
            switches.retain(|switch| switch.line.record != ordinal);
            switches.push(switch(ordinal, record, Rank::Fault));
        }
        if !self.changes.is_empty()
            && self.violation.class == Class::Safety
            && self.violation.witnesses.iter().all(|it| it.subject == 0)
        {
            // Facts with the default subject have nothing in common, and the changes need their room.
            drafts.retain(|draft| draft.rank != Rank::Subject);
        }
        drafts.extend(switches);
        if self.system == System::Executables {
            noise::remove(&mut drafts, &events);
        }
        if let Some(cuts) = &self.cuts {
            Faults { events: &events, cuts, drafts: &mut drafts }.add_all();
        }
        let (repetition, end) = (self.repetition.unwrap_or_default(), self.violation.time);
        let before_retries = repetition.before_retries(end);
        if let Some(before) = before_retries {
            let retries =
                |ordinal| events.get(ordinal).and_then(|it| it.node).is_some_and(|it| repetition.is_retrying(it, end));
            drafts.retain(|draft| match draft.rank {
                Rank::Link => !retries(draft.line.record),
                rank => rank < Rank::Link || draft.line.event <= before.event,
            });
        }
        let story = Story::of(drafts.clone(), STORY_LINES_MAX - FRAME_LINES);
        if !self.has_inputs {
            return story;
        }
        let (events, changes) = before_retries.map_or((&events, &self.changes), |it| (&it.events, &it.changes));
        let detail = Detail::new(events, &self.violation, self.system, changes);
        let has_all = self.cuts.is_some() && events.all().count() as u64 == self.heard;
        let story = match has_all.then(|| detail.whole(&Story::of(drafts, usize::MAX))).flatten() {
            // What executables print and write has no lines.
            Some(whole) if self.system != System::Executables => return whole,
            Some(whole) => whole,
            None => {
                let mut story = detail.recent(&story);
                repetition.add_lines(&mut story, end);
                story
            }
        };
        Story { left_out: (self.heard as usize).saturating_sub(story.lines.len()).max(1), ..story }
    }
}

/// Lets a story show all steps of a short run, or else those before the evidence. It omits no line only in the first case.
pub fn with_inputs(teller: StoryTeller, spec: &Spec) -> StoryTeller {
    let system = match is_hosted(spec) {
        _ if spec.has_executables => System::Executables,
        true => System::Linked,
        false => System::StateMachines,
    };
    let is_stuck = system == System::StateMachines && teller.violation.class == Class::Liveness;
    StoryTeller { system, has_inputs: true, repetition: is_stuck.then(Repetition::default), ..teller }
}

/// Lets a story [with inputs](with_inputs) find the changes of state in the messages between nodes, whose own states have no `Debug` text.
pub fn inferring_changes(teller: StoryTeller) -> StoryTeller {
    StoryTeller { changes: Changes::of_messages(), ..teller }
}

/// Tells a story [with inputs](with_inputs) the state of a node, so that it can show what each input has changed.
pub fn hear_state(teller: &mut StoryTeller, state: &NodeState) {
    teller.changes.add(state);
}

/// A candidate line.
#[derive(Clone, Debug)]
struct Draft {
    /// The importance of the line. The lowest rank comes first.
    rank: Rank,
    /// The distance to the evidence, among lines of the same rank.
    distance: u64,
    line: StoryLine,
    /// The lines that follow a death, about its files.
    losses: Vec<StoryLine>,
}

impl Draft {
    fn of(ordinal: u64, record: &Record, rank: Rank, distance: u64, text: Phrase) -> Draft {
        let part = if rank == Rank::Evidence { Part::Evidence } else { Part::Context };
        let line = StoryLine { time: record.time, event: record.event, record: ordinal, part, text };
        Draft { rank, distance, line, losses: Vec::new() }
    }

    fn with_losses(self, events: &Events) -> Draft {
        let line = |(record, text)| StoryLine { record, text, part: Part::Context, ..self.line };
        Draft { losses: phrase_losses(events, self.line.record).into_iter().map(line).collect(), ..self }
    }
}

/// The importance of a line.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Rank {
    /// A fault of a short plan. It is always shown.
    Fault,
    /// The violation rests on this event.
    Evidence,
    /// A disruption of a node between two of its pieces of evidence, such as a crash or a restart.
    Disruption,
    /// A message that links two pieces of evidence.
    Link,
    /// The message that caused the step with the violation.
    Origin,
    /// A fact about a subject of the evidence.
    Subject,
    /// Anything else that may help.
    Rest,
}

impl Rank {
    /// The number of lines of this rank that precede lines of lower ranks. More are shown if there is room.
    const fn share(self) -> usize {
        match self {
            Rank::Fault => usize::MAX,
            Rank::Evidence => 12,
            Rank::Disruption => 6,
            Rank::Link => 6,
            Rank::Origin => 3,
            Rank::Subject => 10,
            Rank::Rest => 2,
        }
    }
}

/// A stable sort is much code, so all orders share one.
fn sort(drafts: &mut [Draft], order: fn(&Draft, &Draft) -> Ordering) {
    drafts.sort_by(order);
}

impl Story {
    fn of(mut drafts: Vec<Draft>, mut room: usize) -> Story {
        sort(&mut drafts, |one, other| {
            (one.rank, one.distance, one.line.record).cmp(&(other.rank, other.distance, other.line.record))
        });
        let mut taken = [0; Rank::Rest as usize + 1];
        // Lines beyond the share of their rank come after all others.
        let (beyond, mut drafts): (Vec<Draft>, Vec<Draft>) = drafts.into_iter().partition(|draft| {
            let of_rank = &mut taken[draft.rank as usize];
            *of_rank += 1;
            *of_rank > draft.rank.share() && draft.rank != Rank::Evidence
        });
        drafts.extend(beyond);
        let mut story = Story { lines: Vec::new(), left_out: 0 };
        for Draft { rank, line, losses, .. } in drafts {
            // Without its death, the line of a file would belong to the line before it.
            let mut fits = true;
            for line in [line].into_iter().chain(losses) {
                let height = line.text.wrapped().len();
                fits &= height <= room;
                if rank == Rank::Fault {
                    room = room.saturating_sub(height).max(REST_LINES_MIN);
                    story.lines.push(line);
                } else if fits {
                    room -= height;
                    story.lines.push(line);
                } else {
                    story.left_out += 1;
                }
            }
        }
        // The line of a panic has the last record of its event, which can be that of a switch.
        story.lines.sort_by_key(|line| (line.record, line.part == Part::Evidence));
        story
    }

    /// The number of its printed lines, without the frame.
    fn height(&self) -> usize {
        self.lines.iter().map(|line| line.text.wrapped().len()).sum()
    }
}

/// Prints a heading, the lines, and the number of omitted lines.
impl fmt::Display for Story {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(
            "sim: events that led to the failure (`>` evidence, `->` sent, `<-` received, `|` log, `item` planned fault)",
        )?;
        for StoryLine { time, part, text, .. } in &self.lines {
            let mark = if *part == Part::Evidence { '>' } else { ' ' };
            // A line without a node continues the one before.
            let time = if text.who.is_empty() { String::new() } else { time.to_string() };
            write!(f, "\n{mark} {time:>9}  {}", text.wrapped().join(&format!("\n{:13}", "")))?;
        }
        match self.left_out {
            0 => Ok(()),
            1 => f.write_str("\n  1 more line is omitted; a trace shows all events"),
            count => write!(f, "\n  {count} more lines are omitted; a trace shows all events"),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fmt::Write as _;

    use super::*;
    use sim::explaining::below;
    use sim::{
        Causes, Death, DiskEvent, Event, Fault, FaultKinds, Hex, Input, Item, NodeId, OperationId, PlanEvent,
        ProcessEvent, Request, Stated, Taken, Target, TracedEvent, When, Witness, mix,
    };

    fn n(number: u64) -> NodeId {
        NodeId::node(number as u16)
    }

    /// A record of an event. Event `n` happens at `n` milliseconds.
    fn record(event: u64, node: Option<NodeId>, what: TracedEvent) -> Record {
        let time = Time::from_nanos(event * 1_000_000);
        Record::new(event, time, node, what)
    }

    fn fact(event: u64, node: u64, subject: u64, text: &str) -> Record {
        let stated = Stated::new("has", Hex(subject), text.into());
        record(event, Some(n(node)), Event::Fact(stated))
    }

    fn sent(event: u64, from: u64, to: u64, millis: u64, message: &str) -> Record {
        let what = Event::Sent {
            to: n(to),
            tag: Hex(event),
            occurrence: 0,
            latency_ns: Some(millis * 1_000_000),
            again_after_ns: None,
            struck: FaultKinds::NONE,
            is_planned: false,
            message: message.into(),
        };
        record(event, Some(n(from)), what)
    }

    fn arrived(event: u64, from: u64, to: u64, sent_in: u64, previous: u64, taken: Taken) -> Record {
        let (tag, message) = (Hex(sent_in), String::new());
        let what = Event::Arrived { from: n(from), tag, occurrence: 0, message, taken };
        with!(record(event, Some(n(to)), what), causes = Some(Causes::new(sent_in, Some(previous))))
    }

    fn struck(event: u64, id: u32, fault: Fault, nodes: &[u64], withheld: Option<&'static str>) -> Record {
        let nodes = nodes.iter().map(|node| n(*node)).collect();
        let when = When::at(Time::from_nanos(event * 1_000_000));
        let item = Item::new(when, fault, Target::Subject).with_id(id);
        record(event, None, Event::Plan(PlanEvent::Struck { item, nodes, withheld }))
    }

    fn violation(class: Class, event: u64, witnesses: &[(u64, u64, u64)]) -> Finding {
        let time = |event: u64| Time::from_nanos(event * 1_000_000);
        let witness = |(event, node, subject): &(u64, u64, u64)| Witness {
            node: n(*node),
            event: *event,
            time: time(*event),
            subject: *subject,
        };
        let claim = sim::Claim::Text("it was promised twice".into());
        let found = Finding::new(class, "promise::once", claim, time(event), event);
        with!(found, witnesses = witnesses.iter().map(witness).collect())
    }

    fn story_of(violation: &Finding, records: &[Record]) -> Story {
        let mut teller = StoryTeller::about(violation);
        records.iter().for_each(|record| teller.hear(record));
        teller.tell()
    }

    /// n2 promises 7 to n1, forgets it in a crash, and promises it to n3. Unrelated events happen in between.
    fn promised_twice() -> Vec<Record> {
        let crashed = Event::Process(ProcessEvent::Died(Death::Machine { kept: 0, dropped: 1, torn: 0 }));
        vec![
            struck(1, 9, Fault::Crash, &[4], None),
            record(1, Some(n(4)), Event::Process(ProcessEvent::Died(Death::Machine { kept: 0, dropped: 0, torn: 0 }))),
            sent(2, 1, 2, 1, "asks for 7"),
            sent(2, 1, 4, 1, "asks for 7"),
            arrived(3, 1, 2, 2, 0, Taken::Handled),
            fact(3, 2, 7, "promised 7 to n1"),
            sent(3, 2, 1, 2, "promised 7"),
            arrived(4, 4, 2, 1, 3, Taken::Handled),
            fact(4, 2, 6, "promised 6 to n4"),
            arrived(5, 2, 1, 3, 2, Taken::Waits),
            with!(
                record(6, Some(n(1)), Event::Took(Input::Message { from: n(2), message: "promised 7".into() })),
                causes = Some(Causes::new(5, Some(2)))
            ),
            fact(6, 1, 7, "has 7"),
            struck(7, 3, Fault::Pause, &[2], Some("a majority must serve")),
            struck(8, 1, Fault::Crash, &[2], None),
            record(8, Some(n(2)), crashed),
            record(9, None, Event::Plan(PlanEvent::ItemEnded { id: 1 })),
            record(9, Some(n(2)), Event::Process(ProcessEvent::Booted { incarnation: 2 })),
            fact(9, 2, 0, "knows of nothing"),
            sent(10, 3, 2, 1, "asks for 7"),
            arrived(11, 3, 2, 10, 9, Taken::Handled),
            fact(11, 2, 7, "promised 7 to n3"),
            sent(11, 2, 3, 1, "promised 7"),
            arrived(12, 2, 3, 11, 10, Taken::Handled),
            fact(12, 3, 7, "has 7"),
        ]
    }

    #[test]
    fn story_shows_both_sides_their_links_and_the_crash_between() {
        let twice = violation(Class::Safety, 12, &[(6, 1, 7), (12, 3, 7), (3, 2, 7), (11, 2, 7)]);
        let story = story_of(&twice, &promised_twice());
        let expected = "\
sim: events that led to the failure (`>` evidence, `->` sent, `<-` received, `|` log, `item` planned fault)
     0.002s  n1 -> n2  asks for 7, arrives 0.003s
>    0.003s  n2        promised 7 to n1
     0.003s  n2 -> n1  promised 7, arrives 0.005s
>    0.006s  n1        has 7
     0.008s  n2        crashes: 1 unsynced write lost  (item 1: at 0.008s crash it)
     0.009s  n2        boots again: knows of nothing
     0.010s  n3 -> n2  asks for 7, arrives 0.011s
>    0.011s  n2        promised 7 to n3
     0.011s  n2 -> n3  promised 7, arrives 0.012s
>    0.012s  n3        has 7";
        assert_eq!(story.to_string(), expected);
    }

    #[test]
    fn node_states_no_fact_after_its_death() {
        let died = Event::Process(ProcessEvent::Died(Death::Machine { kept: 0, dropped: 0, torn: 0 }));
        let records =
            [fact(1, 1, 7, "has 7"), record(1, Some(n(1)), died), fact(1, 1, 8, "has 8"), fact(2, 2, 7, "has 7")];
        let teller = StoryTeller::about(&violation(Class::Safety, 2, &[(1, 1, 7), (2, 2, 7)]));
        let mut teller = with_inputs(teller.with_each_fault(), &Spec::new("promise"));
        records.iter().for_each(|record| teller.hear(record));
        let story = teller.tell().to_string();
        assert!(story.find("has 8").expect(&story) < story.find("crashes").expect(&story), "{story}");
    }

    /// Everything a node does depends on all messages that it ever received.
    #[test]
    fn message_links_only_to_effects_soon_after_it() {
        for (steps, linked) in [(10, true), (100, false)] {
            let mut records = vec![fact(1, 1, 7, "has 7"), sent(1, 1, 2, 1, "a message")];
            records.push(arrived(2, 1, 2, 1, 0, Taken::Handled));
            for event in 3..2 + steps {
                let causes = Some(Causes::new(event - 1, None));
                records.push(with!(record(event, Some(n(2)), Event::Deadline), causes = causes));
            }
            records.push(fact(1 + steps, 2, 7, "has another 7"));
            let story = story_of(&violation(Class::Safety, 1 + steps, &[(1, 1, 7), (1 + steps, 2, 7)]), &records);
            assert_eq!(story.lines.iter().any(|line| line.text.who.contains("->")), linked, "{story}");
        }
    }

    #[test]
    fn long_line_is_wrapped_and_an_endless_message_ends_after_a_word() {
        let records = [
            fact(1, 1, 7, "has 7"),
            sent(1, 1, 2, 1, &format!("append [{}]", "entry, ".repeat(30))),
            arrived(2, 1, 2, 1, 0, Taken::Handled),
            fact(2, 2, 7, "has another 7"),
        ];
        let expected = "\
sim: events that led to the failure (`>` evidence, `->` sent, `<-` received, `|` log, `item` planned fault)
>    0.001s  n1        has 7
     0.001s  n1 -> n2  append [entry, entry, entry, entry, entry, entry, entry, entry, entry, entry, entry,
                         entry, entry, entry, entry, entry, entry, (93 more characters), arrives 0.002s
>    0.002s  n2        has another 7";
        assert_eq!(story_of(&violation(Class::Safety, 2, &[(1, 1, 7), (2, 2, 7)]), &records).to_string(), expected);
    }

    #[test]
    fn long_binary_message_shows_its_words() {
        let bytes = format!(r#""Q\x00\x0b\\x00{}COMMIT\n""#, r"\x00".repeat(40));
        let records = [sent(1, 1, 2, 1, &bytes), arrived(2, 1, 2, 1, 0, Taken::Handled), fact(2, 2, 7, "has 7")];
        let story = story_of(&violation(Class::Safety, 2, &[(2, 2, 7)]), &records);
        assert_eq!(story.lines[0].text.to_string(), r#"n1 -> n2  "Q··\\x00········…COMMIT\n", arrives 0.002s"#);
    }

    #[test]
    fn facts_of_one_step_take_another_line_if_they_are_long() {
        let long = |subject: u64| format!("{subject} is put where it has to be, in the order of all");
        let records =
            [fact(1, 1, 5, "has 5"), fact(9, 2, 5, &long(5)), fact(9, 2, 6, &long(6)), fact(9, 2, 7, "7 is gone")];
        let story = story_of(&violation(Class::Safety, 9, &[(1, 1, 5), (9, 2, 6), (9, 2, 7)]), &records);
        let expected = "\
sim: events that led to the failure (`>` evidence, `->` sent, `<-` received, `|` log, `item` planned fault)
>    0.001s  n1        has 5
     0.009s  n2        5 is put where it has to be, in the order of all
>    0.009s  n2        6 is put where it has to be, in the order of all; 7 is gone";
        assert_eq!(story.to_string(), expected);
    }

    fn c(number: u16) -> NodeId {
        NodeId::client(number)
    }

    fn invoked(event: u64, client: u16, ordinal: u32, operation: &str) -> Record {
        let id = OperationId { client: c(client), ordinal };
        record(event, Some(c(client)), Event::Invoked { id, operation: operation.into() })
    }

    fn answered(event: u64, client: u16, ordinal: u32, reply: &str) -> Record {
        let id = OperationId { client: c(client), ordinal };
        record(event, Some(c(client)), Event::Responded { id, reply: reply.into() })
    }

    /// Returns the sending of a message, and its arrival in the next event.
    fn delivered(event: u64, from: NodeId, to: NodeId, message: &str) -> [Record; 2] {
        let Record {
            what: Event::Sent { tag, occurrence, latency_ns, again_after_ns, struck, is_planned, message, .. },
            ..
        } = sent(event, 1, 2, 1, message)
        else {
            unreachable!("a sent message")
        };
        let there = Event::Sent { to, tag, occurrence, latency_ns, again_after_ns, struck, is_planned, message };
        let here = Event::Arrived { from, tag, occurrence, message: String::new(), taken: Taken::Handled };
        let causes = Some(Causes::new(event, None));
        [record(event, Some(from), there), with!(record(event + 1, Some(to), here), causes = causes)]
    }

    fn disk(event: u64, node: u64, what: fn(Request) -> DiskEvent, number: u32) -> Record {
        record(event, Some(n(node)), Event::Disk(what(Request::new(1, number, 0))))
    }

    const WROTE: fn(Request) -> DiskEvent = |request| DiskEvent::Wrote { request, at: 0, len: 16, content: 0 };
    const SYNCED: fn(Request) -> DiskEvent = |request| DiskEvent::Synced { request };

    /// The server answers c1 before its disk has the write, and forgets it in a crash.
    #[test]
    fn story_of_clients_shows_their_operations_and_the_lost_write_of_the_server() {
        let died = Event::Process(ProcessEvent::Died(Death::Machine { kept: 0, dropped: 1, torn: 0 }));
        let records = [
            vec![invoked(1, 1, 3, "put x 5")],
            delivered(1, c(1), n(1), "asks").into(),
            vec![disk(2, 1, WROTE, 1)],
            delivered(2, n(1), c(1), "done").into(),
            vec![answered(3, 1, 3, "5"), invoked(3, 1, 4, "get y")],
            vec![record(4, Some(n(1)), died)],
            vec![record(5, Some(n(1)), Event::Process(ProcessEvent::Booted { incarnation: 2 }))],
            vec![invoked(6, 2, 0, "get x")],
            delivered(6, c(2), n(1), "asks").into(),
            delivered(7, n(1), c(2), "done").into(),
            vec![answered(8, 2, 0, "none")],
        ];
        let witness = |event, client| Witness { node: c(client), event, time: Time::ZERO, subject: 0 };
        let mut stale = violation(Class::Safety, 8, &[]);
        stale.witnesses = vec![witness(3, 1), witness(8, 2)];
        let expected = "\
sim: events that led to the failure (`>` evidence, `->` sent, `<-` received, `|` log, `item` planned fault)
     0.001s  c1        invokes #3 put x 5
     0.001s  c1 -> n1  asks, arrives 0.002s
     0.002s  n1        writes 16 bytes at 0 of file 0, not synced before the crash at 0.004s
     0.002s  n1 -> c1  done, arrives 0.003s
>    0.003s  c1        #3 put x 5 is answered 5; invokes #4 get y
     0.004s  n1        crashes: 1 unsynced write lost
     0.005s  n1        boots again
     0.006s  c2        invokes #0 get x
     0.006s  c2 -> n1  asks, arrives 0.007s
     0.007s  n1 -> c2  done, arrives 0.008s
>    0.008s  c2        #0 get x is answered none";
        assert_eq!(story_of(&stale, &records.concat()).to_string(), expected);
    }

    /// Only the process ends at first, so the write stays in the page cache.
    #[test]
    fn story_shows_a_write_that_a_later_crash_loses() {
        let process = |what| Event::Process(what);
        let lost = Death::Machine { kept: 0, dropped: 1, torn: 0 };
        let records = [
            disk(1, 1, WROTE, 1),
            record(2, Some(n(1)), process(ProcessEvent::Died(Death::Process))),
            record(3, Some(n(1)), process(ProcessEvent::Booted { incarnation: 2 })),
            record(4, Some(n(1)), process(ProcessEvent::Died(lost))),
        ];
        let story = story_of(&violation(Class::Safety, 4, &[(1, 1, 0)]), &records).to_string();
        assert!(
            story.contains("n1        writes 16 bytes at 0 of file 0, not synced before the crash at 0.004s"),
            "{story}"
        );
    }

    /// The first write was durable before. The last one is about another subject.
    #[test]
    fn story_shows_the_write_behind_a_durable_fact() {
        let records = [
            disk(1, 1, WROTE, 1),
            disk(2, 1, SYNCED, 2),
            disk(3, 1, WROTE, 3),
            fact(3, 1, 7, "puts 7"),
            disk(4, 1, WROTE, 4),
            disk(6, 1, SYNCED, 5),
            fact(6, 1, 7, "has 7 on disk"),
            fact(8, 2, 7, "has another 7"),
        ];
        let expected = "\
sim: events that led to the failure (`>` evidence, `->` sent, `<-` received, `|` log, `item` planned fault)
     0.003s  n1        writes 16 bytes at 0 of file 0, durable at 0.006s
     0.003s  n1        puts 7
>    0.006s  n1        has 7 on disk
>    0.008s  n2        has another 7";
        let story = story_of(&violation(Class::Safety, 8, &[(6, 1, 7), (8, 2, 7)]), &records);
        assert_eq!(story.to_string(), expected);
    }

    #[test]
    fn long_operation_leaves_room_for_its_reply() {
        let (operation, reply) = (format!("put {} 5", "x".repeat(100)), format!("now {} 6", "y".repeat(100)));
        let witness = Witness { node: c(1), event: 2, time: Time::ZERO, subject: 0 };
        let wrong = with!(violation(Class::Safety, 2, &[]), witnesses = vec![witness]);
        let story = story_of(&wrong, &[invoked(1, 1, 3, &operation), answered(2, 1, 3, &reply)]);
        assert!(story.lines[0].text.what.ends_with(&operation), "{story}");
        assert!(
            story.lines[1].text.what.ends_with(&format!("xxx (41 more characters) is answered {reply}")),
            "{story}"
        );
        assert_eq!(story.lines[0].text.brief, format!("calls {operation}"));
        assert!(story.lines[1].text.brief.starts_with(&format!("gets {reply} for ")), "{story}");
    }

    #[test]
    fn story_shows_the_partition_of_the_only_evidence_node() {
        for (kind, nodes, is_shown) in [
            (Fault::OneWayPartition, &[2][..], true),
            (Fault::Partition, &[1, 3], true),
            (Fault::PartialPartition, &[2, 3], true),
            (Fault::PartialPartition, &[1, 3], false),
            (Fault::Pause, &[1, 3], false),
        ] {
            let records = [fact(1, 2, 7, "has 7"), struck(2, 1, kind, nodes, None), fact(3, 2, 7, "has another 7")];
            let story = story_of(&violation(Class::Safety, 3, &[(1, 2, 7), (3, 2, 7)]), &records);
            assert_eq!(story.lines.iter().any(|line| line.text.what.contains("item 1")), is_shown, "{kind:?}: {story}");
        }
    }

    /// The evidence has more lines than a screen.
    #[test]
    fn excess_evidence_keeps_the_violation_and_the_earliest_events() {
        let records: Vec<Record> = (1..=40).map(|event| fact(event, event, 7, "has 7")).collect();
        let witnesses: Vec<(u64, u64, u64)> = (1..=40).map(|event| (event, event, 7)).collect();
        let story = story_of(&violation(Class::Safety, 40, &witnesses), &records);
        let events: Vec<u64> = story.lines.iter().map(|line| line.event).collect();
        assert!(events.contains(&1) && events.contains(&40) && story.left_out == 18, "{story}");
    }

    #[test]
    fn story_of_a_panic_shows_the_process_that_panicked() {
        let records = [
            sent(1, 3, 1, 1, "add 1"),
            arrived(2, 3, 1, 1, 0, Taken::Handled),
            fact(2, 1, 7, "has 1"),
            fact(2, 3, 7, "unrelated"),
            sent(3, 2, 1, 1, "divide by 0"),
            arrived(4, 2, 1, 3, 2, Taken::Handled),
        ];
        let claim = sim::Claim::Panicked { location: None, message: "no quotient".into() };
        let panic = with!(violation(Class::Panic, 4, &[]), node = Some(n(1)), claim = claim);
        let texts: Vec<String> =
            story_of(&panic, &records).lines.into_iter().map(|line| line.text.to_string()).collect();
        let expected = [
            "n3 -> n1  add 1, arrives 0.002s",
            "n1        has 1",
            "n2 -> n1  divide by 0, arrives 0.004s",
            "n1        from n2",
            "n1        failed: no quotient",
        ];
        assert_eq!(texts, expected);
    }

    #[test]
    fn story_of_a_stuck_run_shows_core_faults_and_pending_operations() {
        let operation = |ordinal| OperationId { client: NodeId::client(1), ordinal };
        let client = Some(NodeId::client(1));
        let records = [
            struck(1, 1, Fault::Partition, &[3], None),
            struck(2, 2, Fault::Partition, &[1], None),
            record(3, None, Event::Plan(PlanEvent::ItemEnded { id: 2 })),
            struck(4, 3, Fault::Crash, &[4], None),
            record(4, Some(n(4)), Event::Process(ProcessEvent::Died(Death::Machine { kept: 1, dropped: 0, torn: 0 }))),
            record(5, client, Event::Invoked { id: operation(0), operation: "write".into() }),
            record(6, client, Event::Responded { id: operation(0), reply: "written".into() }),
            record(7, None, Event::Plan(PlanEvent::Healed { core: vec![n(1), n(2)] })),
            record(8, client, Event::Invoked { id: operation(1), operation: "read".into() }),
            sent(9, 1, 2, 1, "who serves?"),
            fact(10, 2, 0, "serves nobody"),
            record(11, None, Event::Plan(PlanEvent::Demanded)),
        ];
        let stuck = violation(Class::Liveness, 11, &[]);
        let expected = "\
sim: events that led to the failure (`>` evidence, `->` sent, `<-` received, `|` log, `item` planned fault)
     0.001s  *         item 1: at 0.001s cut off it
     0.004s  n4        crashes: 1 unsynced write kept  (item 3: at 0.004s crash it)
>    0.007s  *         heal: the faults end for [n1, n2]; other nodes stay as they are
     0.008s  c1        invokes #1 read; not answered
     0.009s  n1 -> n2  who serves?, arrives 0.010s
     0.010s  n2        serves nobody
>    0.011s  *         it was promised twice";
        assert_eq!(story_of(&stuck, &records).to_string(), expected);
    }

    #[test]
    fn story_of_an_endless_run_shows_its_last_events() {
        let deadline = |event: u64| {
            let causes = Some(Causes::new(event - 1, None));
            with!(record(event, Some(n(1)), Event::Deadline), causes = causes)
        };
        let records: Vec<Record> = (1..=50).map(deadline).collect();
        let story = story_of(&violation(Class::Limit, 50, &[]), &records);
        assert_eq!(story.lines.first().map(|line| line.event), Some(39));
        assert_eq!(story.lines.last().map(|line| line.event), Some(50));
    }

    /// Random records always make a story that fits on one screen and shows all the evidence.
    #[test]
    fn story_of_random_records_fits_one_screen_and_shows_all_evidence() {
        for seed in 0..200 {
            let mut draws = (0..).map(|index| mix(seed, index));
            let mut draw = |bound: u64| below(draws.next().unwrap_or_default(), bound);
            let mut records = Vec::new();
            for event in 1..300 {
                let [node, other, cause, previous] = [1 + draw(4), 1 + draw(4), draw(event), draw(event)];
                records.push(arrived(event, other, node, cause, previous, Taken::Handled));
                match draw(6) {
                    0 => records.push(fact(event, node, draw(3), &"promised ".repeat(20))),
                    1 => records.push(sent(event, node, other, draw(9), "a message")),
                    2 => records.push(struck(event, event as u32, Fault::Partition, &[node], None)),
                    3 => records.push(record(
                        event,
                        Some(n(node)),
                        Event::Process(ProcessEvent::Booted { incarnation: 2 }),
                    )),
                    4 => records.push(record(
                        event,
                        Some(n(node)),
                        Event::Process(ProcessEvent::Died(Death::Machine { kept: 0, dropped: 1, torn: 0 })),
                    )),
                    _ => {}
                }
            }
            let node_of = |event: u64| records.iter().find(|record| record.event == event).and_then(|it| it.node);
            let number = |event: u64| u64::from(node_of(event).expect("each event has a node").number());
            let witnesses: Vec<(u64, u64, u64)> = (0..1 + draw(8))
                .map(|_| {
                    let event = 1 + draw(299);
                    (event, number(event), draw(3))
                })
                .collect();
            let last = witnesses.iter().map(|(event, ..)| *event).max().expect("there is at least one witness");
            let story = story_of(&violation(Class::Safety, last, &witnesses), &records);
            for (event, ..) in &witnesses {
                let is_shown = story.lines.iter().any(|line| line.event == *event && line.part == Part::Evidence);
                assert!(is_shown, "seed {seed}: event {event} of {story}");
            }
            let mut text = String::new();
            write!(text, "{story}").expect("writing to a string succeeds");
            assert!(text.lines().count() <= STORY_LINES_MAX, "seed {seed}: {story}");
            assert!(text.lines().all(|line| line.chars().count() <= 110), "seed {seed}: {story}");
            let times: Vec<Time> = story.lines.iter().map(|line| line.time).collect();
            assert!(times.is_sorted(), "seed {seed}: {story}");
        }
    }
}
