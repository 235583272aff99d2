//! The page of `view`, in a browser.

use std::fs;

use tests::program::Desk;

use crate::xtask;

/// Uses the page like a reader, and writes a report into it.
const READER: &str = include_str!("reader.js");

#[test]
fn page_shows_the_failure_and_reacts_to_its_reader() {
    let desk = Desk::new("viewer");
    xtask(&desk, &["fuzz", "canary", "--base=1", "--seeds=200"]);
    let written = xtask(&desk, &["view", &desk.cases()[0], "--no-open", "--out=page.html"]);
    assert_eq!(written.exit, Some(0), "{written:?}");
    let page = desk.read("page.html").replace("</body>", &format!("<script>{READER}</script></body>"));
    let path = fs::canonicalize(desk.path.join(desk.write("read.html", &page))).expect("the file was just written");
    let address = format!("file://{}", path.display());
    // Chromium refuses to run as root with its sandbox.
    let shown = desk.run("chromium", &["--headless", "--no-sandbox", "--disable-gpu", "--dump-dom", &address]);
    let report = shown.stdout.split("<pre id=\"report\">").nth(1).and_then(|rest| rest.split("</pre>").next());
    let expected = "\
heading: n3 and n1 both lead term 2: n3 voted for n3 at 0.301s and for n1 at 0.405s
story: 36 rows
evidence: 4 rows
opens at: crash
term of n1 at the end: leads 2: voted for n1
term of n1 after a move of the slider: follows 0: has not voted
next row: n2 boots
found: 2 found, elected
address: #event=191
problems: none";
    assert_eq!(report, Some(expected), "{}", shown.stderr);
}
