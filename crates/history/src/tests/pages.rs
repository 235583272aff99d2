//! The content of pages.

use super::models::MODELS;
use super::{in_turns, judged};
use crate::page;
use crate::report::Conclusion;

fn body(text: &str, options: &str) -> String {
    match judged(text, &format!("{options} --view")).map(|(_, report)| report.conclusion) {
        Ok(Conclusion::Violated { html: Some(html), .. }) => html,
        other => panic!("{text}{other:?}"),
    }
}

/// Returns the numbers in an attribute of all elements of one kind.
fn numbers(html: &str, element: &str, attribute: &str) -> Vec<usize> {
    let value = |tag: &str| tag.split(&format!(" {attribute}=\"")).nth(1)?.split('"').next()?.parse().ok();
    html.split(&format!("<{element}")).skip(1).filter_map(value).collect()
}

#[test]
fn each_model_has_a_page_with_its_violation() {
    for (_, options, operations, [_, wrong]) in MODELS {
        assert!(body(&in_turns(operations).replace('?', wrong), options).contains("class=\"alarm\""));
    }
}

#[test]
fn each_operation_has_a_bar_and_takes_effect_within_it() {
    let history = "1 :invoke :write 1\n2 :invoke :write 2\n3 :invoke :write 3\n1 :ok :write 1\n2 :ok :write 2\n3 :fail :write 3\n\
                   1 :invoke :read nil\n1 :ok :read 1\n2 :invoke :read nil\n2 :ok :read 2";
    let html = body(history, "");
    let classes: Vec<&str> = html.split("<g class=\"").skip(1).filter_map(|rest| rest.split('"').next()).collect();
    assert_eq!(classes, ["returned", "returned", "evidence", "rejected", "evidence", "breaks"]);
    let (lefts, widths) = (numbers(&html, "rect", "x"), numbers(&html, "rect", "width"));
    // The read shows that the write of 2 came first.
    let points = numbers(&html, "circle", "cx");
    assert_eq!(points.len(), 4);
    for (point, bar) in points.into_iter().zip([0, 2, 1, 4]) {
        assert!((lefts[bar]..lefts[bar] + widths[bar]).contains(&point), "{html}");
    }
}

#[test]
fn a_long_history_shows_its_end() {
    let html = body(&(in_turns(&["write 1"]).repeat(1_500) + &in_turns(&["read nil -> 2"])), "");
    assert!(numbers(&html, "rect", "x").len() == 1_000 && html.contains("leaves out 502 earlier operations"));
}

#[test]
fn a_cycle_has_a_card_and_an_arrow_for_each_transaction() {
    let html = body(&in_turns(&["txn [[:append :x 1]]", "txn [[:r :x nil]]"]), "");
    assert_eq!([html.matches("class=\"card\"").count(), html.matches("class=\"edge\"").count()], [2, 2]);
}

#[test]
fn the_text_of_a_user_stays_text() {
    let histories = [
        &["write [? ?]", "read [? nil] -> [? 1]"][..],
        &["txn [[:append ? ?]]", "txn [[:r ? nil]]"],
        &["transfer nil", "read nil -> {? -1}"],
    ];
    for operations in histories {
        let text = in_turns(operations).replace("0\t", "<i>\t").replace('?', "\"</title><i>&lt;\"");
        let html = page::whole("<i>", &body(&text, ""));
        assert!(!html.contains("<i>") && html.contains("&lt;/title&gt;&lt;i&gt;&amp;lt;"), "{html}");
    }
}
