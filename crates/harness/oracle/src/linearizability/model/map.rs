//! Texts under keys. Each key is an object of its own.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Model, Output};

/// The text under one key. There is none at first.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Map(Option<String>);

/// An operation on one key.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Operation {
    /// The key.
    pub key: String,
    /// The action.
    pub action: Action,
}

/// An action on the text under a key.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Action {
    /// Returns the text: [`Output::Found`].
    Get,
    /// Replaces the text: [`Output::Done`].
    Put(String),
    /// Adds to the end of the text: [`Output::Done`]. A missing text counts as empty.
    Append(String),
    /// Removes the text: [`Output::Done`].
    Delete,
    /// Replaces the text if it equals `from`: [`Output::Held`].
    Swap {
        /// The expected text.
        from: String,
        /// The new text.
        to: String,
    },
}

impl Model for Map {
    type Operation = Operation;
    type Output = Output<String>;
    type Key = String;

    fn key(operation: &Operation) -> String {
        operation.key.clone()
    }

    fn apply(&mut self, operation: &Operation) -> Output<String> {
        match &operation.action {
            Action::Get => return Output::Found(self.0.clone()),
            Action::Put(text) => self.0 = Some(text.clone()),
            Action::Append(text) => self.0.get_or_insert_default().push_str(text),
            Action::Delete => self.0 = None,
            Action::Swap { from, to } => {
                let equal = self.0.as_ref() == Some(from);
                if equal {
                    self.0 = Some(to.clone());
                }
                return Output::Held(equal);
            }
        }
        Output::Done
    }

    fn writes(operation: &Operation, output: Option<&Output<String>>) -> bool {
        !matches!((&operation.action, output), (Action::Get, _) | (_, Some(Output::Held(false))))
    }

    fn reads(operation: &Operation) -> bool {
        matches!(operation.action, Action::Get | Action::Swap { .. })
    }

    /// Only appends build on a text.
    fn leads_to(&self, operation: &Operation, output: Option<&Output<String>>, _: &[&Operation]) -> bool {
        let needed = match (&operation.action, output) {
            (Action::Get, Some(Output::Found(text))) => text.as_ref(),
            (Action::Swap { from, .. }, None | Some(Output::Held(true))) => Some(from),
            _ => return false,
        };
        self.0.as_ref().is_none_or(|text| needed.is_some_and(|needed| needed.starts_with(text)))
    }
}

impl fmt::Debug for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = &self.key;
        match &self.action {
            Action::Get => write!(f, "get {key}"),
            Action::Put(text) => write!(f, "put {key} {text:?}"),
            Action::Append(text) => write!(f, "append {key} {text:?}"),
            Action::Delete => write!(f, "delete {key}"),
            Action::Swap { from, to } => write!(f, "swap {key} {from:?} for {to:?}"),
        }
    }
}
