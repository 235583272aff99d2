//! The assertions of the Antithesis SDK.
//!
//! Outside of Antithesis, the SDK writes a line of JSON for each assertion to the file in [`VARIABLE`]: when it declares one, and at its
//! first pass and its first failure in a process.

use serde::Deserialize;
use serde_json::Value;
use sim::labels::RESERVED_PREFIX;
use sim::sweep::{Passage, PointKey, PointKind, pass_point};
use sim::{ASSERTION_PREFIX, BrokenProperty, Checks, Fact, Flaw, Io, OPERATOR_FACT, Observed, content_hash, interned};

use super::malformed::MalformedRecords;
use super::records::{JsonSplitter, OutputChunk};
use crate::diagnostics::ending::{give_up, shortened};
use crate::record::{ProgramFact, Recorded};
use crate::run_state::StateSlot;
use crate::vocabulary::Vocabulary;

pub const VARIABLE: &str = "ANTITHESIS_SDK_LOCAL_OUTPUT";

/// The device whose writes reach the engine.
pub const DEVICE: &str = "/dev/assertions";

/// The value of [`VARIABLE`] in the fork server. The SDK opens its file only once, so no node could report after a use in the test itself.
pub(crate) const DECOY: &str = "/dev/zero";

/// Why no node of such a test can start.
pub(crate) const USED_EARLY: &str = "the test uses the Antithesis SDK before `check()`, so no assertion of a node would be \
    reported: call `antithesis_init` and the assertions only inside the program";

/// The name of a property is also in that of a file.
const NAME_BYTES_MAX: usize = 48;

const SHOWN_BYTES_MAX: usize = 400;

const SHORTEST: &str = r#"{"antithesis_assert": {"message": "no job is lost", "condition": true}}"#;

const ENDLESS: &str = "it does not end";

/// Other records guide the search of Antithesis, or mark events.
#[derive(Deserialize)]
struct Line {
    antithesis_assert: Option<Assertion>,
    #[serde(default)]
    antithesis_setup: Value,
    /// The argument of `$ANTITHESIS_STOP_FAULTS`, in seconds.
    squall_stop_faults: Option<String>,
}

