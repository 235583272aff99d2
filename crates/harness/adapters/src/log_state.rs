//! The state of a replicated log as facts.

use oracle::consensus::{Entry, Limit, LogFact, prefix};
use sim::{Io, NodeId, Protocol, Request};

/// The last reported state of a node with a replicated log. Tell it the present state, and it states the changes as
/// facts.
///
/// Call the methods after each step of the protocol, in their order here: [`oracle::consensus`] expects this order of
/// facts. A protocol calls only those that it needs. The host states the remaining facts itself: [`LogFact::Voted`] and
/// [`LogFact::Applied`].
///
/// It compares the reported log with the new one, so it keeps all entries, even those in a snapshot.
///
/// ```
/// use adapters::LogState;
/// use oracle::consensus::{Entry, LogFact};
/// use sim::{Io, Protocol};
///
/// /// A leader of term 3 appends an entry, and writes it to the disk.
/// fn append<P: Protocol<Fact = LogFact>>(state: &mut LogState, entry: Entry, io: &mut Io<'_, P>) {
///     state.enter(3, Some(io.id()), io);
///     state.lead(Some(3), io);
///     state.append(entry, io);
///     let file = io.open("log");
///     io.write(file, 0, b"the entry");
///     let written = io.sync(file);
///     state.written(written, io);
/// }
/// ```
#[derive(Clone, Debug, Default)]
pub struct LogState {
    term: u64,
    /// The last vote and its term.
    vote: Option<(u64, NodeId)>,
    /// The term led by this node.
    leads: Option<u64>,
    /// The log in memory.
    log: Vec<Entry>,
    /// The changes to the log since the last write.
    unwritten: Vec<LogFact>,
    /// Each follower with its match and next index, while this node leads.
    followers: Vec<(NodeId, u64, u64)>,
    committed: u64,
    /// The highest use of each limit.
    used: Vec<(Limit, u64)>,
    /// The latest term in any message, sent or still waiting for a write.
    shown: u64,
}

impl LogState {
    /// Begins a life with the term, the vote and the whole log on the disk.
    pub fn restart(
        term: u64,
        vote: Option<NodeId>,
        log: impl IntoIterator<Item = Entry>,
        io: &mut Io<'_, impl Protocol<Fact: From<LogFact>>>,
    ) -> LogState {
        let log: Vec<Entry> = log.into_iter().collect();
        log.iter().for_each(|entry| io.fact(LogFact::Recovered(*entry).into()));
        io.fact(LogFact::Restarted { term, voted_for: vote }.into());
        LogState { term, vote: vote.map(|vote| (term, vote)), shown: term, log, ..LogState::default() }
    }

    /// Returns the log in memory, from index 1 on.
    pub fn log(&self) -> &[Entry] {
        &self.log
    }

    /// Tells the term, and the vote in this term.
    pub fn enter(&mut self, term: u64, vote: Option<NodeId>, io: &mut Io<'_, impl Protocol<Fact: From<LogFact>>>) {
        if term != self.term {
            self.term = term;
            io.fact(LogFact::Entered { term }.into());
        }
        if let Some(candidate) = vote
            && self.vote != Some((term, candidate))
        {
            self.vote = Some((term, candidate));
            io.fact(LogFact::Cast { term, candidate }.into());
        }
    }

    /// Tells the term that this node leads, if it is a leader.
    pub fn lead(&mut self, leads: Option<u64>, io: &mut Io<'_, impl Protocol<Fact: From<LogFact>>>) {
        let led = std::mem::replace(&mut self.leads, leads);
        if led == leads {
            return;
        }
        if let Some(term) = led {
            io.fact(LogFact::Deposed { term }.into());
        }
        if let Some(term) = leads {
            self.followers.clear();
            io.fact(LogFact::Elected { term }.into());
        }
    }

