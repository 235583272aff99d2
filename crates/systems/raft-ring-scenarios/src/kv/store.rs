//! The state machine of the store.

use std::collections::BTreeMap;

use oracle::linearizability::Output;
use oracle::linearizability::model::map::{Action, Operation};
use sessions::Sessions;

use super::request::{Request, Response};
use crate::replicated::{Command, Machine};

/// The values, and the sessions of the clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Store {
    values: BTreeMap<String, String>,
    sessions: Sessions<Output<String>>,
}

/// Few enough that idle sessions expire in some runs, and enough for all clients.
const SESSIONS_MAX: usize = 8;

impl Default for Store {
    fn default() -> Store {
        Store { values: BTreeMap::new(), sessions: Sessions::new(SESSIONS_MAX) }
    }
}

impl Machine for Store {
    type Output = Response;

    fn apply(&mut self, index: u64, command: &Command) -> Response {
        let Store { values, sessions } = self;
        match Request::decode(command).expect("only clients propose commands") {
            Request::Open { client, count } => {
                Response::Opened(sessions.open(index, u64::from(client) << 32 | u64::from(count)))
            }
            Request::Run { header, operation, .. } => {
                let operation = || operation.operation().expect("only clients propose commands");
                let output = sessions.execute(index, header, || execute(operation(), values));
                output.map_or_else(Response::Refused, Response::Returned)
            }
        }
    }

    fn read(&self, command: &Command) -> Option<Response> {
        let Request::Run { operation, .. } = Request::decode(command)? else { return None };
        Some(Response::Returned(Output::Found(self.values.get(operation.read()?).cloned())))
    }

    fn effect(command: &Command, output: &Response) -> Option<u64> {
        let is_effect = matches!(output, Response::Returned(_));
        is_effect.then(|| Request::decode(command)?.operation()).flatten().map(|id| id.number())
    }

    fn save(&self) -> Vec<u8> {
        serde_json::to_vec(&(&self.values, &self.sessions)).expect("the store has only texts and numbers")
    }

    fn restore(state: &[u8]) -> Store {
        let (values, sessions) = serde_json::from_slice(state).expect("a saved store");
        Store { values, sessions }
    }
}

/// Written without the model `Map`, so that the scenario tests the model too.
fn execute(Operation { key, action }: Operation, values: &mut BTreeMap<String, String>) -> Output<String> {
    match action {
        Action::Get => return Output::Found(values.get(&key).cloned()),
        Action::Put(value) => {
            values.insert(key, value);
        }
        Action::Append(value) => values.entry(key).or_default().push_str(&value),
        Action::Delete => {
            values.remove(&key);
        }
        Action::Swap { from, to } => {
            let is_equal = values.get(&key) == Some(&from);
            if is_equal {
                values.insert(key, to);
            }
            return Output::Held(is_equal);
        }
    }
    Output::Done
}

#[cfg(test)]
mod tests {
    use sessions::{Header, SessionId};

    use super::*;

    #[test]
    fn late_request_takes_effect_once() {
        let mut store = Store::default();
        assert_eq!(store.apply(1, &Request::Open { client: 1, count: 0 }.encode()), Response::Opened(SessionId(1)));
        let mut apply = |number, action| {
            let header = Header { session: SessionId(1), number, answered_below: 1 };
            let operation = Operation { key: "x".into(), action };
            store.apply(number, &Request::Run { client: 1, header, operation: &operation }.encode())
        };
        apply(2, Action::Append("b".into()));
        apply(1, Action::Append("a".into()));
        apply(1, Action::Append("a".into()));
        assert_eq!(apply(3, Action::Get), Response::Returned(Output::Found(Some("ba".into()))));
        assert_eq!(Store::restore(&store.save()), store);
    }
}
