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
    Plugin,
}

impl<'a> Selection<'a> {
    pub(super) fn names(self) -> &'a [String] {
        let (Selection::Only(names) | Selection::Without(names)) = self;
        names
    }

    /// Returns a regular expression such as `(a|b\.c)`, with one part of each name.
    pub(super) fn pattern(self, part: impl Fn(&str) -> String) -> String {
        let escape = |letter: char| r"\^$.|?*+()[]{}".contains(letter).then_some('\\').into_iter().chain([letter]);
        let escaped = self.names().iter().map(|name| String::from_iter(part(name).chars().flat_map(escape)));
        format!("({})", Vec::from_iter(escaped).join("|"))
    }
}
