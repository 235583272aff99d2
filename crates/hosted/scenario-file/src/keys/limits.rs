//! The keys `user` and `limits`.

use programs::launch::container::ContainerSettings;

use super::table::{KeyTable, Located, ValueParser, tables};
use super::tree::SyntaxNode;
use crate::mistake::{KeyPosition, Mistake};

tables! {
    struct LimitKeys {
        /// The resident memory of all processes, with the simulated files: 16 MiB to 16 TiB. The default is 4 GiB.
        memory: Option<ByteSize>,
        /// The soft and the hard limit for the descriptors of a process: 16 to 1,048,576. The defaults are 65,536 and 524,288.
        open_files: Option<QuotableInteger>,
        /// The watches of inotify: 1 to 1,048,576. By default there are 65,536.
        watches: Option<QuotableInteger>,
    }
}

impl LimitKeys {
    pub(crate) fn container(&self) -> Result<ContainerSettings, Mistake> {
        let LimitKeys { memory, open_files, watches } = self;
        let container =
            checked(ContainerSettings { memory_bytes: memory.value, ..ContainerSettings::default() }, &memory.at)?;
        let container = checked(ContainerSettings { open_files: open_files.value, ..container }, &open_files.at)?;
        checked(ContainerSettings { watches: watches.value, ..container }, &watches.at)
    }
}

/// Checks a container that has just got the setting of one key.
pub(crate) fn checked(container: ContainerSettings, at: &KeyPosition) -> Result<ContainerSettings, Mistake> {
    container.check().map_err(|error| at.refuse(error)).and(Ok(container))
}

pub(crate) struct User;

impl ValueParser for User {
    type Value = String;

    fn read(node: &SyntaxNode) -> Result<String, Mistake> {
        let user =
            text_or_integer(node).ok_or_else(|| node.instead_of("a user such as \"root\", 999 or \"999:999\""))?;
        checked(ContainerSettings { user: Some(user.to_owned()), ..ContainerSettings::default() }, &node.at)?;
        Ok(user.to_owned())
    }
}

/// An integer, which may be in quotes.
pub(crate) struct QuotableInteger;

impl ValueParser for QuotableInteger {
    type Value = u64;

    fn read(node: &SyntaxNode) -> Result<u64, Mistake> {
        let amount = text_or_integer(node).and_then(|text| text.parse().ok());
        amount.ok_or_else(|| node.instead_of("a positive integer such as 1024"))
    }
}

/// A number of bytes.
pub(crate) struct ByteSize;

impl ValueParser for ByteSize {
    type Value = u64;

    fn read(node: &SyntaxNode) -> Result<u64, Mistake> {
        let bytes = text_or_integer(node).and_then(|text| bytes_of(&text.trim().to_ascii_lowercase()));
        bytes.ok_or_else(|| node.instead_of("a size such as \"512MiB\", \"1.5GB\" or \"2g\""))
    }
}

pub(super) fn text_or_integer(node: &SyntaxNode) -> Option<&str> {
    node.scalar().filter(|_| node.boolean().is_none())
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
        let bytes = |text: &str| ByteSize::read(&SyntaxNode { value: text.into(), ..SyntaxNode::default() }).ok();
        assert_eq!(["512MiB", "512 Mi", "512m", "0.5G", "536870912"].map(bytes), [Some(512 << 20); 5]);
        assert_eq!(["1.5GB", "1500mb"].map(bytes), [Some(1_500_000_000); 2]);
        assert_eq!(["", "g", "-1g", "1,5g", "1.2.3g", "1e9", "2 gigs", "99999999999t"].map(bytes), [None; 8]);
    }
}
