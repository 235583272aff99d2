//! Runs the [systematic search](crate::systematic) of a state machine, after its seeds have passed.

use std::sync::atomic::Ordering;

use sim::{Case, Record};

use super::{Campaign, Control, Shard, Variants};
use crate::environment::wall::Stopwatch;
use crate::environment::within;
use crate::report::Report;
use crate::run::Runs;
use crate::scenario::Scenario;
use crate::systematic::Trials;

/// The search plans the events of the seeds divided by this number, because the seeds find more bugs.
const EVENTS_OF_SEEDS: u64 = 6;

/// A long campaign gains more from further seeds, and the planned trials take memory.
const PLANNED_EVENTS_MAX: u64 = 20_000_000;

impl Campaign {
    /// Adds the search to the report of the seeds. Without a limit of time, it stops at `events_max` even within its single faults.
    pub(super) fn add_systematic_search(
        &self,
        scenario: &Scenario,
        report: &mut Report,
        events_max: u64,
        control: Control<'_>,
    ) {
        // The search may take a third of the remaining time. The dense variants share the rest.
        let time = self.time.map(|time| time.saturating_sub(report.wall_time) / 3);
        let (started, runs) = (Stopwatch::start(), Runs::new(scenario, control.watchdog));
        let run = |case: &Case, trace: &mut dyn FnMut(&Record)| {
            let is_late = time.is_some_and(|time| started.elapsed() >= time) || control.stop.load(Ordering::Relaxed);
            let limit = (!is_late).then(|| (control.seed_time)(report.wall_time))?;
            let outcome = within(move |age| age >= limit, || runs.run_traced(&self.with_options(case.clone()), trace));
            outcome.ok()?.ok()
        };
        let Shard { first, of } = self.shard;
        let seeds = (0..).map(|number| self.seed(scenario, first + number * of));
        let planned = PLANNED_EVENTS_MAX.min(report.events / EVENTS_OF_SEEDS);
        let trials = Trials::plan(scenario.spec(), &self.expansion, seeds, &run, planned);
        report.wall_time += started.elapsed();

        let time = time.map(|time| time.saturating_sub(started.elapsed()));
        let events = time.is_none().then_some(events_max.min(report.events));
        let campaign = Campaign { seeds: Some(trials.len()), events, time, shard: Shard::WHOLE, ..self.clone() };
        let variants = Variants { case: &|index| trials.case(index), name: "the systematic search" };
        let done = |count| format!("{count} of {} systematic runs", trials.len());
        let result = campaign.run_variants(scenario, variants, report, &done, control);
        let undecided = result.without_verdict().map_or(0, |undecided| undecided.runs);
        report.take_systematic(trials.coverage(result.seeds + result.abandoned_seeds(), undecided), result);
    }
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroUsize;
    use std::sync::atomic::AtomicBool;
    use std::time::Duration;

    use sim::{Actor, ActorIo, FaultKind, Faults, NoFact, NodeId, RunOptions};

    use super::*;
    use crate::environment::{Base, DEFAULT_SEEDS, STEP_LIMIT, Watchdog};

    #[derive(Clone, Debug, Hash)]
    enum Message {
        Offer,
        Accept,
        Retry,
        Done,
    }

    /// n1 makes one offer to n2, and retries once. `LOSSES` lost messages are too many for it.
    #[derive(Debug)]
    struct Handshake<const LOSSES: u32> {
        timeouts: u32,
        is_done: bool,
    }

    impl<const LOSSES: u32> Actor for Handshake<LOSSES> {
        type Message = Message;
        type Fact = NoFact;

        fn boot(io: &mut ActorIo<'_, Self>) -> Self {
            if io.id() == NodeId::node(1) {
                io.send(NodeId::node(2), Message::Offer);
                io.set_timer(Duration::from_millis(100));
            }
            Handshake { timeouts: 0, is_done: false }
        }

