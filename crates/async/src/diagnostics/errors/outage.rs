//! Whether an error only tells of a fault: a peer that is away, or a disk that fails.

/// The letters of the messages of Linux, of the usual runtimes, and of a database that starts or stops.
const OUTAGES: &str = "connectionrefused connectionreset connectionclosed connectionaborted connectionlost connectionerror \
    connectionfail connectionterminated connectiontoclientlost lostconnection closedtheconnection closedconnection \
    closednetworkconnection terminatingconnection notconnect cantconnect failedtoconnect unabletoconnect errorconnecting \
    disconnected econnre econnaborted brokenpipe epipe timeout timedout deadlineexceeded contextcanceled isunreachable \
    unreachablehost hostunreach netunreach noroutetohost nameresolution servicenotknown enotfound nosuchhost \
    unexpectedeof eoferror streamreaderror nospaceleft enospc inputoutputerror \
    systemisstartingup systemisshuttingdown systemisinrecovery notyetaccepting duetoadministratorcommand";

/// A line with these tells what the fault has done, as in `dropped 3 jobs after a timeout`.
const DAMAGE: &str = "corrupt inconsisten invariant dropp discard dataloss assert duplicate";

const KILLS: &str = "signal sigkill kill exit died dead terminat crash lost";

pub(super) fn is_outage(text: &str) -> bool {
    tells_only_of(OUTAGES, text)
}

pub(super) fn tells_of_a_kill(text: &str) -> bool {
    tells_only_of(KILLS, text) || is_outage(text)
}

fn tells_only_of(faults: &str, text: &str) -> bool {
    let letters: String = text.chars().filter(char::is_ascii_alphabetic).map(|it| it.to_ascii_lowercase()).collect();
    let has = |list: &str| list.split(' ').any(|words| letters.contains(words));
    has(faults) && !has(DAMAGE)
}
