//! The position of the search. Rounds of passes follow each other, until no pass of a round succeeds.

use super::edit::{Best, Edit, salted, switches};
use super::pass::Pass;
use super::premise::Premise;
use super::round::Round;
use super::size::Size;
use super::sweep::Sweep;
use super::variation::{Variations, cost};
use sim::{Case, Outcome, Spec};

/// A position in a search.
#[derive(Clone)]
pub(super) struct Walk {
    round: Round,
    /// The size of the best case at the start of the round, once it has begun.
    from: Option<Size>,
    pass: usize,
    /// The edits of the current pass, once it has begun.
    sweep: Option<(Sweep, std::sync::Arc<[Edit]>)>,
    /// The number of earlier attempts with the current group, without a salt or under other salts.
    tries: u32,
    /// The highest number of further attempts with a group in this pass.
    retries_max: u32,
    /// The number of vain candidates that a sketch may still try.
    sketch_left: u32,
    /// Whether any candidate failed in this round.
    found: bool,
    latencies: Latencies,
    /// Whether [`Pass::Splices`] is on.
    pub(super) splices: bool,
    /// The random variations that precede the round, until they end.
    pub(super) variations: Option<Variations>,
}

/// Whether latencies may become plan items.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Latencies {
    /// They may, because this was not rejected so far.
    MayBeStated,
    /// They may not, because too many messages needed a latency of their own.
    StayDrawn,
}

/// The next action of the search.
pub(super) enum Next {
    /// Run this case.
    Try(Box<Case>),
    /// Decide about the latencies that became items, once all pending verdicts are known: call [`Walk::keep`] or
    /// [`Walk::go_back`].
    DecideLatencies,
    /// Pause the search, because the sketch has ended.
    Sketched,
    /// End the search, because no pass succeeded.
    Finished,
}

/// The highest number of vain candidates in a sketch.
const SKETCH_MAX: u32 = 64;

impl Walk {
    pub(super) fn start(round: Round) -> Walk {
        let (sketch_left, latencies) = (SKETCH_MAX, Latencies::MayBeStated);
        Walk {
            round,
            from: None,
            pass: 0,
            sweep: None,
            tries: 0,
            retries_max: 0,
            sketch_left,
            found: false,
            latencies,
            splices: false,
            variations: None,
        }
    }

    /// Returns the first position of a further search.
    pub(super) fn restarted(&self) -> Walk {
        Walk { splices: self.splices, ..Walk::start(Round::Thorough) }
    }

    /// Returns the next case to try. Skips edits without an effect.
    pub(super) fn next(&mut self, best: &Best, spec: &Spec, premise: &Premise) -> Next {
        if let Some(case) = self.variations.as_ref().and_then(|variations| variations.current(best, spec)) {
            return Next::Try(Box::new(case));
        }
        self.variations = None;
        loop {
            self.from = self.from.or_else(|| best.size());
            let pass = match self.pass() {
                Some(pass) if self.sketch_left > 0 => pass,
                _ if self.round.is_sketch() => return Next::Sketched,
                _ if !self.found => return Next::Finished,
                _ => {
                    self.next_round(best);
                    continue;
                }
            };
            // A stated latency can shrink to 0, below the range on which a script may rely.
            let is_disabled = (pass == Pass::Latencies
                && (self.latencies == Latencies::StayDrawn || !premise.is_empty()))
                || (pass == Pass::Splices && !self.splices);
            let (sweep, edits) = self.sweep.get_or_insert_with(|| {
                let edits = if is_disabled { Vec::new() } else { pass.edits(best, spec) };
                self.retries_max = self.round.retries_max(pass, best);
                (pass.sweep(edits.len()), edits.into())
            });
            let Some(group) = sweep.group() else {
                if pass == Pass::StatedLatencies {
                    return Next::DecideLatencies;
                }
                self.next_pass();
                continue;
            };
            let edited = best.edited(group.iter().map(|index| &edits[*index]));
            let Some(case) = premise.restored(edited, &best.case).filter(|case| *case != best.case) else {
                self.skip();
                continue;
            };
            return Next::Try(Box::new(match pass {
                Pass::Operations if self.tries == 0 => best.with_starts(case),
                Pass::Operations => case,
                // A smaller cluster has no snapshot to lose, and only its boot seed can change its first leader.
                Pass::Nodes => salted(case.with_later_boot_seed(self.tries), self.tries),
                Pass::Recent => salted(best.with_starts(case), self.tries),
                _ => salted(case, self.tries),
            }));
        }
    }

