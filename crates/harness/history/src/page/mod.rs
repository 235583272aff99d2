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
         <meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n\
         <title>{heading}</title>\n<style>\n{style}</style>\n<h1>{heading}</h1>\n{body}\n</html>\n"
    )
}

/// Returns the body for reads of a bank. Each has a heading, its accounts with their balances, and its total. The last one has the fault.
pub(crate) fn balances(fault: &str, reads: &[(String, Vec<[String; 2]>, i128)]) -> String {
    let table = |(heading, accounts, total): &(String, Vec<[String; 2]>, i128)| {
        let row = |[name, balance]: &[String; 2]| {
            let class = if balance.parse::<u64>().is_ok() { "" } else { "alarm" };
            format!("<tr class=\"{class}\"><td>{}<td>{balance}\n", Text(name))
        };
        let (heading, rows) = (Text(heading), accounts.iter().map(row).collect::<String>());
        format!(
            "<table>\n<caption>{heading}</caption>\n<tr><th>account<th>balance\n{rows}<tr><th>total<th>{total}\n</table>\n"
        )
    };
    format!("<p class=\"alarm\">{}</p>\n{}", Text(fault), reads.iter().map(table).collect::<String>())
}
