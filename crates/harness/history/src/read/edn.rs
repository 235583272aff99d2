//! An event as a map of EDN, as Clojure prints it.
//!
//! Clojure prints more than EDN: `##NaN`, `#'var`, `#"regex"` and `"\f"`. The published parsers refuse these, so one exception in an
//! unknown field would cost a whole history.
//!
//! Values become those of JSON, as in the converters for Elle: a keyword is a text, a list or set is an array, and a tag is dropped.

use serde_json::{Map, Value};

use super::record::{Field, Fields};
use crate::error::{Cause, NESTING_MAX, Syntax};
use crate::event::name;
use crate::quote::quoted;

/// Reads the map at the beginning of a text, which may have a tag. Returns its fields and its length.
pub(super) fn fields(text: &str) -> Result<(Fields, usize), Syntax> {
    let mut parser = Parser { text, at: 0 };
    let tag = parser.token();
    parser.skip_space(1)?;
    if parser.peek().ok_or(Syntax::Cut)? != b'{' {
        return Err(Syntax::NoMap(quoted(tag)));
    }
    parser.at += 1;
    let mut fields = Fields::default();
    while !parser.closes(b'}', 1)? {
        let field = if parser.peek() == Some(b':') {
            Field::named(parser.token())
        } else {
            Field::named(&name(&parser.value(1)?))
        };
        parser.skip_space(1)?;
        let value = parser.natural().map_or_else(|| parser.value(1), |number| Ok(number.into()))?;
        field.map_or(Ok(()), |field| fields.set(field, value))?;
    }
    Ok((fields, parser.at))
}

/// Reads the value at the beginning of a text. Returns it with its length.
pub(super) fn value(text: &str) -> Result<(Value, usize), Syntax> {
    let mut parser = Parser { text, at: 0 };
    Ok((parser.value(1)?, parser.at))
}

/// Reads a text that is one value, in JSON or in EDN.
pub(crate) fn whole_value(text: &str) -> Result<Value, Cause> {
    serde_json::from_str(text).or_else(|_| match value(text) {
        Ok((value, len)) if text[len..].trim().is_empty() => Ok(value),
        _ => Err(Cause::Missing("one value in EDN or JSON")),
    })
}

struct Parser<'a> {
    text: &'a str,
    at: usize,
}

impl<'a> Parser<'a> {
    /// Reads a value within so many brackets.
    fn value(&mut self, depth: usize) -> Result<Value, Syntax> {
        self.skip_space(depth)?;
        let inner = |parser: &mut Parser<'_>, opening: usize| {
            parser.at += opening;
            if depth < NESTING_MAX { Ok(depth + 1) } else { Err(Syntax::Deep) }
        };
        match self.text.as_bytes()[self.at..] {
            [] => Err(Syntax::Cut),
            [b'[', ..] => inner(self, 1).and_then(|depth| self.items(b']', depth)).map(Value::Array),
            [b'(', ..] => inner(self, 1).and_then(|depth| self.items(b')', depth)).map(Value::Array),
            [b'{', ..] => inner(self, 1).and_then(|depth| self.map(depth)),
            [b'#', b'{', ..] => {
                let mut elements = inner(self, 2).and_then(|depth| self.items(b'}', depth))?;
                elements.sort_by_cached_key(|element| (element.as_i64(), element.to_string()));
                Ok(Value::Array(elements))
            }
            [close @ (b']' | b')' | b'}'), ..] => Err(Syntax::NoValue(quoted(char::from(close)))),
            [b'"', ..] => self.string(),
            [b'#', b'"', ..] => inner(self, 1).and_then(|_| self.string()),
            // An object of Java, as Clojure printed it before version 1.7.
            [b'#', b'<', ..] => {
                let (object, _) = self.text[self.at..].split_once('>').ok_or(Syntax::Cut)?;
                self.at += object.len() + 1;
                Ok(object.into())
            }
            [b'#', next, ..] if next != b'#' && next != b'\'' => {
                self.token();
                inner(self, 0).and_then(|depth| self.value(depth))
            }
            [b'\\', ..] => {
                let start = self.at + 1;
                self.at = start + self.text[start..].chars().next().ok_or(Syntax::Cut)?.len_utf8();
                self.token();
                Ok(self.text[start..self.at].into())
            }
            _ => Ok(atom(self.token())),
        }
    }

    fn items(&mut self, close: u8, depth: usize) -> Result<Vec<Value>, Syntax> {
        let mut items = Vec::new();
        while !self.closes(close, depth)? {
            match self.natural() {
                Some(number) => items.push(number.into()),
                None => items.push(self.value(depth)?),
            }
        }
        Ok(items)
    }

    /// Reads a short number without a sign, if one comes next. Most of a history consists of these.
    #[inline]
    fn natural(&mut self) -> Option<u64> {
        let mut number = 0;
        for (len, byte) in self.text.as_bytes()[self.at..].iter().take(19).enumerate() {
            match byte {
                b'0'..=b'9' => number = number * 10 + u64::from(byte - b'0'),
                b' ' | b',' | b']' | b'}' if len > 0 => {
                    self.at += len;
                    return Some(number);
                }
                _ => break,
            }
        }
        None
    }

    fn map(&mut self, depth: usize) -> Result<Value, Syntax> {
        let mut map = Map::new();
        while !self.closes(b'}', depth)? {
            let start = self.at;
            // The text of a nested key would double its escapes at each level.
            let key = match self.value(depth)? {
                Value::Array(_) | Value::Object(_) => self.text[start..self.at].to_owned(),
                key => name(&key),
            };
            map.insert(key, self.value(depth)?);
        }
        Ok(Value::Object(map))
    }

    /// An unknown escape stays as it is, as in a regular expression.
    fn string(&mut self) -> Result<Value, Syntax> {
        let (mut string, mut rest) = (String::new(), &self.text[self.at + 1..]);
        loop {
            let (plain, special) = rest.split_at(rest.find(['"', '\\']).ok_or(Syntax::Cut)?);
            string.push_str(plain);
            let code =
                || special.get(2..6).and_then(|digits| u32::from_str_radix(digits, 16).ok()).and_then(char::from_u32);
            let (letter, len) = match special.as_bytes() {
                [b'"', ..] => {
                    self.at = self.text.len() - special.len() + 1;
                    return Ok(Value::String(string));
                }
                [_, plain @ (b'"' | b'\\'), ..] => (char::from(*plain), 2),
                [_, b'n', ..] => ('\n', 2),
                [_, b't', ..] => ('\t', 2),
                [_, b'r', ..] => ('\r', 2),
                [_, b'b', ..] => ('\x08', 2),
                [_, b'f', ..] => ('\x0c', 2),
                [_, b'u', ..] => code().map_or(('\\', 1), |letter| (letter, 6)),
                _ => ('\\', 1),
            };
            string.push(letter);
            rest = &special[len..];
        }
    }

    /// Passes the closing bracket, if it comes next.
    #[inline]
    fn closes(&mut self, close: u8, depth: usize) -> Result<bool, Syntax> {
        self.skip_space(depth)?;
        let is_end = self.peek() == Some(close);
        self.at += usize::from(is_end);
        Ok(is_end)
    }

    /// Skips blanks, commas, comments and discarded values.
    #[inline]
    fn skip_space(&mut self, depth: usize) -> Result<(), Syntax> {
        loop {
            match self.text.as_bytes()[self.at..] {
                [b' ' | b',' | b'\n' | b'\t' | b'\r', ..] => self.at += 1,
                [b';', ..] | [b'#', b'_', ..] => self.skip_comment(depth)?,
                _ => return Ok(()),
            }
        }
    }

    #[cold]
    fn skip_comment(&mut self, depth: usize) -> Result<(), Syntax> {
        if self.peek() == Some(b';') {
            self.at += self.text[self.at..].lines().next().unwrap_or_default().len();
            return Ok(());
        }
        self.at += "#_".len();
        if depth < NESTING_MAX { self.value(depth + 1).map(drop) } else { Err(Syntax::Deep) }
    }

    fn token(&mut self) -> &'a str {
        let rest = &self.text[self.at..];
        let ends = |byte: u8| {
            matches!(byte, b' ' | b',' | b'\n' | b'\t' | b'\r' | b';' | b'"' | b'(' | b')' | b'[' | b']' | b'{' | b'}')
        };
        let len = rest.bytes().position(ends).unwrap_or(rest.len());
        self.at += len;
        &rest[..len]
    }

    fn peek(&self) -> Option<u8> {
        self.text.as_bytes().get(self.at).copied()
    }
}