    /// Whether the search may skip from here to the last round. A sketch has a limit of its own.
    pub(super) fn may_conclude(&self) -> bool {
        matches!(self.round, Round::Thorough | Round::Plain)
    }

    /// Whether the current pass turns latencies into items.
    pub(super) fn states_latencies(&self) -> bool {
        self.pass() == Some(Pass::Latencies)
    }

    /// Keeps the latencies as items, and goes on to the next pass.
    pub(super) fn keep(&mut self) {
        self.next_pass();
    }

    /// Returns to the position before latencies became items, and goes on with the next pass.
    pub(super) fn go_back(&mut self, before: Walk) {
        *self = Walk { latencies: Latencies::StayDrawn, ..before };
        self.next_pass();
    }

    /// Handles a candidate that did not fail: tries another salt, or else the next group.
    pub(super) fn passed(&mut self) {
        if let Some(variations) = &mut self.variations {
            return variations.advance();
        }
        let (Some(pass), Some((sweep, _))) = (self.pass(), &self.sweep) else { return };
        self.sketch_left -= u32::from(self.round.is_sketch());
        if self.tries < pass.retries(sweep).min(self.retries_max) {
            self.tries += 1;
        } else {
            self.skip();
        }
    }

    /// Handles a candidate that failed, and is now the best case.
    pub(super) fn failed(&mut self) {
        if let Some(variations) = &mut self.variations {
            return variations.advance();
        }
        self.tries = 0;
        self.found = true;
        if let Some((sweep, _)) = &mut self.sweep {
            sweep.apply();
        }
    }

    /// Whether to accept a candidate with the same failure. Turning network faults into items must not change the run
    /// at all, so the digest must be equal too. The removal of some switches can cause more others.
    pub(super) fn accepts(&self, best: &Best, outcome: &Outcome) -> bool {
        let Some(before) = &best.outcome else { return true };
        let is_all_stated = before.fates.as_ref().is_some_and(|fates| fates.complete);
        match self.pass() {
            _ if self.variations.is_some() => cost(outcome) < cost(before),
            Some(Pass::Fates) => !is_all_stated || before.digest == outcome.digest,
            Some(Pass::NoSwitches | Pass::OtherSwitches | Pass::Switches) => switches(outcome) < switches(before),
            Some(Pass::Splices) => outcome.events < before.events,
            // Under its first salts, the case can have more switches again.
            Some(Pass::Salts) => switches(outcome) <= switches(before),
            _ => true,
        }
    }

    fn pass(&self) -> Option<Pass> {
        self.round.passes().get(self.pass).copied()
    }

    fn skip(&mut self) {
        self.tries = 0;
        if let Some((sweep, _)) = &mut self.sweep {
            sweep.skip();
        }
    }

    fn next_pass(&mut self) {
        self.sweep = None;
        self.tries = 0;
        self.pass += 1;
    }

    /// Begins a thorough round only if the last one made the case much smaller. Otherwise its attempts would be as vain as before.
    fn next_round(&mut self, best: &Best) {
        let has_shrunk = best.size().zip(self.from).is_some_and(|(to, from)| to.is_far_below(&from));
        self.begin(if has_shrunk { Round::Thorough } else { Round::Plain });
    }

    pub(super) fn begin(&mut self, round: Round) {
        *self = Walk { latencies: self.latencies, splices: self.splices, ..Walk::start(round) };
    }
}
