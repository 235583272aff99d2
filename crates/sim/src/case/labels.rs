//! The labels of the harness: the triggers of plan items, and the names of its facts and counters.
//!
//! Stored cases and reports contain them. A choice is also counted, under the name of its knob.

/// Begins each knob of the harness, and most of its labels.
pub const RESERVED_PREFIX: &str = "sim.";

/// Whether the harness owns a knob or a label.
pub fn is_reserved(name: &str) -> bool {
    name.starts_with(RESERVED_PREFIX)
}

/// The label for [`Cue::labelled`](crate::Cue::labelled) of a write to a file, or a change of its length.
pub const ON_WRITE: &str = "sim.write";

/// The label for [`Cue::labelled`](crate::Cue::labelled) of a change of a file's length without a write.
pub const ON_RESIZE: &str = "sim.resize";

/// The label for [`Cue::labelled`](crate::Cue::labelled) of the start of a sync, of a file or a directory.
pub const ON_SYNC: &str = "sim.sync";

/// The label for [`Cue::labelled`](crate::Cue::labelled) of a rename or a removal.
pub const ON_RENAME: &str = "sim.rename";

/// The label for [`Cue::labelled`](crate::Cue::labelled) of the first disk request of a process that has restarted.
pub const ON_RECOVERY: &str = "sim.recovery";

/// Begins the [counted](crate::Io::count) label of a system call that a program tried, and that the simulated kernel lacks.
pub const ABSENT_PREFIX: &str = "sim.absent.";

/// Begins the counted label of a limit at which a call of a program has failed. The rest describes the limit.
pub const LIMIT_PREFIX: &str = "sim.limit.";

/// The property that a script runs to its end.
pub const SCRIPT: &str = "script";

/// Begins the name of an assertion of a program. It is a property or a coverage goal that only a run declares.
pub const ASSERTION_PREFIX: &str = "assert.";

/// The [counted](crate::Io::count) label of a switch away from a thread that could have gone on.
pub const SWITCHES: &str = "sim.os.switches";

/// The [counted](crate::Io::count) label of a starvation that is long enough to be a fault.
pub const STARVATIONS: &str = "sim.starvations";

/// The label of the fact that a hosted node is ready.
pub const READY: &str = "ready";

/// The coverage goals of a scenario with versions.
pub(crate) const UPGRADED: &str = "sim.upgraded";
pub(crate) const UPGRADED_ALL: &str = "sim.upgraded_all";
pub(crate) const ROLLED_BACK: &str = "sim.rolled_back";

/// The label of the facts that tell the result of a command. A causal trace shows them.
pub const OPERATOR_FACT: &str = "operator";

/// The label of the facts that tell a change of a shared file, which is their subject.
pub const SHARED_FACT: &str = "shared_file";

/// The same for the read of one that another process has not finished. A causal trace shows the last one.
pub const UNFINISHED_FACT: &str = "unfinished_file";

/// The coverage goals of a scenario with spare nodes. A replacement reaches all three.
pub const MEMBER_GOALS: [&str; 3] = [ADDED, REMOVED, REPLACED];
pub(crate) const ADDED: &str = "member_added";
pub(crate) const REMOVED: &str = "member_removed";
pub(crate) const REPLACED: &str = "member_replaced";

/// The label for the number of replies that are no answer: the operation was rejected, or the client gave up.
pub const UNANSWERED: &str = "sim.unanswered";

/// The label for the number of objects with an acknowledged write that no later read has checked.
pub const UNREAD: &str = "sim.unread";

/// The label for the number of syncs by the only writer of a shared volume. Such a volume loses no write.
pub const UNTESTED_SYNCS: &str = "sim.untested_syncs";

/// The property that hosted programs serve again after the heal.
pub const RECOVERY: &str = "recovery";

/// The boots of nodes after their first one. Each run of hosted programs has this label, also with 0.
pub const RESTARTS: &str = "sim.restarts";

/// The connections and datagrams that clients sent to nodes.
pub const CLIENT_ATTEMPTS: &str = "sim.client_attempts";

/// The connections and datagrams that got through between clients and nodes, in either direction.
pub const CLIENT_CONTACTS: &str = "sim.client_contacts";

/// The label that counts the passed tests of a run. With the hash of a test behind it, it tells that this one has passed.
pub const PASSED_LABEL: &str = "sim.tests.passed";

/// The label that counts the delays of a run.
pub const DELAYS_LABEL: &str = "sim.tests.delays";
