//! The error of each parser, and of each check of an argument.

use std::borrow::Cow;
use std::{fmt, io};

/// What should have been there, as in ``expected 0 or 1; received `no` ``.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("expected {what}{}", received.as_ref().map_or(String::new(), |text| format!("; received {text}")))]
pub struct Expected {
    what: Cow<'static, str>,
    received: Option<String>,
}

impl Expected {
    /// Takes the words that follow `expected`.
    pub fn new(what: impl Into<Cow<'static, str>>) -> Expected {
        Expected { what: what.into(), received: None }
    }

    /// Lists the valid names.
    pub fn one_of(names: impl IntoIterator<Item = impl fmt::Display>) -> Expected {
        Expected::new(format!("one of {}", Vec::from_iter(names.into_iter().map(|name| name.to_string())).join(", ")))
    }

    /// Adds the wrong text, in backticks.
    #[must_use]
    pub fn received(self, text: impl fmt::Display) -> Expected {
        self.received_value(format_args!("`{text}`"))
    }

    /// Adds a wrong value that needs no quotes, or has its own.
    #[must_use]
    pub fn received_value(self, value: impl fmt::Display) -> Expected {
        Expected { received: Some(value.to_string()), ..self }
    }
}

impl From<Expected> for io::Error {
    fn from(expected: Expected) -> io::Error {
        io::Error::new(io::ErrorKind::InvalidData, expected)
    }
}
