//! A load that a browser has recorded. Its replay is a suite with one test for each request.
//!
//! A recording has the ids and the tokens of its own session. So each such value is traced to the earlier response that has brought it,
//! and the replay takes its new value from the same place.
//!
//! | module | holds |
//! |---|---|
//! | here | the requests, with their changing values |
//! | `har` | the file, and which of its requests and headers count |
//! | `fields` | the values in a URL, a form, a JSON body or a header |
//! | `origin` | the earlier response that has such a value |
//! | `place` | where a response has it |
//! | `unsaved` | a value whose response the browser has not saved |
//! | `replay` | the program |

mod fields;
mod har;
mod origin;
mod place;
mod replay;
#[cfg(test)]
mod tests;
mod unsaved;

use base64::prelude::{BASE64_STANDARD, Engine};
use serde::{Deserialize, Serialize};

use self::fields::Field;
use self::har::Exchange;
pub use self::har::HarError;
use self::origin::Origins;
use self::place::Place;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Recording {
    steps: Vec<Step>,
    variables: Vec<Variable>,
    /// The name and the value of each field that no saved response has brought. Some are passwords.
    recorded: Vec<(String, String)>,
}

/// One request.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Step {
    /// The method and the path, without ids and tokens.
    route: String,
    method: String,
    port: u16,
    target: Template,
    headers: Vec<(String, Template)>,
    body: Template,
    status: u16,
}

type Template = Vec<Piece>;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Piece {
    Text(String),
    /// The position of a variable, and whether it needs percent-encoding.
    Variable(usize, bool),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Variable {
    /// That of its first field.
    name: String,
    recorded: String,
    source: Source,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Source {
    /// The response to the step at this position.
    Response(usize, Place),
    /// The latest hidden field or cookie with the name of a CSRF token. Browsers leave out cookies, and the pages that they have left.
    Guard,
    /// A link in a page that the browser has not saved.
    Link,
}

impl Recording {
    /// Reads a HAR file.
    pub fn of_har(text: &str) -> Result<Recording, HarError> {
        let exchanges = har::read(text)?;
        let mut origins = Origins::new(&exchanges);
        let steps = exchanges.iter().enumerate().map(|(position, it)| Step::new(it, position, &mut origins)).collect();
        Ok(Recording { steps, variables: origins.variables, recorded: origins.recorded.into_iter().collect() })
    }

    /// Returns the recorded values that a replay may send, each with the name of its field. That of a token is `token`.
    pub fn fields(&self) -> impl Iterator<Item = (&str, &str)> {
        self.recorded.iter().map(|(name, value)| (&**name, &**value))
    }

    /// Returns the [fields](Self::fields), and what else may hold a credential: the login of Basic authentication, each header of several
    /// words, and each body without fields.
    pub fn values(&self) -> Vec<(String, String)> {
        let mut all = self.recorded.clone();
        for Step { headers, body, .. } in &self.steps {
            for (name, value) in headers.iter().filter_map(|(name, value)| Some((name, constant(value)?))) {
                let login = value.split_once(' ').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("basic"));
                let login = login.and_then(|(_, login)| String::from_utf8(BASE64_STANDARD.decode(login).ok()?).ok());
                if let Some((user, password)) = login.as_ref().and_then(|login| login.split_once(':')) {
                    all.extend([("user", user), ("password", password)].map(|(name, it)| (name.into(), it.into())));
                } else if value.contains(' ') && !fields::of_header(name, value).is_empty() {
                    all.push((name.clone(), value.to_owned()));
                }
            }
            let kind = headers.iter().find(|(name, _)| name == "content-type").and_then(|(_, kind)| constant(kind));
            let body = constant(body).filter(|body| fields::of_body(kind.unwrap_or_default(), body).is_empty());
            all.extend(body.filter(|body| !body.is_empty()).map(|body| ("body".to_owned(), body.to_owned())));
        }
        all
    }
}

impl Step {
    fn new(exchange: &Exchange, position: usize, origins: &mut Origins<'_>) -> Step {
        let Exchange { method, port, target, headers, body, status, .. } = exchange;
        let mut template = |text: &str, fields: Vec<Field>| {
            let (mut pieces, mut end) = (Vec::new(), 0);
            let mut replace = |field: &Field| {
                let variable = origins.variable_for(field, position, text == target)?;
                pieces.push(Piece::Text(text[end..field.range.start].to_owned()));
                pieces.push(Piece::Variable(variable, field.is_encoded));
                end = field.range.end;
                Some(())
            };
            for field in fields {
                if replace(&field).is_none() {
                    fields::within(text, &field).iter().for_each(|part| _ = replace(part));
                }
            }
            pieces.push(Piece::Text(text[end..].to_owned()));
            pieces
        };
        let (path, kind) = (fields::route(target), exchange.header("content-type").unwrap_or_default());
        Step {
            route: format!("{method} {path}"),
            method: method.clone(),
            port: *port,
            target: template(target, fields::of_url(target)),
            headers: headers
                .iter()
                .map(|(name, it)| (name.clone(), template(it, fields::of_header(name, it))))
                .collect(),
            body: template(body, fields::of_body(kind, body)),
            status: *status,
        }
    }
}

fn constant(template: &Template) -> Option<&str> {
    if let [Piece::Text(text)] = &template[..] { Some(text) } else { None }
}