/// A symbol, a ratio and a number beyond 64 bits stay texts. So they equal only themselves.
fn atom(token: &str) -> Value {
    if let Some(keyword) = token.strip_prefix(':') {
        return keyword.into();
    }
    if let Ok(integer) = token.parse::<i64>() {
        return integer.into();
    }
    let words = [("nil", Value::Null), ("true", true.into()), ("false", false.into())];
    let word = words.into_iter().find(|(word, _)| token.eq_ignore_ascii_case(word)).map(|(_, value)| value);
    word.unwrap_or_else(|| {
        let number = token.strip_suffix(['N', 'M']).unwrap_or(token).parse::<serde_json::Number>().ok();
        number
            .filter(|number| !number.is_f64() || token.contains(['.', 'e', 'E']))
            .map_or_else(|| token.into(), Value::Number)
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn all_that_clojure_prints_is_a_value() {
        for (text, expected) in [
            ("[1 -2, 3N 18446744073709551615 1.5 2.5M]", json!([1, -2, 3, u64::MAX, 1.5, 2.5])),
            ("(nil NIL true false :a/b sym)", json!([null, null, true, false, "a/b", "sym"])),
            ("[99999999999999999999N 1/2 ##NaN #'a/b]", json!(["99999999999999999999N", "1/2", "##NaN", "#'a/b"])),
            ("#{10 9 :a}", json!(["a", 9, 10])),
            (r#"["a\"\\\n\f\u00e9 é" #"\d+" \] \newline]"#, json!(["a\"\\\n\x0cé é", "\\d+", "]", "newline"])),
            ("{0 1, :a {[1 2] nil}}", json!({"0": 1, "a": {"[1 2]": null}})),
            ("[1 ; two\n #_[2] #_ #_ 3 4 5 #_6]", json!([1, 5])),
            (
                r#"[#inst "2020" #object[a.B 0x1f "b"] #:a{:b 1} #<B b>]"#,
                json!(["2020", ["a.B", "0x1f", "b"], {"b": 1}, "#<B b"]),
            ),
        ] {
            assert_eq!(value(text), Ok((expected, text.len())), "{text}");
        }
    }

    #[test]
    fn each_way_to_nest_has_the_limit() {
        for opening in ["[", "(", "{", "#{", "#tag ", "#_", "{:a "] {
            assert_eq!(value(&opening.repeat(100_000)), Err(Syntax::Deep), "{opening}");
        }
    }

    #[test]
    fn keys_within_keys_do_not_grow() {
        let text = format!("{}\"a\" 1{}}}", "{".repeat(100), "} 1".repeat(99));
        assert!(value(&text).is_ok_and(|(value, _)| value.to_string().len() < 2 * text.len()));
    }
}
