//! Finds the columns of a table in its `CREATE TABLE`. The file has no other account of them.

use super::record::COLUMNS_MAX;
use crate::row::{Cell, Row, lossless};

/// The first words of a constraint of the whole table.
const TABLE_CONSTRAINTS: [&str; 5] = ["CONSTRAINT", "PRIMARY", "UNIQUE", "CHECK", "FOREIGN"];

/// The words that end the type of a column.
const COLUMN_CONSTRAINTS: [&str; 11] =
    ["CONSTRAINT", "PRIMARY", "NOT", "NULL", "UNIQUE", "CHECK", "DEFAULT", "COLLATE", "REFERENCES", "GENERATED", "AS"];

pub(super) struct Table {
    name: String,
    /// Those that are stored, in the order of their definitions.
    columns: Vec<Column>,
}

struct Column {
    name: String,
    is_key: bool,
    /// Its index in a record. An alias of the rowid has none.
    place: Option<usize>,
    /// Its value in a record that is older than the column.
    default: Option<String>,
}

/// A word, a quoted name or string, a whole group in parentheses, or one other character.
#[derive(Clone, Copy)]
struct Token<'a>(&'a str);

impl Table {
    pub(super) fn parse(name: &str, sql: &str) -> Option<Table> {
        let statement = tokens(sql);
        let at = statement.iter().position(|token| token.group().is_some())?;
        let has_rowid = !statement[at..].iter().any(|token| token.is("WITHOUT"));
        let body = statement[at].group()?;
        let (mut definitions, mut key) = (Vec::new(), Vec::new());
        for definition in body.split(|token| token.is(",")) {
            let (first, primary) = (definition.first()?, after(definition, "PRIMARY"));
            if TABLE_CONSTRAINTS.iter().any(|word| first.is(word)) {
                let list = primary.and_then(|rest| rest.get(1)?.group()).unwrap_or_default();
                key.extend(list.split(|token| token.is(",")).filter_map(|part| Some(part.first()?.unquoted())));
            } else if after(definition, "AS").is_none() || after(definition, "STORED").is_some() {
                key.extend(primary.map(|_| first.unquoted()));
                definitions.push((first.unquoted(), &definition[1..]));
            }
        }
        (definitions.len().max(key.len()) <= COLUMNS_MAX).then_some(())?;
        // A record without a rowid begins with the key. Each column is there once.
        let index_of = |name: &String| definitions.iter().position(|(other, _)| other.eq_ignore_ascii_case(name));
        let key: Vec<usize> = key.iter().map(index_of).collect::<Option<_>>()?;
        let (mut places, mut count) = (vec![None; definitions.len()], 0..);
        for index in key.iter().copied().filter(|_| !has_rowid).chain(0..definitions.len()) {
            places[index] = places[index].or_else(|| count.next());
        }
        let column = |(index, (name, rest)): (usize, (String, &[Token<'_>]))| Column {
            name,
            is_key: key.contains(&index),
            place: places[index].filter(|_| !(has_rowid && key == [index] && is_alias_of_rowid(rest))),
            default: after(rest, "DEFAULT").and_then(constant),
        };
        Some(Table { name: name.to_owned(), columns: definitions.into_iter().enumerate().map(column).collect() })
    }

    pub(super) fn row(&self, rowid: i64, mut values: Vec<Option<String>>) -> Row {
        let cell = |Column { name, is_key, place, default }: &Column| {
            let value = match place {
                Some(place) => values.get_mut(*place).map_or_else(|| default.clone(), Option::take),
                None => Some(rowid.to_string()),
            };
            (Cell { column: name.clone(), value }, *is_key)
        };
        Row::of_sql(&self.name, self.columns.iter().map(cell))
    }
}

/// Takes what follows the name of the only column of a key. `INTEGER PRIMARY KEY DESC` is an exception that SQLite documents.
fn is_alias_of_rowid(rest: &[Token<'_>]) -> bool {
    let kind = rest.split(|token| COLUMN_CONSTRAINTS.iter().any(|word| token.is(word))).next();
    let is_descending = after(rest, "PRIMARY").and_then(|rest| rest.get(1)).is_some_and(|token| token.is("DESC"));
    matches!(kind, Some([kind]) if kind.unquoted().eq_ignore_ascii_case("INTEGER")) && !is_descending
}

/// Returns the value with which these tokens begin, as a record would give it. Only a constant can be the default of a later column.
fn constant(tokens: &[Token<'_>]) -> Option<String> {
    // Each level of parentheses is tokenised again, so their depth needs a limit.
    let mut tokens = tokens.to_vec();
    for _ in 0..8 {
        tokens = tokens.first()?.group().unwrap_or(tokens);
    }
    let number = |text: &str| match (text.parse::<i64>(), text.parse::<f64>()) {
        (Err(_), Ok(real)) => real.to_string(),
        _ => text.to_owned(),
    };
    Some(match tokens[..] {
        [word, ..] if word.is("NULL") => return None,
        [word, ..] if word.is("TRUE") || word.is("FALSE") => u8::from(word.is("TRUE")).to_string(),
        [sign, digits, ..] if sign.is("-") || sign.is("+") => {
            number(&format!("{}{}", sign.0.replace('+', ""), digits.0))
        }
        [prefix, digits, ..] if prefix.is("X") && digits.0.starts_with('\'') => {
            let byte = |pair| u8::from_str_radix(str::from_utf8(pair).ok()?, 16).ok();
            lossless(&digits.unquoted().as_bytes().chunks(2).map(byte).collect::<Option<Vec<u8>>>()?)
        }
        [Token(digits), ..] if digits.starts_with(|it: char| it.is_ascii_digit() || it == '.') => number(digits),
        [text, ..] => lossless(text.unquoted().as_bytes()),
        [] => return None,
    })
}

/// Returns what follows a keyword. The `DEFAULT` of `ON DELETE SET DEFAULT` is none.
fn after<'a, 'b>(tokens: &'b [Token<'a>], word: &str) -> Option<&'b [Token<'a>]> {
    let at = (0..tokens.len()).find(|at| tokens[*at].is(word) && (*at == 0 || !tokens[at - 1].is("SET")))?;
    Some(&tokens[at + 1..])
}

impl<'a> Token<'a> {
    fn is(self, word: &str) -> bool {
        self.0.eq_ignore_ascii_case(word)
    }

    fn group(self) -> Option<Vec<Token<'a>>> {
        Some(tokens(self.0.strip_prefix('(')?.strip_suffix(')')?))
    }

    fn unquoted(self) -> String {
        let inner = self.0.get(1..self.0.len() - 1).unwrap_or_default();
        match self.0.get(..1) {
            Some(quote @ ("\"" | "'" | "`")) => inner.replace(&quote.repeat(2), quote),
            Some("[") => inner.to_owned(),
            _ => self.0.to_owned(),
        }
    }
}

fn tokens(sql: &str) -> Vec<Token<'_>> {
    let (mut all, mut start, mut at, mut depth) = (Vec::new(), 0, 0, 0_usize);
    while at < sql.len() {
        let piece = &sql[at..at + piece_len(&sql[at..])];
        depth = (depth + usize::from(piece == "(")).saturating_sub(usize::from(piece == ")"));
        at += piece.len();
        if depth == 0 {
            let is_blank = piece.trim_ascii().is_empty() || piece.starts_with("--") || piece.starts_with("/*");
            all.extend((!is_blank).then(|| Token(&sql[start..at])));
            start = at;
        }
    }
    all
}

/// Returns the length of the word, the quoted text, the comment or the other character with which some SQL begins.
fn piece_len(sql: &str) -> usize {
    let through = |from: usize, end: &str| sql[from..].find(end).map_or(sql.len(), |at| from + at + end.len());
    let is_in_word = |byte: &u8| byte.is_ascii_alphanumeric() || !byte.is_ascii() || b"_$.".contains(byte);
    match sql.as_bytes() {
        [b'-', b'-', ..] => through(2, "\n"),
        [b'/', b'*', ..] => through(2, "*/"),
        [b'[', ..] => through(1, "]"),
        [quote @ (b'"' | b'\'' | b'`'), ..] => {
            let mut len = 0;
            // A doubled quote stands for itself.
            while sql.as_bytes().get(len) == Some(quote) {
                len = through(len + 1, &sql[..1]);
            }
            len
        }
        bytes => bytes.iter().take_while(|byte| is_in_word(byte)).count().max(1),
    }
}
