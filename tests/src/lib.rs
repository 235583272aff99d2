//! Helpers for integration tests. The tests themselves are in `it`, and the programs they run are in `src/bin`.

pub use desk as program;

/// A message with everything that has a meaning in XML, HTML or Markdown.
pub const MARKUP: &str =
    "expected Vec<u8> & *a* | `b` \0\x1b[31m\r\u{ffff} ]]> </failure> {{CONTENT}}\n\n```\n# c\n<script>\n\t\"d\"";

/// Returns a scenario as its crate has compiled it. A builder in a test would compile it again.
pub fn registered(name: &str) -> campaign::Scenario {
    let mut registry = all_scenarios::registry().into_iter();
    registry.find(|scenario| scenario.name() == name).unwrap_or_else(|| panic!("{name} is registered"))
}
