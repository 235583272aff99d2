//! The keys `user` and `limits`.

use serde::Deserialize;
use toml::Value;

use crate::launch::container::{Container, MEMORY_DEFAULT_BYTES};

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table with `memory`, `open_files` or `watches`")]
pub(crate) struct Limits {
    memory: Option<Size>,
    open_files: Option<Count>,
    watches: Option<Count>,
}

impl Limits {
    pub(crate) fn container(&self, user: Option<&User>) -> Container {
        Container {
            user: user.map(|user| user.0.clone()),
            memory_bytes: self.memory.map(|size| size.0),
            open_files: self.open_files.map(|count| count.0),
            watches: self.watches.map(|count| count.0),
            ..Container::default()
        }
    }

    /// Takes the limits of a service as defaults. Ours for memory includes the simulated disk, so Docker's can only raise it.
    pub(crate) fn follow(&mut self, memory_bytes: Option<u64>, open_files: Option<u64>) {
        self.memory = self.memory.or(memory_bytes.filter(|bytes| *bytes > MEMORY_DEFAULT_BYTES).map(Size));
        self.open_files = self.open_files.or(open_files.map(Count));
    }
}

#[derive(Deserialize)]
#[serde(try_from = "Value")]
pub(crate) struct User(String);

impl TryFrom<Value> for User {
    type Error = &'static str;

    fn try_from(value: Value) -> Result<User, &'static str> {
        text_of(value).map(User).ok_or("expected a user such as \"root\", 999 or \"999:999\"")
    }
}

#[derive(Clone, Copy, Deserialize)]
#[serde(try_from = "Value")]
struct Count(u64);

impl TryFrom<Value> for Count {
    type Error = &'static str;

    fn try_from(value: Value) -> Result<Count, &'static str> {
        text_of(value).and_then(|text| text.parse().ok()).map(Count).ok_or("expected a positive integer such as 1024")
    }
}

/// A number of bytes.
#[derive(Clone, Copy, Deserialize)]
#[serde(try_from = "Value")]
pub(crate) struct Size(pub(crate) u64);

impl TryFrom<Value> for Size {
    type Error = &'static str;

    fn try_from(value: Value) -> Result<Size, &'static str> {
        let bytes = text_of(value).and_then(|text| bytes_of(&text.trim().to_ascii_lowercase()));
        bytes.map(Size).ok_or("expected a size such as \"512MiB\", \"1.5GB\" or \"2g\"")
    }
}

fn text_of(value: Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text),
        Value::Integer(number) => Some(number.to_string()),
        _ => None,
    }
}

pub(crate) fn bytes_of(text: &str) -> Option<u64> {
    let (number, unit) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    let mut prefixes = (1..).zip(['k', 'm', 'g', 't']);
    let unit: u128 = match prefixes.find_map(|(power, prefix)| Some((power, unit.strip_prefix(prefix)?))) {
        // A single letter is binary, as for Docker and the JVM.
        Some((power, "" | "i" | "ib")) => 1_024_u128.pow(power),
        Some((power, "b")) => 1_000_u128.pow(power),
        None if matches!(unit, "" | "b") => 1,
        _ => return None,
    };
    let number = number.trim_end();
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let digits: u64 = format!("{whole}{fraction}").parse().ok()?;
    (u128::from(digits) * unit / 10_u128.checked_pow(fraction.len() as u32)?).try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_have_binary_and_decimal_units() {
        let bytes = |text: &str| Size::try_from(Value::from(text)).ok().map(|size| size.0);
        assert_eq!(["512MiB", "512 Mi", "512m", "0.5G", "536870912"].map(bytes), [Some(512 << 20); 5]);
        assert_eq!(["1.5GB", "1500mb"].map(bytes), [Some(1_500_000_000); 2]);
        assert_eq!(["", "g", "-1g", "1,5g", "1.2.3g", "1e9", "2 gigs", "99999999999t"].map(bytes), [None; 8]);
    }
}
