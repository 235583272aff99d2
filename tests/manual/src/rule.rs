//! Each Rust block and each command is checked, or says why not.

use crate::page::{Block, Page};
use crate::{followed, projects};

/// Each of these has a test that calls `assert_commands_parse`.
const PROGRAMS: [&[&str]; 3] = [&["squall"], &["cargo", "squall"], &["cargo", "xtask"]];

/// The stage `wheel` runs the commands of this page by a script of its own.
const IN_WHEEL: &str = "docs/tutorials/servers.md";

/// Why no test checks a block.
#[derive(PartialEq, Debug)]
enum Gap {
    NotCompiled,
    NotRun,
}

#[test]
fn each_rust_block_and_each_command_is_checked_or_says_why_not() {
    let (pages, followed) = (Page::all(), followed::all());
    let files = projects(&pages).into_values().flat_map(|project| project.into_values());
    let compiled = String::from_iter(files) + include_str!("../rust/excerpts.rs");
    let mut report = String::new();
    for page in &pages {
        for (line, gap) in gaps(page, followed.contains(&page.path) || page.path == IN_WHEEL, &compiled) {
            let remedy = match gap {
                Gap::NotCompiled => "copy this block into tests/manual/rust/excerpts.rs",
                Gap::NotRun => "no test runs this command; write `<!-- not run: REASON -->` above its block",
            };
            report += &format!("{}:{line}: {remedy}\n", page.path);
        }
    }
    assert!(report.is_empty(), "{report}");
}

#[test]
fn broken_page_is_refused_at_each_unchecked_block() {
    let page = "\
```rust
.nodes(1..=3)
```
```rust,ignore
.knots(1..=3)
```
<!-- not run: it is slow -->
```rust
.knots(1..=3)
```
```console
$ SIM_DIR=cases cargo squall fuzz
```
- In a list:
  ```console
  $ squall fuzz a.toml && git add sim-seeds
  ```
<!-- not run: -->
```sh
cargo test
```
<!-- not run: it needs a repository -->
```console
$ git add sim-seeds
```";
    let gaps = |is_followed| gaps(&Page::parse("page.md", page), is_followed, "scenario()\n    .nodes(1 ..= 3);");
    assert_eq!(gaps(false), [(4, Gap::NotCompiled), (8, Gap::NotCompiled), (15, Gap::NotRun), (19, Gap::NotRun)]);
    assert_eq!(gaps(true), [(4, Gap::NotCompiled), (8, Gap::NotCompiled)]);
}

/// Returns the blocks that no test checks, by their lines.
fn gaps(page: &Page, is_followed: bool, compiled: &str) -> Vec<(usize, Gap)> {
    let without_space = |code: &str| String::from_iter(code.split_whitespace());
    let gap = |block: &Block| {
        if block.language == "rust" {
            let is_file = block.file.is_some() && !block.is_excused;
            let is_compiled = is_file || without_space(compiled).contains(&without_space(&block.text));
            return (!is_compiled).then_some(Gap::NotCompiled);
        }
        let is_parsed = block.commands().iter().all(|it| PROGRAMS.iter().any(|name| it.arguments_of(name).is_some()));
        (!is_parsed && !is_followed && !block.is_excused).then_some(Gap::NotRun)
    };
    page.blocks.iter().filter_map(|block| Some((block.line, gap(block)?))).collect()
}
