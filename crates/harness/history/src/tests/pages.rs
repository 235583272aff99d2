//! The content of pages.

use super::models::MODELS;
use super::{in_turns, judged};
use crate::page;
use crate::report::Conclusion;

const BAR: &str = "<div id=\"op";

fn body(text: &str, options: &str) -> String {
    match judged(text, &format!("{options} --view")).map(|(_, report)| report.conclusion) {
        Ok(Conclusion::Violated { html: Some(html), .. }) => html,
        other => panic!("{text}{other:?}"),
    }
}

/// Returns the number behind `before` in each element that begins with `start`.
fn numbers(html: &str, start: &str, before: &str) -> Vec<usize> {
    let value = |tag: &str| tag.split(before).nth(1)?.split(|it: char| !it.is_ascii_digit()).next()?.parse().ok();
    html.split(start).skip(1).filter_map(value).collect()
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
    let classes = Vec::from_iter(html.split(BAR).skip(1).filter_map(|rest| rest.split('"').nth(2)));
    let (plain, evidence) = ("returned", "returned evidence");
    assert_eq!(classes, [plain, plain, evidence, "rejected", evidence, "returned breaks"]);
    let (lefts, widths) = (numbers(&html, BAR, "left:"), numbers(&html, BAR, "width:"));
    // The read shows that the write of 2 came first.
    let points = numbers(&html, "<circle", "cx=\"");
    assert_eq!(points.len(), 4);
    for (point, bar) in points.into_iter().zip([0, 2, 1, 4]) {
        assert!((lefts[bar]..lefts[bar] + widths[bar]).contains(&point), "{html}");
    }
}

#[test]
fn a_long_history_shows_its_end() {
    let html = body(&(in_turns(&["write 1"]).repeat(1_500) + &in_turns(&["read nil -> 2"])), "");
    assert!(html.matches(BAR).count() == 1_000 && html.contains("leaves out 502 earlier operations"));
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
