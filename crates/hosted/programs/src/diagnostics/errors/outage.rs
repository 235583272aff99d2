//! Whether an error only tells of a fault: a peer that is away, a disk that fails, or a server that restarts.

use super::level::named;

/// The letters of the messages of Linux, of the usual runtimes, and of a database that starts or stops.
const OUTAGES: &str = "connectionrefused connectionreset connectionclosed connectionaborted connectionlost connectionerror \
    connectionfail connectionterminated connectiontoclientlost lostconnection closedtheconnection closedconnection \
    closednetworkconnection terminatingconnection notconnect cannotconnect cantconnect failedtoconnect unabletoconnect errorconnecting \
    disconnected econnre econnaborted brokenpipe epipe timeout timedout etimedout deadlineexceeded contextcanceled isunreachable \
    unreachablehost hostunreach ehostunreach enetunreach noroutetohost nameresolution servicenotknown enotfound nosuchhost \
    unexpectedeof eoferror streamreaderror nospaceleft enospc inputoutputerror \
    systemisstartingup systemisshuttingdown systemisinrecovery notyetaccepting duetoadministratorcommand \
    readonlyreplica notallowedwhenusedmemory cancelingstatement executionwasinterrupted";

/// A line with these tells what the fault has done, as in `dropped 3 jobs after a timeout`.
const DAMAGE: &str = "corrupt inconsisten invariant dropp discard dataloss assert duplicate";

const KILLS: &str = "signal sigkill kill exit died dead terminat crash lost";

/// The words for the phases in which a server refuses its clients.
const PHASES: &str = "starting initializing loading recovering recovery accepting shutting shutdown quiesce";

/// The other words of a sentence about such a phase.
const NEUTRAL: &str = "the database system server node postgres mysqld mariadbd redis valkey mongod is in up down yet \
    and will shut mode state progress connections dataset memory";

/// Whether a message names a phase and nothing else. Each other word may be news, as in `no quorum, shutting down`.
pub(super) fn tells_of_a_phase(message: &str) -> bool {
    // `not starting` would be news.
    let text = message.to_ascii_lowercase().replace("not yet", "yet").replace("not accepting", "accepting");
    let is_in = |list: &str, word: &str| list.split(' ').any(|it| it == word);
    // A message begins with its level, and can have an error code.
    let is_label = |at, word: &str| (at == 0 && named(word).is_some()) || word.contains(|it: char| it.is_ascii_digit());
    let words = text.split(|it: char| !it.is_alphanumeric()).filter(|word| !word.is_empty());
    let mut words = words.enumerate().filter(|(at, word)| !is_label(*at, word)).map(|(_, word)| word);
    words.clone().any(|word| is_in(PHASES, word)) && words.all(|word| is_in(PHASES, word) || is_in(NEUTRAL, word))
}

pub(super) fn is_outage(text: &str) -> bool {
    tells_only_of(OUTAGES, text)
}

pub(super) fn tells_of_a_kill(text: &str) -> bool {
    tells_only_of(KILLS, text) || is_outage(text)
}

fn tells_only_of(faults: &str, text: &str) -> bool {
    let words = NormalizedText::of(text);
    words.have(faults) && !words.have(DAMAGE)
}

/// The letters of a text in lower case, so that `ConnectionReset` and `connection reset` are the same.
#[derive(Default)]
struct NormalizedText {
    letters: String,
    /// Where a phrase can begin. Otherwise `file not found` would contain `ENOTFOUND`.
    starts: Vec<usize>,
    /// Identifiers, which count only as a whole: `connection_refused` is an outage, and `timeout_queue` is a name.
    names: Vec<String>,
}

impl NormalizedText {
    fn of(text: &str) -> NormalizedText {
        let mut words = NormalizedText::default();
        for word in text.split(|it: char| !it.is_ascii_alphanumeric() && it != '_') {
            if word.contains('_') && !word.contains(|it: char| it.is_ascii_uppercase()) {
                words.names.push(word.replace('_', ""));
                words.letters.push('_');
                continue;
            }
            let bytes = word.as_bytes();
            for (at, letter) in bytes.iter().enumerate().filter(|(_, it)| it.is_ascii_alphabetic()) {
                let is_first = at == 0 || !bytes[at - 1].is_ascii_alphabetic();
                // `TCPTimeout` has two words.
                let neighbours = || bytes[at - 1..].iter().step_by(2).take(2);
                if is_first || (letter.is_ascii_uppercase() && neighbours().any(u8::is_ascii_lowercase)) {
                    words.starts.push(words.letters.len());
                }
                words.letters.push(letter.to_ascii_lowercase().into());
            }
        }
        words
    }

    fn have(&self, phrases: &str) -> bool {
        let has = |phrase: &str| {
            self.starts.iter().any(|at| self.letters[*at..].starts_with(phrase))
                || self.names.iter().any(|name| name == phrase)
        };
        phrases.split(' ').any(has)
    }
}
