//! A program's text stays text in each report, and no size makes a report unusable.

use campaign::cli::results::Results;
use pulldown_cmark::{Event, Options, Parser, Tag};
use serde_json::{Value, json};
use tests::MARKUP;

use crate::program::{Block, Desk};

/// [`MARKUP`] as a reader sees it.
const SHOWN: &str = "expected Vec<u8> & *a* | `b` \\u{0}\\u{1b}[31m\\r\\u{ffff} ]]> </failure> {{CONTENT}}\n\n```\n# c\n<script>\n\t\"d\"";

const NAME: &str = "it's <b>a|b</b> `c` *d* #1 {{CONTENT}}";

#[test]
fn panic_with_markup_and_megabytes_gives_valid_reports() {
    let desk = Desk::new("reports/noise");
    let ended =
        desk.paste("BUGS=noise dice fuzz --seeds 1 --base 1 --no-shrink --junit a.xml --markdown a.md --html html");
    assert_eq!(ended.exit, Some(1));

    let body = bodies(&desk.read("a.xml"), "failure").remove(0);
    assert!(body.contains(SHOWN) && body.contains("the cause") && body.contains("\nreplay: dice replay "));
    let text = rendered(&desk.read("a.md"));
    assert!(text.contains(SHOWN) && text.contains("the cause") && text.contains("$ dice replay "), "{text}");
    let page = desk.read("html/dice.html");
    assert!(page.contains("Vec&lt;u8&gt;") && page.contains("the cause") && page.len() < 1 << 20);
    assert!(!page.contains("<script>") && !page.contains('\0'), "{page}");
}

#[test]
fn name_of_a_scenario_stays_text_in_reports_and_commands() {
    let desk = Desk::new("reports/name");
    desk.write("name", NAME);
    let run = |line: &str| desk.paste(&format!("export BUGS=boot DICE=\"$(cat name)\"; {line}"));
    let found = run("dice fuzz --seeds 1 --base 1 --junit a.xml --markdown a.md --html html");
    let unstored = run("dice fuzz --seeds 1 --base 1 --shard 1/1 --out name/below");
    for ended in [&found, &unstored] {
        let replayed = run(&Block::at_the_end_of(&ended.stderr).replay);
        assert!(replayed.exit == Some(1) && replayed.stderr.contains("the die showed boot"), "{replayed:?}");
    }
    let replay = Block::at_the_end_of(&found.stderr).replay;
    assert!(bodies(&desk.read("a.xml"), "failure")[0].ends_with(&replay));
    let text = rendered(&desk.read("a.md"));
    assert!(text.contains(&format!("{NAME}11 failed, 1 new")) && text.contains(&replay), "{text}");
    let index = desk.read("html/index.html");
    assert!(index.contains("href=\"it%27s%20%3Cb%3Ea%7Cb%3C%2Bb%3E%20%60c%60%20%2Ad%2A%20%231%20"), "{index}");
    assert!(index.contains("&lt;b&gt;a|b&lt;/b&gt; `c` *d* #1 {{CONTENT}}: 1 failed"), "{index}");
}

#[test]
fn problem_stays_in_its_cell_and_is_the_body_of_its_error() {
    let message = format!("{MARKUP} _e_ [f](g) &amp; \\| ~~h~~ www.i.org/_j https://k.org/*l");
    let (xml, markdown) = reports("problem", Vec::new(), vec![json!({"scenario": "a", "exit": 6, "message": message})]);
    let shown = message.replace(MARKUP, SHOWN);
    assert_eq!(bodies(&xml, "error"), [shown.as_str()]);
    let cell = shown.replace('\n', "\\n").replace('\t', "\\t");
    assert_eq!(rendered(&markdown), format!("simulationseedsresulta1{cell}"));
}

#[test]
fn thousand_long_failures_fit_the_limits_of_the_servers() {
    let failure = |index: usize| {
        let (message, replay) = ("\n\"".repeat(3_000), format!("replay {index}"));
        json!({"signature": "a::b", "seed": "0x1", "known": false, "message": message, "replay": replay})
    };
    let (xml, markdown) = reports("many", (0..1_000).map(failure).collect(), Vec::new());
    assert_eq!(bodies(&xml, "failure").len(), 1_000);
    let text = rendered(&markdown);
    assert!(text.contains("$ replay 0\n") && text.contains(" more entries do not fit here."));
}

/// Returns the JUnit XML and the Markdown for a scenario `a` with these results.
fn reports(name: &str, failures: Vec<Value>, problems: Vec<Value>) -> (String, String) {
    let scenarios = [json!({"name": "a", "seeds": 1, "wall_ns": 1, "failures": failures})];
    let results =
        json!({"exit": 1, "exit_otherwise": 0, "problems": problems, "scenarios": scenarios, "stored_cases": []});
    let results: Results = serde_json::from_value(results).expect("a report");
    let desk = Desk::new(&format!("reports/{name}"));
    let [xml, markdown] = ["a.xml", "a.md"].map(|file| desk.path.join(file));
    results.write(None, Some(&xml), Some(&markdown)).expect("the files can be written");
    (desk.read("a.xml"), desk.read("a.md"))
}

/// Returns the texts of all elements with this name, from a file within the limits of GitLab and libxml2.
fn bodies(xml: &str, name: &str) -> Vec<String> {
    assert!(xml.len() < 30_000_000, "{} bytes", xml.len());
    let document = roxmltree::Document::parse(xml).expect("the report is XML");
    for node in document.descendants() {
        assert!(node.attributes().map(|it| it.value()).chain(node.text()).all(|text| text.len() < 10_000_000));
    }
    let elements = document.descendants().filter(|node| node.has_tag_name(name));
    elements.map(|node| node.text().expect("GitLab shows only the body").to_owned()).collect()
}

/// Returns the text of a page that GitHub accepts, and that has only the markup of a report.
fn rendered(markdown: &str) -> String {
    assert!(markdown.len() < 1 << 20, "{} bytes", markdown.len());
    let mut text = String::new();
    for event in
        Parser::new_ext(markdown, Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH | Options::ENABLE_MATH)
    {
        match event {
            Event::Text(part) | Event::Code(part) => text += &part,
            Event::Start(Tag::Table(_) | Tag::TableHead | Tag::TableRow | Tag::TableCell)
            | Event::Start(Tag::Paragraph | Tag::Strong | Tag::CodeBlock(_) | Tag::List(None) | Tag::Item)
            | Event::End(_) => {}
            other => panic!("text has become markup: {other:?}"),
        }
    }
    text
}
