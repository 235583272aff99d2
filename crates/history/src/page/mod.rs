//! The page of `--view`. It needs no other file and no network, and has no text of the user in a script.
//!
//! | module | content |
//! |---|---|
//! | `timeline` | a bar for each operation, and the longest order that works |
//! | `cycle` | the transactions of an anomaly |
//! | `html` | text within HTML |

mod cycle;
mod html;
mod timeline;

pub(crate) use self::cycle::{Card, anomaly};
use self::html::Text;
pub(crate) use self::timeline::{Bar, Role, timeline};

/// Returns the page with this body.
pub(crate) fn whole(heading: &str, body: &str) -> String {
    let (heading, style) = (Text(heading), include_str!("style.css"));
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <title>{heading}</title>\n<style>\n{style}</style>\n<h1>{heading}</h1>\n{body}\n</html>\n"
    )
}

/// Returns the body for reads of a bank, each with its heading. The last one has the fault.
pub(crate) fn balances(fault: &str, reads: &[(String, &[(String, i64)])]) -> String {
    let table = |(heading, accounts): &(String, &[(String, i64)])| {
        let row = |(name, balance): &(String, i64)| {
            format!("<tr class=\"{}\"><td>{}<td>{balance}\n", if *balance < 0 { "alarm" } else { "" }, Text(name))
        };
        let total: i128 = accounts.iter().map(|(_, balance)| i128::from(*balance)).sum();
        let rows: String = accounts.iter().map(row).collect();
        format!(
            "<table>\n<caption>{}</caption>\n<tr><th>account<th>balance\n{rows}<tr><th>total<th>{total}\n</table>\n",
            Text(heading)
        )
    };
    format!("<p class=\"alarm\">{}</p>\n{}", Text(fault), reads.iter().map(table).collect::<String>())
}
