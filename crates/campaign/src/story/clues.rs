//! The causes of a failure that any process can show, long before another one fails: a killed child, and a wrong date.

use std::collections::VecDeque;

use explain::{NodeNames, wording};
use sim::{Case, Event, NodeId, Record, Remark, Time};

use crate::environment::date;

/// The number of killed children that a report names.
const CHILDREN_MAX: usize = 3;

/// The letters of the errors for a certificate or a token at a wrong date: of OpenSSL, Go, Java, rustls, GnuTLS and Mbed TLS.
const WRONG_DATE: [&str; 6] = [
    "notyetvalid",
    "notvalidyet",
    "notyetactivated",
    "validitystartsinthefuture",
    "certificatehasexpired",
    "certificateexpired",
];

/// Follows the records of a run with hosted programs.
#[derive(Default)]
pub struct Clues {
    /// The last killed children, each with its time and its node.
    children: VecDeque<(Time, NodeId, String)>,
    names: NodeNames,
    /// The first process that has complained of the date.
    doubter: Option<NodeId>,
}

impl Clues {
    /// Takes the next record.
    pub fn observe(&mut self, record: &Record) {
        let Some(node) = record.node else { return };
        self.names.follow(record);
        match &record.what {
            Event::Remark(Remark::ChildKilled { pid, name, by }) => {
                self.children.push_back((record.time, node, format!("{pid} {name:?} was killed by {by}")));
                self.children.drain(..self.children.len().saturating_sub(CHILDREN_MAX));
            }
            Event::Note { text } if self.doubter.is_none() && doubts_date(text) => self.doubter = Some(node),
            _ => {}
        }
    }

    /// Returns a title and a text for each clue to the failure of a case, which has this explanation.
    pub fn lines(&self, case: &Case, explanation: &str) -> Vec<(&'static str, String)> {
        let wording = wording(&self.names, Time::ZERO);
        let doubter =
            self.doubter.map(|node| wording.node(node)).or(doubts_date(explanation).then(|| "a program".into()));
        let date = doubter.map(|doubter| {
            format!(
                "{doubter} calls something not yet valid or expired, and the run begins at {}: set the key `date` \
                 (in Rust, `Program::date`), for example to \"today\"; a stored case keeps its date",
                date::text(date::of(case))
            )
        });
        let children = self.children.iter();
        let children =
            children.map(|(time, node, child)| format!("at {time} on {}, process {child}", wording.node(*node)));
        children.map(|child| ("child:", child)).chain(date.map(|date| ("date:", date))).collect()
    }
}

fn doubts_date(text: &str) -> bool {
    let letters: String = text.chars().filter(char::is_ascii_alphabetic).map(|it| it.to_ascii_lowercase()).collect();
    WRONG_DATE.iter().any(|words| letters.contains(words))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usual_libraries_are_understood() {
        for line in [
            "error 9 at 0 depth lookup: certificate is not yet valid",
            "x509: certificate has expired or is not yet valid: current time 2023-11-14T22:13:20Z is before",
            "java.security.cert.CertificateNotYetValidException: NotBefore: Thu Mar 05",
            "invalid peer certificate: NotValidYet",
            "invalid peer certificate: certificate not valid yet: verification time 1700000000",
            "code: 'CERT_NOT_YET_VALID'",
        ] {
            assert!(doubts_date(line), "{line}");
        }
        assert!(!doubts_date("the lease has expired, and the vote is not valid"));
    }
}
