//! JUnit XML. A runner writes it at its end, so all its tests share the requests of the whole pass.

use std::collections::BTreeMap;

use os::disk::FileId;
use roxmltree::{Document, Node};

use super::{MESSAGE_LINES, Named, error_of, mark_of_failure};
use crate::model::suite::pass::TestResult;

/// The bytes of all documents of a pass.
const BYTES_MAX: usize = 16 << 20;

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
        if at == 0 && is_start(bytes) {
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

    pub(super) fn tests(&self) -> Vec<Named> {
        let end = ["</testsuites>", "</testsuite>"].iter().find_map(|tag| Some(self.printed.rfind(tag)? + tag.len()));
        let files = self.files.values().filter_map(|bytes| str::from_utf8(bytes).ok());
        let mut tests = Vec::new();
        for document in
            files.chain(end.map(|end| &self.printed[..end])).filter_map(|it| Document::parse(it.trim()).ok())
        {
            tests.extend(document.descendants().filter(|node| node.has_tag_name("testcase")).map(test));
        }
        tests
    }
}

fn is_start(bytes: &[u8]) -> bool {
    let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes).trim_ascii_start();
    bytes.starts_with(b"<?xml") || bytes.starts_with(b"<testsuite")
}

fn test(case: Node<'_, '_>) -> Named {
    let parts = [case.attribute("classname"), case.attribute("name")].into_iter().flatten();
    let name = Vec::from_iter(parts.filter(|part| !part.is_empty())).join(".");
    let child = |tags: &[&str]| case.children().find(|child| tags.contains(&child.tag_name().name()));
    let result = match child(&["failure", "error"]) {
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
    fn printed_document_names_its_tests_and_a_broken_one_none() {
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
        assert_eq!(read(text), expected.map(|(name, result)| (name.to_owned(), result)));
        assert_eq!(read(&text.replace("<skipped/>", "<skipped>")), []);
    }
}
