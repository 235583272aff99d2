//! The tests that one run has, and what a runner does with such a list.

#[derive(Clone, Copy)]
pub(crate) enum Selection<'a> {
    /// A plugin also keeps to their order.
    Only(&'a [String]),
    Without(&'a [String]),
}

/// Adds a selection to the arguments of a command.
pub(crate) type Selector = fn(Selection<'_>, &mut Vec<String>);

/// What the output shows that a runner does with the variables.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(crate) enum Obedience {
    #[default]
    None,
    /// It selects whole tests, with their subtests.
    Go,
    /// It selects tests, and keeps its own order.
    Listener,
    /// It also keeps to the order of the list.
    Plugin,
}

impl<'a> Selection<'a> {
    pub(super) fn names(self) -> &'a [String] {
        let (Selection::Only(names) | Selection::Without(names)) = self;
        names
    }

    /// Returns a regular expression such as `(a|b\.c)`, with one part of each name.
    pub(super) fn pattern(self, part: impl Fn(&str) -> String) -> String {
        format!("({})", Vec::from_iter(self.names().iter().map(|name| escaped(&part(name)))).join("|"))
    }
}

/// Returns the regular expression that matches a text.
pub(super) fn escaped(text: &str) -> String {
    let escape = |letter: char| r"\^$.|?*+()[]{}".contains(letter).then_some('\\').into_iter().chain([letter]);
    text.chars().flat_map(escape).collect()
}
