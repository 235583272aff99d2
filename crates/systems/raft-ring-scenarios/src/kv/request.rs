//! Requests of clients as commands of the log.

use oracle::linearizability::Output;
use oracle::linearizability::model::map::{Action, Operation};
use sessions::{Header, Refusal, SessionId};
use sim::{NodeId, OperationId};

use crate::replicated::Command;

/// A command of the log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Request<O> {
    /// Opens a session. Each client counts its sessions.
    Open { client: u16, count: u32 },
    /// Carries out an operation. A repeated request is equal to the first one, except for `answered_below`.
    Run { client: u16, header: Header, operation: O },
}

/// The unread words of a command.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Words<'a>(&'a [u8]);

/// The result of a request.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub enum Response {
    /// The session is open.
    Opened(SessionId),
    /// The operation returned this.
    Returned(Output<String>),
    /// The store did nothing now.
    Refused(Refusal),
}

impl Request<&Operation> {
    /// Returns the request as words. Keys and values contain no spaces, and are not empty.
    pub(super) fn encode(&self) -> Command {
        let mut text = Vec::with_capacity(64);
        let mut number = itoa::Buffer::new();
        let mut push = |word: &str| {
            text.extend_from_slice(word.as_bytes());
            text.push(b' ');
        };
        match self {
            Request::Open { client, count } => {
                push("open");
                [u32::from(*client), *count].into_iter().for_each(|word| push(number.format(word)));
            }
            Request::Run { client, header, operation } => {
                let numbers = [u64::from(*client), header.session.0, header.number, header.answered_below];
                numbers.into_iter().for_each(|word| push(number.format(word)));
                words(operation).into_iter().flatten().for_each(push);
            }
        }
        text[..text.len() - 1].into()
    }
}

fn words(Operation { key, action }: &Operation) -> [Option<&str>; 4] {
    let (verb, first, second) = match action {
        Action::Get => ("get", None, None),
        Action::Put(value) => ("put", Some(value), None),
        Action::Append(value) => ("append", Some(value), None),
        Action::Delete => ("delete", None, None),
        Action::Swap { from, to } => ("swap", Some(from), Some(to)),
    };
    [Some(verb), Some(key), first.map(String::as_str), second.map(String::as_str)]
}

impl Request<Words<'_>> {
    /// Returns `None` if the bytes begin no request. Most callers do not need the operation, so it stays in words.
    pub(super) fn decode(command: &Command) -> Option<Request<Words<'_>>> {
        if let Some(mut words) = command.strip_prefix(b"open ").map(Words) {
            return Some(Request::Open { client: words.number()?, count: words.number()? });
        }
        let mut words = Words(command);
        let (client, session) = (words.number()?, SessionId(words.number()?));
        let header = Header { session, number: words.number()?, answered_below: words.number()? };
        Some(Request::Run { client, header, operation: words })
    }

    /// Returns the client's operation behind the request.
    pub(super) fn operation(&self) -> Option<OperationId> {
        let Request::Run { client, header, .. } = self else { return None };
        Some(OperationId { client: NodeId::client(*client), ordinal: u32::try_from(header.number).ok()? })
    }
}

impl<'a> Words<'a> {
    /// Returns `None` if the words are no operation.
    pub(super) fn operation(mut self) -> Option<Operation> {
        let verb = self.word()?;
        let mut text = || self.text().map(str::to_owned);
        let key = text()?;
        let action = match verb {
            b"get" => Action::Get,
            b"put" => Action::Put(text()?),
            b"append" => Action::Append(text()?),
            b"delete" => Action::Delete,
            b"swap" => Action::Swap { from: text()?, to: text()? },
            _ => return None,
        };
        Some(Operation { key, action })
    }

    /// Returns the key if the words are a read.
    pub(super) fn read(self) -> Option<&'a str> {
        Words(self.0.strip_prefix(b"get ")?).text()
    }

    fn word(&mut self) -> Option<&'a [u8]> {
        let word = self.0.split(|byte| *byte == b' ').next().filter(|word| !word.is_empty())?;
        self.0 = self.0.get(word.len() + 1..).unwrap_or_default();
        Some(word)
    }

    fn text(&mut self) -> Option<&'a str> {
        str::from_utf8(self.word()?).ok()
    }

    fn number<N: TryFrom<u64>>(&mut self) -> Option<N> {
        let (mut sum, mut len) = (0_u64, 0);
        while let Some(digit @ b'0'..=b'9') = self.0.get(len) {
            sum = sum.checked_mul(10)?.checked_add((digit - b'0').into())?;
            len += 1;
        }
        let is_whole_word = len > 0 && self.0.get(len).is_none_or(|next| *next == b' ');
        self.0 = self.0.get(len + 1..).unwrap_or_default();
        sum.try_into().ok().filter(|_| is_whole_word)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_survive_encoding() {
        let actions = [
            Action::Get,
            Action::Put("a".into()),
            Action::Append("(1.2)".into()),
            Action::Delete,
            Action::Swap { from: "a".into(), to: "b".into() },
        ];
        let header = Header { session: SessionId(9), number: 7, answered_below: 5 };
        for operation in actions.map(|action| Operation { key: "x".into(), action }) {
            let command = Request::Run { client: 3, header, operation: &operation }.encode();
            let Some(Request::Run { client: 3, header: found, operation: words }) = Request::decode(&command) else {
                panic!("{} is not the request", command.escape_ascii());
            };
            assert_eq!(words.read(), (operation.action == Action::Get).then_some("x"));
            assert_eq!((found, words.operation()), (header, Some(operation)));
        }
        let open = Request::Open { client: 3, count: 2 }.encode();
        assert_eq!(Request::decode(&open), Some(Request::Open { client: 3, count: 2 }));
        assert_eq!(Words(b"put x").operation(), None);
    }
}