    /// Removes the entries from this index on.
    pub fn truncate(&mut self, from: u64, io: &mut Io<'_, impl Protocol<Fact: From<LogFact>>>) {
        self.log.truncate((from - 1) as usize);
        self.unwritten.push(LogFact::DurablyTruncated { from });
        io.fact(LogFact::Truncated { from }.into());
    }

    /// Adds an entry. It replaces the entry with its index and all later ones.
    pub fn append(&mut self, entry: Entry, io: &mut Io<'_, impl Protocol<Fact: From<LogFact>>>) {
        if entry.index <= self.log.len() as u64 {
            self.truncate(entry.index, io);
        }
        self.log.push(entry);
        self.unwritten.push(LogFact::Durable(entry));
        io.fact(LogFact::Appended(entry).into());
    }

    /// Replaces the log by a snapshot of these entries, from index 1 on. Equal entries at the front stay.
    pub fn install(
        &mut self,
        entries: impl IntoIterator<Item = Entry>,
        io: &mut Io<'_, impl Protocol<Fact: From<LogFact>>>,
    ) {
        let entries: Vec<Entry> = entries.into_iter().collect();
        let same = self.log.iter().zip(&entries).take_while(|(old, new)| old == new).count();
        if same < self.log.len() {
            self.truncate(same as u64 + 1, io);
        }
        entries[same..].iter().for_each(|entry| self.append(*entry, io));
        let prefix = prefix(entries.iter().map(|entry| entry.payload));
        io.fact(LogFact::Snapshotted { index: entries.len() as u64, prefix }.into());
    }

    /// Tells that all changes to the log are on the disk once this request is durable.
    pub fn written(&mut self, request: Request, io: &mut Io<'_, impl Protocol<Fact: From<LogFact>>>) {
        self.unwritten.drain(..).for_each(|fact| io.when_durable(request, fact.into()));
    }

    /// Tells the match and the next index of each follower, in order of their ids. Only a leader has them.
    ///
    /// A higher next index alone is no fact: checkers need each change that could bring the two indices together.
    pub fn progress(
        &mut self,
        followers: impl IntoIterator<Item = (NodeId, u64, u64)>,
        io: &mut Io<'_, impl Protocol<Fact: From<LogFact>>>,
    ) {
        let Some(term) = self.leads else { return };
        for (place, (follower, matched, next)) in followers.into_iter().enumerate() {
            if self.followers.get(place).is_none_or(|(told, ..)| *told != follower) {
                // Impossible values, so that the initial progress counts as new.
                self.followers.truncate(place);
                self.followers.push((follower, 0, u64::MAX));
            }
            let told = &mut self.followers[place];
            if matched != told.1 || next < told.2 {
                *told = (follower, matched, next);
                io.fact(LogFact::Matched { term, follower, matched, next }.into());
            }
        }
    }

    /// Tells the commit index.
    pub fn commit(&mut self, index: u64, io: &mut Io<'_, impl Protocol<Fact: From<LogFact>>>) {
        if index != self.committed {
            self.committed = index;
            io.fact(LogFact::Committed { index }.into());
        }
    }

    /// Tells the use of a limit, and the maximum declared in the configuration.
    #[inline]
    pub fn uses(&mut self, limit: Limit, amount: u64, max: u64, io: &mut Io<'_, impl Protocol<Fact: From<LogFact>>>) {
        if amount == 0 {
            return;
        }
        match self.used.iter_mut().find(|(known, _)| *known == limit) {
            Some((_, before)) if amount <= *before => return,
            Some((_, before)) => *before = amount,
            None => self.used.push((limit, amount)),
        }
        io.fact(LogFact::Used { limit, amount, max }.into());
    }

    /// Tells that a message with this term leaves once the request is durable, or at once without a request.
    pub fn show(
        &mut self,
        term: u64,
        after: impl Into<Option<Request>>,
        io: &mut Io<'_, impl Protocol<Fact: From<LogFact>>>,
    ) {
        if term > self.shown {
            self.shown = term;
            io.when_durable(after, LogFact::Shown { term }.into());
        }
    }
}

