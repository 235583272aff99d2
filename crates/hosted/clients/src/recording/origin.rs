//! Traces a value of a request to the earlier response that has brought it.

use std::collections::{BTreeMap, BTreeSet};

use super::fields::{DISTINCT_LEN, Field, is_number, is_token, may_be_link};
use super::har::Exchange;
use super::place::Place;
use super::{Source, Variable};

/// The name of a CSRF token has one of these words.
const GUARDS: [&str; 5] = ["csrf", "xsrf", "nonce", "authenticity", "verificationtoken"];

/// A number with such a name is the id of the thing that its response is about.
const OWN_IDS: [&str; 2] = ["id", "pk"];

/// A longer number is a time or a random id, and so needs no name to be recognised.
const SMALL_DIGITS_MAX: usize = 8;

pub(super) struct Origins<'a> {
    exchanges: &'a [Exchange],
    pub(super) variables: Vec<Variable>,
    pub(super) recorded: BTreeSet<(String, String)>,
    /// The variable of each token so far. One that a request has had before any response is the user's own text, and has none.
    tokens: BTreeMap<String, Option<usize>>,
}

impl<'a> Origins<'a> {
    pub(super) fn new(exchanges: &'a [Exchange]) -> Origins<'a> {
        Origins { exchanges, variables: Vec::new(), recorded: BTreeSet::new(), tokens: BTreeMap::new() }
    }

    /// Takes a field of the request at a position. Returns the position of its variable, unless it is a constant.
    pub(super) fn variable_for(&mut self, field: &Field, position: usize, is_in_url: bool) -> Option<usize> {
        let Field { name, value, .. } = field;
        let earlier = &self.exchanges[..position];
        let variable = if is_number(value) && value.len() <= SMALL_DIGITS_MAX {
            of_id(name, value, earlier).map(|source| self.add(name, value, source))
        } else if !is_token(value) {
            None
        } else if let Some(known) = self.tokens.get(value) {
            *known
        } else {
            let is_link = is_in_url && may_be_link(value) && earlier.iter().any(|it| it.is_unsaved);
            let unsaved = is_link.then_some(Source::Link).or(is_guard(name).then_some(Source::Guard));
            let source = of_token(value, earlier).or(unsaved);
            let variable = source.map(|source| self.add(name, value, source));
            self.tokens.insert(value.clone(), variable);
            variable
        };
        if variable.is_none_or(|it| !matches!(self.variables[it].source, Source::Response(..))) {
            // No name tells that `/invite/TOKEN` is secret. `Special:UserLogin` and a list of fields are only words,
            // and the segments of another URL are fields of their own.
            let is_distinct = |part: &str| is_token(part) && part.len() >= DISTINCT_LEN;
            let is_in_link = is_in_url && !value.contains("://");
            let is_secret = is_guard(name) || (is_in_link && value.split([':', ',']).any(is_distinct));
            self.recorded.insert((if is_secret { "token" } else { name }.to_owned(), value.clone()));
        }
        variable
    }

    fn add(&mut self, name: &str, value: &str, source: Source) -> usize {
        self.variables.iter().position(|it| it.recorded == value && it.source == source).unwrap_or_else(|| {
            self.variables.push(Variable { name: name.to_owned(), recorded: value.to_owned(), source });
            self.variables.len() - 1
        })
    }
}

pub(super) fn is_guard(name: &str) -> bool {
    // That is Laravel's name.
    name == "_token" || GUARDS.iter().any(|word| name.to_ascii_lowercase().contains(word))
}

fn of_token(value: &str, earlier: &[Exchange]) -> Option<Source> {
    earlier.iter().enumerate().find_map(|(position, it)| source(position, it, value, |_| true))
}

/// A small number occurs everywhere, so only one with a fitting name counts.
fn of_id(name: &str, value: &str, earlier: &[Exchange]) -> Option<Source> {
    // As in `post[author_id]`.
    let name = name.rsplit(['[', ']']).find(|part| !part.is_empty())?;
    let is_own_id = |word: &str| OWN_IDS.contains(&word);
    let stem = name.to_ascii_lowercase();
    let thing = stem.trim_end_matches('s').trim_end_matches("id").trim_end_matches(['_', '-']);
    let mut writes = earlier.iter().enumerate().rev().filter(|(_, it)| it.is_write());
    // `POST /tasks` has returned the `id` for `/tasks/7`, and for `task_id=7`.
    let is_about = |it: &Exchange| it.target.to_ascii_lowercase().contains(thing);
    let created = writes.clone().filter(|(_, it)| is_about(it)).find_map(|(at, it)| source(at, it, value, is_own_id));
    let named = || earlier.iter().enumerate().find_map(|(at, it)| source(at, it, value, |word| word == name));
    let is_id = stem.trim_end_matches('s').ends_with("id");
    created.or_else(named).or_else(|| writes.find_map(|(at, it)| source(at, it, value, is_own_id)).filter(|_| is_id))
}

fn source(position: usize, exchange: &Exchange, value: &str, is_name: impl Fn(&str) -> bool) -> Option<Source> {
    let place =
        Place::all(&exchange.response, value).filter(|(name, _)| is_name(name)).find_map(|(_, place)| place())?;
    Some(Source::Response(position, place))
}