/// An SDK writes all fields. A script needs only the message and the condition.
#[derive(Deserialize)]
struct Assertion {
    message: String,
    condition: bool,
    assert_type: Option<Kind>,
    display_type: Option<String>,
    /// With `false`, the record only declares the assertion.
    hit: Option<bool>,
    must_hit: Option<bool>,
    location: Option<Location>,
    #[serde(default)]
    details: Value,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Kind {
    Always,
    Sometimes,
    Reachability,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Location {
    file: String,
    begin_line: u32,
}

/// The records of one boot.
#[derive(Default)]
pub(crate) struct AssertionReader {
    records: JsonSplitter,
    /// Whether a kill may have cut the present record short.
    may_be_cut: bool,
}

impl AssertionReader {
    /// Learns that the harness kills some processes of the machine.
    pub(crate) fn on_kill(&mut self) {
        self.may_be_cut = !self.records.begun().is_empty();
    }

    /// Takes one write to the device. Returns whether it has reported `setup_complete`.
    pub(crate) fn hear(
        &mut self,
        text: &[u8],
        malformed: &StateSlot<MalformedRecords>,
        io: &mut Io<'_, Vocabulary>,
    ) -> bool {
        let mut is_set_up = false;
        for byte in text {
            let piece = self.records.push(*byte).or_else(|| self.records.catch_up());
            let Some(OutputChunk { text, json }) = piece else { continue };
            let is_cut = std::mem::take(&mut self.may_be_cut) && !looks_whole(&text);
            match json.map(|json| serde_json::from_slice::<Line>(&json)) {
                Some(Ok(line)) => {
                    line.antithesis_assert.into_iter().for_each(|assertion| assertion.report(io));
                    line.squall_stop_faults.into_iter().for_each(|seconds| stop_faults(&seconds, io));
                    is_set_up |= line.antithesis_setup["status"] == "complete";
                }
                Some(Err(error)) => malformed.note(refusal(&text, &error.to_string()), io),
                None if is_cut => {}
                None => malformed.note(refusal(&text, ENDLESS), io),
            }
        }
        let begun = Some(self.records.begun()).filter(|text| looks_whole(text));
        malformed.suspect(begun.map(|text| refusal(text, ENDLESS)), io);
        is_set_up
    }
}

/// Whether the program has probably written all of a record. The end of its process or of the run can come between two writes.
fn looks_whole(text: &[u8]) -> bool {
    text.ends_with(b"}\n") || text.ends_with(b"}}")
}

fn stop_faults(seconds: &str, io: &mut Io<'_, Vocabulary>) {
    let (whole, fraction) = seconds.split_once('.').unwrap_or((seconds, ""));
    let Ok(millis) = format!("{whole}{fraction:0<3.3}").parse::<u64>() else {
        give_up(&shortened(format!("ran $ANTITHESIS_STOP_FAULTS with {seconds:?}")), "pass a number of seconds", "")
    };
    io.stop_faults(millis.try_into().unwrap_or(u32::MAX));
    io.fact(ProgramFact::new(OPERATOR_FACT, 0, Recorded::of_text(format!("stops the faults for {seconds}s"))));
}

/// Returns a sentence without its subject.
fn refusal(text: &[u8], error: &str) -> String {
    let shown = String::from_utf8_lossy(&text[..text.len().min(SHOWN_BYTES_MAX)]);
    let limit = format!("wrote something to {DEVICE} that is no record of the Antithesis SDK, of up to 1 MiB");
    let way_out = format!("write lines such as `{SHORTEST}`, or set {VARIABLE} to /dev/null");
    format!(
        "{limit}: {}: `{}`.\nway out: {way_out}",
        shortened(error.into()),
        shown.trim_end().replace(char::is_control, " ")
    )
}

impl Assertion {
    fn report(self, io: &mut Io<'_, Vocabulary>) {
        let name = interned(&name_of(&self.message));
        let shown = self.display_type.as_deref().unwrap_or_default();
        let kind = self.assert_type.unwrap_or(match shown {
            "Sometimes" => Kind::Sometimes,
            "Reachable" | "Unreachable" => Kind::Reachability,
            _ => Kind::Always,
        });
        let (hit, must_hit) = (self.hit.unwrap_or(true), self.must_hit.unwrap_or(!shown.ends_with("Unreachable")));
        let (is_met, is_broken) = match kind {
            Kind::Always => (true, !self.condition),
            Kind::Sometimes => (self.condition, false),
            Kind::Reachability => (true, !must_hit),
        };
        if must_hit {
            io.declare_goal(name);
            io.count(name, u64::from(hit && is_met));
        }
        // One that always holds would be a point of each request.
        if hit && is_met && !matches!(kind, Kind::Always) {
            pass_goal(name, io);
        }
        if hit && is_broken {
            let Assertion { display_type, message, location, details, .. } = self;
            let assertion = match (display_type, location) {
                (None, None) => format!("{message:?}"),
                (Some(kind), None) => format!("{kind}({message:?})"),
                (kind, location) => {
                    let Location { file, begin_line } = location.unwrap_or_default();
                    format!("{}({message:?}) at {file}:{begin_line}", kind.as_deref().unwrap_or("Always"))
                }
            };
            let has_details = !details.is_null() && details.as_object().is_none_or(|details| !details.is_empty());
            let details = if has_details { format!(", with {details}") } else { String::new() };
            let text = format!("broke the assertion {assertion}{details}");
            io.fact(ProgramFact::new(
                // Programs may use all other labels.
                &format!("{RESERVED_PREFIX}{name}"),
                0,
                Recorded::of_text(shortened(text.replace(char::is_control, " "))),
            ));
        }
    }
}

/// Returns the name of the property or goal for a message. If words alone would not tell `a < b` from `a > b`, it ends with a hash.
fn name_of(message: &str) -> String {
    let words = message.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let mut name = words.collect::<Vec<_>>().join("_");
    name.truncate(NAME_BYTES_MAX);
    let hash = if name.replace('_', " ") == message {
        String::new()
    } else {
        format!("_{:04x}", content_hash(message) as u16)
    };
    format!("{ASSERTION_PREFIX}{}{hash}", name.to_ascii_lowercase())
}

/// Turns each broken assertion into a violation of its own property.
#[derive(Clone, Copy)]
pub(crate) struct AssertionChecker;

impl Checks<Vocabulary> for AssertionChecker {
    fn observe(&mut self, observed: &Observed<'_, Vocabulary>, found: &mut Vec<BrokenProperty>) {
        let Some(fact) = observed.fact() else { return };
        if let Some(property) =
            fact.label().strip_prefix(RESERVED_PREFIX).filter(|name| name.starts_with(ASSERTION_PREFIX))
        {
            let (explanation, witnesses) = (format!("{} {fact:?}", observed.node), vec![observed.witness(0)]);
            found.push(BrokenProperty::new(property, Flaw { explanation, witnesses }));
        }
    }
}

/// Passes the point of a coverage goal or of an assertion, by its label.
pub fn pass_goal(label: &str, io: &mut Io<'_, Vocabulary>) {
    pass_point(io, |_| {
        let object = label.replace(char::is_control, " ");
        Passage::new(PointKind::Goal, PointKey { text: format!("the goal `{object}`"), group: String::new(), object })
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn different_messages_get_different_plain_names() {
        assert_eq!(name_of("The log is sorted"), "assert.the_log_is_sorted");
        let long = "long ".repeat(20);
        let names = ["a < b", "a > b", "a b", "a_b", "../a/b", "Größe", "", &long, &(long.clone() + "er")].map(name_of);
        for (position, name) in names.iter().enumerate() {
            assert!(!names[..position].contains(name) && name.len() <= 60, "{name}");
            assert!(name[ASSERTION_PREFIX.len()..].bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_'));
        }
    }
}