#[cfg(test)]
mod tests {
    use sim::{
        Event, Expansion, Faults, Hex, Idle, Payload, Process, Refusal, RunOptions, Spec, StaticMajority, System, Time,
    };

    use super::*;

    struct Log;

    impl Protocol for Log {
        type Message = Nothing;
        type Fact = LogFact;
        type Operation = ();
        type Reply = ();
    }

    #[derive(Clone, Debug, Hash)]
    enum Nothing {}

    impl Payload for Nothing {}

    /// Reports some changes at its boot.
    struct Follower;

    impl Process for Follower {
        type Protocol = Log;

        fn boot(io: &mut Io<'_, Log>) -> Result<Follower, Refusal> {
            let entry = |index, term| Entry { index, term, payload: 0 };
            let mut state = LogState::restart(1, None, [entry(1, 1), entry(2, 1)], io);
            state.enter(2, Some(io.id()), io);
            state.lead(Some(2), io);
            state.progress([(NodeId::node(2), 0, 3)], io);
            state.progress([(NodeId::node(2), 0, 4)], io);
            state.progress([(NodeId::node(2), 4, 5)], io);
            state.enter(3, None, io);
            state.lead(None, io);
            state.append(entry(2, 3), io);
            state.install([entry(1, 1), entry(2, 2), entry(3, 3)], io);
            let written = io.sync_directory();
            state.written(written, io);
            state.commit(3, io);
            state.commit(3, io);
            state.uses(Limit::EntriesInFlight, 2, 4, io);
            state.uses(Limit::EntriesInFlight, 1, 4, io);
            state.show(3, None, io);
            state.show(3, None, io);
            Ok(Follower)
        }

        fn on_message(&mut self, _: NodeId, message: Nothing, _: &mut Io<'_, Log>) {
            match message {}
        }

        fn on_deadline(&mut self, _: &mut Io<'_, Log>) {}

        fn next_deadline(&self) -> Option<Time> {
            None
        }
    }

    #[test]
    fn each_change_becomes_one_fact_and_equal_entries_stay() {
        let spec = Spec { nodes: 1..=1, clients: 0..=0, faults: Faults::none(), ..Spec::new("log") };
        let system = System::<(Follower, Idle<Log>, (), _)> { spec, checks: (), survival: StaticMajority };
        let case = system.spec.expand(Hex(1), &Expansion::default());
        let mut facts = Vec::new();
        let mut keep = |record: &sim::Record| {
            if let Event::Fact(fact) = &record.what {
                facts.push(fact.fact.clone());
            }
        };
        let options = &mut RunOptions { trace: Some(&mut keep), ..RunOptions::default() };
        system.run(&case, options).expect("the case fits");
        let expected = [
            "recovered entry 1 of term 1 (0000)",
            "recovered entry 2 of term 1 (0000)",
            "starts in term 1 without a vote",
            "entered term 2",
            "cast its vote for n1 in term 2",
            "elected in term 2",
            "set match index 0 and next index 3 for n2 in term 2",
            "set match index 4 and next index 5 for n2 in term 2",
            "entered term 3",
            "deposed in term 2",
            "truncated its log before entry 2",
            "appended entry 2 of term 3 (0000)",
            "truncated its log before entry 2",
            "appended entry 2 of term 2 (0000)",
            "appended entry 3 of term 3 (0000)",
            "has a snapshot (9bf7) through entry 3",
            "set its commit index to 3",
            "has 2 entries in flight to one follower, at most 4 allowed",
            "may announce term 3",
            "truncated its log on disk before entry 2",
            "has entry 2 of term 3 (0000) on disk",
            "truncated its log on disk before entry 2",
            "has entry 2 of term 2 (0000) on disk",
            "has entry 3 of term 3 (0000) on disk",
        ];
        assert_eq!(facts, expected);
    }
}