        fn on_message(&mut self, from: NodeId, message: Message, io: &mut ActorIo<'_, Self>) {
            match message {
                Message::Offer => io.send(from, Message::Accept),
                Message::Retry => io.send(from, Message::Done),
                Message::Accept | Message::Done => self.is_done = true,
            }
        }

        fn on_timer(&mut self, io: &mut ActorIo<'_, Self>) {
            self.timeouts += u32::from(!self.is_done);
            assert!(self.timeouts < LOSSES, "it gives up");
            if !self.is_done && self.timeouts == 1 {
                io.send(NodeId::node(2), Message::Retry);
                io.set_timer(Duration::from_millis(100));
            }
        }
    }

    fn handshake<const LOSSES: u32>(kinds: Faults) -> Scenario {
        crate::scenario::<Handshake<LOSSES>>("handshake").nodes(2..=2).faults(kinds).build()
    }

    /// Runs the search as if the seeds had passed with this number of events.
    fn search(scenario: &Scenario, events: u64, jobs: usize) -> Report {
        let jobs = NonZeroUsize::new(jobs).unwrap();
        let campaign = Campaign { jobs, ..Campaign::new(Base::parse("1").unwrap(), DEFAULT_SEEDS) };
        let (watchdog, stop) = (Watchdog::new(STEP_LIMIT), AtomicBool::new(false));
        let mut report = campaign.empty_report(scenario);
        report.events = events;
        campaign.add_systematic_search(scenario, &mut report, events, Control::new(&watchdog, &stop));
        report
    }

    fn tested(report: &Report) -> String {
        report.extent(false, false, 0).tested()
    }

    #[test]
    fn search_finds_a_single_fault_and_a_pair_whose_cases_replay() {
        let loss = || Faults::none().with(FaultKind::Loss);
        for (scenario, faults) in [(handshake::<1>(loss()), 1), (handshake::<2>(loss()), 2)] {
            let report = search(&scenario, 6_000, 1);
            let failed = &report.failures[0];
            assert_eq!(failed.failure.stored.case.plan.items.len(), faults);
            assert_eq!(failed.origin("a seed".into()), "by the systematic search");
            let again = scenario.run(&failed.failure.stored.case, &mut RunOptions::default()).unwrap();
            assert_eq!(again.digest, failed.failure.digest);
            assert_eq!(search(&scenario, 6_000, 3).failures[0].failure.digest, again.digest);
        }
    }

    #[test]
    fn verdict_says_whether_all_single_faults_have_run() {
        let scenario = handshake::<3>(Faults::none().with(FaultKind::Loss));
        let (whole, part) = (search(&scenario, 1_500, 1), search(&scenario, 10, 1));
        assert!(whole.failures.is_empty() && whole.error.is_none());
        assert_eq!(tested(&whole), "all 4 single faults and 4 pairs in 2 short runs");
        assert_eq!(tested(&part), "1 of 2 single faults in 1 short run");
    }

    #[test]
    fn scenario_with_streams_loses_no_message() {
        let mut spec = handshake::<1>(Faults::none().with(FaultKind::Loss)).spec().clone();
        let scenario = handshake::<1>(spec.faults.clone());
        let run = |case: &Case, trace: &mut dyn FnMut(&Record)| {
            scenario
                .run(case, &mut RunOptions { trace: Some(&mut |record| trace(record)), ..RunOptions::default() })
                .ok()
        };
        let count =
            |spec: &sim::Spec| Trials::plan(spec, &Default::default(), [sim::Hex(1)].into_iter(), &run, 0).len();
        assert_eq!(count(&spec), 3, "the baseline, and the loss of each message");
        spec.channels = &[sim::Channel::Datagram, sim::Channel::Stream];
        assert_eq!(count(&spec), 1);
    }

    #[test]
    fn search_injects_only_the_kinds_of_the_scenario() {
        let report = search(&handshake::<1>(Faults::none().with(FaultKind::Duplication)), 6_000, 1);
        assert!(report.failures.is_empty() && tested(&report).starts_with("all "), "{}", tested(&report));
    }
}
