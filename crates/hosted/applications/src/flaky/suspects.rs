//! The tests that CI already suspects. A campaign runs only these, if there are any.

use sim::Case;

use super::choice::TestChoice;
use super::mode::TestMode;
use crate::runners::{JunitError, failed_in_junit};

/// What a user knows before the first run.
#[derive(Clone, Default)]
pub enum Suspects {
    /// Nothing.
    #[default]
    None,
    /// The names of some tests.
    Named(Vec<String>),
    /// The paths and the texts of the files that have changed.
    InFiles(Vec<(String, String)>),
}

impl Suspects {
    /// Takes the tests that have failed in a JUnit report, also in a first try.
    ///
    /// # Errors
    /// Fails if the text is no such report.
    pub fn failed_in(report: &str) -> Result<Suspects, JunitError> {
        failed_in_junit(report).map(Suspects::Named)
    }

    /// Takes the tests of a case, if they fail by its delays. Its run then needs no other test.
    pub fn delayed_in(case: &Case) -> Suspects {
        let TestMode { tests, delays, .. } = TestMode::of(case);
        tests.filter(|_| delays.is_some_and(|delays| !delays.is_empty())).map_or(Suspects::None, Suspects::Named)
    }

    /// Returns the names for the run without delays.
    pub(super) fn names(&self) -> Option<&[String]> {
        if let Suspects::Named(names) = self { Some(names.as_slice()).filter(|it| !it.is_empty()) } else { None }
    }

    /// Returns the tests that lie in a changed file. Few runners name the file, so otherwise its text must have the test's own name.
    pub(super) fn changed_among(&self, tests: &[String]) -> Vec<String> {
        let Suspects::InFiles(files) = self else { return Vec::new() };
        let is_in = |name: &str, (path, text): &(String, String)| match name.split_once(".py::") {
            Some((stem, _)) => format!("/{path}").ends_with(&format!("/{stem}.py")),
            None => {
                let is_in_word = |letter: char| letter.is_alphanumeric() || letter == '_';
                let own = name.rsplit(|letter| !is_in_word(letter)).find(|part| !part.is_empty()).unwrap_or(name);
                let is_whole =
                    |at: usize| !text[..at].ends_with(is_in_word) && !text[at + own.len()..].starts_with(is_in_word);
                // Rails makes `test_new_thing` of `test "new thing"`.
                let title = own.strip_prefix("test_").map(|title| format!("{}\"", title.replace('_', " ")));
                text.match_indices(own).any(|(at, _)| is_whole(at))
                    || title.is_some_and(|title| text.replace('\'', "\"").contains(&title))
            }
        };
        tests.iter().filter(|name| files.iter().any(|file| is_in(name, file))).cloned().collect()
    }

    /// Says which tests the seeds run.
    pub(super) fn scope(&self, choice: &TestChoice) -> Option<String> {
        let which = match self {
            Suspects::None => return None,
            Suspects::Named(_) => "that have failed",
            Suspects::InFiles(_) => "in the changed files",
        };
        Some(match choice.is_partial {
            true => format!("the seeds run only the tests {which}"),
            false => {
                format!("the seeds run the whole command: there are no tests {which}, or its runner cannot select them")
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changed_file_has_its_path_or_the_name_of_the_test() {
        let files = [("tests/test_a.py", "def test_b(): pass"), ("a_test.go", "func TestAdd(t *T) {}")];
        let suspects = Suspects::InFiles(files.map(|(path, text)| (path.to_owned(), text.to_owned())).into());
        let tests =
            ["tests/test_a.py::test_c", "tests/test_b.py::test_b", "test_b (a.Case.test_b)", "TestAdd", "TestAd"];
        assert_eq!(suspects.changed_among(&tests.map(String::from)), [tests[0], tests[2], tests[3]]);
    }
}
