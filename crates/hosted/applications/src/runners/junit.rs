//! JUnit XML. A runner writes it at its end, so all its tests share the requests of the whole pass.

use std::collections::{BTreeMap, BTreeSet};

use os::disk::FileId;
use roxmltree::{Document, Node};

use super::result::{MESSAGE_LINES, Named, TestResult, error_of, mark_of_failure};

/// The bytes of all documents of a pass.
const BYTES_MAX: usize = 16 << 20;

/// Why a document gives no results.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum JunitError {
    /// It is too long.
    #[error("it has more than {} MiB", BYTES_MAX >> 20)]
    TooLong,
    /// It is no XML.
    #[error(transparent)]
    Syntax(roxmltree::Error),
    /// It is XML of another kind.
    #[error("expected a JUnit report, with the element `testsuite`")]
    OtherKind,
}

/// The texts that begin like such a document.
#[derive(Default)]
pub(super) struct Documents {
    files: BTreeMap<FileId, Vec<u8>>,
    /// From its first line on.
    printed: String,
    bytes: usize,
}

impl Documents {
    pub(super) fn hear(&mut self, line: &str) {
        if (!self.printed.is_empty() || is_start(line.as_bytes())) && self.has_room(line.len()) {
            self.printed.extend([line, "\n"]);
        }
    }

    pub(super) fn on_write(&mut self, file: FileId, at: u64, bytes: &[u8]) {
        // nextest writes without a buffer.
        if at == 0 && (is_start(bytes) || bytes == b"<?") {
            self.files.insert(file, Vec::new());
        }
        if self.files.get(&file).is_some_and(|text| text.len() as u64 == at) && self.has_room(bytes.len()) {
            self.files.entry(file).or_default().extend(bytes);
        }
    }

    fn has_room(&mut self, len: usize) -> bool {
        self.bytes += len;
        self.bytes <= BYTES_MAX
    }

    /// Returns the tests of all documents, and the reason if one of them is unreadable.
    pub(super) fn tests(&self) -> (Vec<Named>, Option<JunitError>) {
        let end = ["</testsuites>", "</testsuite>"].iter().find_map(|tag| Some(self.printed.rfind(tag)? + tag.len()));
        let printed = &self.printed.as_bytes()[..end.unwrap_or(self.printed.len())];
        let mut tests = Vec::new();
        let mut problem = (self.bytes > BYTES_MAX).then_some(JunitError::TooLong);
        for bytes in self.files.values().map(Vec::as_slice).chain([printed]) {
            let text = without_controls(&String::from_utf8_lossy(bytes));
            match Document::parse(text.trim()) {
                Ok(document) => tests.extend(document.descendants().filter(|it| it.has_tag_name("testcase")).map(test)),
                // A report of coverage is XML too.
                Err(error) if text.contains("<testsuite") => problem = problem.or(Some(JunitError::Syntax(error))),
                Err(_) => {}
            }
        }
        (tests, problem)
    }
}

/// Returns the names of the tests that have failed. Some runners know a test by its class and its name, and others by its name alone.
pub(crate) fn failed_in_junit(text: &str) -> Result<Vec<String>, JunitError> {
    let text = without_controls(Some(text).filter(|it| it.len() <= BYTES_MAX).ok_or(JunitError::TooLong)?);
    let document = Document::parse(text.trim()).map_err(JunitError::Syntax)?;
    let mut elements = document.descendants();
    elements.find(|it| it.tag_name().name().starts_with("testsuite")).ok_or(JunitError::OtherKind)?;
    let names = |case: Node<'_, '_>| match test(case) {
        (whole, TestResult::Failed(_)) => Some([whole, case.attribute("name")?.to_owned()]),
        _ => None,
    };
    let all = elements.filter(|it| it.has_tag_name("testcase")).filter_map(names).flatten();
    Ok(Vec::from_iter(BTreeSet::from_iter(all)))
}

/// Runners copy the colour codes of a test's output, which XML forbids.
fn without_controls(text: &str) -> String {
    text.replace(|it: char| it < ' ' && !it.is_ascii_whitespace(), "")
}

fn is_start(bytes: &[u8]) -> bool {
    let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes).trim_ascii_start();
    bytes.starts_with(b"<?xml") || bytes.starts_with(b"<testsuite")
}

fn test(case: Node<'_, '_>) -> Named {
    let parts = [case.attribute("classname"), case.attribute("name")].into_iter().flatten();
    let name = Vec::from_iter(parts.filter(|part| !part.is_empty())).join(".");
    let child = |tags: &[&str]| case.children().find(|child| tags.contains(&child.tag_name().name()));
    // Maven and nextest list the failed tries of a test that has passed in the end.
    let first_try = child(&["flakyFailure", "flakyError"]);
    let result = match child(&["failure", "error"]).or(first_try) {
        Some(failure) => {
            // Go's converters write the message "Failed", and the reason into the body.
            let message = failure.attribute("message").filter(|it| !it.eq_ignore_ascii_case("failed"));
            let [message, body] = [message, failure.text()].map(|text| {
                Vec::from_iter(text.unwrap_or_default().lines().map(str::trim).filter(|line| !line.is_empty()))
            });
            let message = if message.is_empty() { &body } else { &message };
            let message = &message[..message.len().min(MESSAGE_LINES)];
            error_of(&name, message, vec![mark_of_failure(message, &body)], false)
        }
        None if child(&["skipped"]).is_some() => TestResult::Skipped,
        None => TestResult::Passed,
    };
    (name, result)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_can_come_in_pieces() {
        let (mut documents, mut at) = (Documents::default(), 0);
        for piece in ["<?", "xml version=\"1.0\"", "?>", "<testsuite><testcase name=\"a\"/></testsuite>"] {
            documents.on_write(os::disk::ROOT, at, piece.as_bytes());
            at += piece.len() as u64;
        }
        assert_eq!(documents.tests(), (vec![("a".to_owned(), TestResult::Passed)], None));
    }

    #[test]
    fn printed_document_names_its_tests_and_a_broken_one_says_why() {
        let text = "starting\n<?xml version=\"1.0\"?>\n<testsuites><testsuite><testcase classname=\"Sums\" name=\"adds\"/>\n\
            <testcase name=\"b\"><skipped/></testcase><testcase name=\"c\"><failure message=\"Failed\">2 &lt; 1</failure></testcase>\n\
            </testsuite></testsuites>\ndone";
        let read = |text: &str| {
            let mut documents = Documents::default();
            text.lines().for_each(|line| documents.hear(line));
            documents.tests()
        };
        let failed = error_of("c", &["2 < 1"], vec![mark_of_failure(&["2 < 1"], &[])], false);
        let expected = [("Sums.adds", TestResult::Passed), ("b", TestResult::Skipped), ("c", failed)];
        let expected = (Vec::from(expected.map(|(name, result)| (name.to_owned(), result))), None);
        assert_eq!(read(text), expected);
        assert_eq!(read(&text.replace("<skipped/>", "<skipped/><![CDATA[\x1b[32mINFO]]>")), expected);
        assert_eq!(read(&text.replace("failure", "flakyFailure")), expected);
        assert_eq!(read("<?xml version=\"1.0\"?>\n<!DOCTYPE coverage>\n<coverage/>"), (Vec::new(), None));
        for (text, reason) in [
            (text.replace("<skipped/>", "<skipped>"), "expected 'skipped' tag"),
            (text.replace("<skipped/>", &" ".repeat(BYTES_MAX)), "it has more than 16 MiB"),
        ] {
            assert!(read(&text).1.is_some_and(|it| it.to_string().contains(reason)), "{reason}");
        }
    }
}
