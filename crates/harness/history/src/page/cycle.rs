//! The transactions of an anomaly. A cycle runs down the page, and its last edge leads back to the top.

use oracle::isolation::{Anomaly, Dependency, Edge};

use super::html::Text;

/// A transaction.
pub(crate) struct Card {
    pub(crate) name: String,
    /// Its lines and its client.
    pub(crate) origin: String,
    pub(crate) accesses: Vec<String>,
}

/// Returns the body of the page. `cards` has the transactions of the anomaly.
pub(crate) fn anomaly(anomaly: &Anomaly, cards: &[Card]) -> String {
    let (in_cycle, others) = cards.split_at(anomaly.cycle.len());
    let mut html = format!("<p class=\"alarm\"><b>{}</b>: {}</p>\n", Text(&anomaly.name()), Text(&anomaly.summary));
    if !in_cycle.is_empty() {
        let steps: String = in_cycle.iter().zip(&anomaly.cycle).map(|(from, to)| card(from) + &edge(to)).collect();
        html += "<p class=\"soft\">Each transaction must come before the one at the end of its arrow, so no order exists.</p>\n";
        html += &format!("<div class=\"cycle\">\n{steps}</div>\n");
        html += if others.is_empty() { "" } else { "<h2>Other transactions that show the order</h2>\n" };
    }
    html + &others.iter().map(card).collect::<String>()
}

fn card(Card { name, origin, accesses }: &Card) -> String {
    let accesses: String = accesses.iter().map(|access| format!("<li>{}", Text(access))).collect();
    format!(
        "<div class=\"card\"><b>{}</b> <span class=\"soft\">{}</span><ol>{accesses}</ol></div>\n",
        Text(name),
        Text(origin)
    )
}

fn edge(Edge { dependency, sentence, .. }: &Edge) -> String {
    let name = match dependency {
        Dependency::WriteWrite => "write dependency",
        Dependency::WriteRead => "read dependency",
        Dependency::ReadWrite => "anti-dependency",
        _ => "real time",
    };
    format!("<div class=\"edge\"><b>{dependency}</b> <span class=\"soft\">{name}</span><br>{}</div>\n", Text(sentence))
}
