//! The coverage of executables without a rebuild.

use crate::folder::Folder;

const FUZZ: &str = "squall fuzz s.toml --seeds 2 --night 7";

fn compiled(flags: &[&str]) -> Folder {
    let folder = Folder::with("duration = '1s'\nfaults.only = []\nnodes.db.command = ['./partial']");
    folder.compile("partial", flags);
    folder
}

#[test]
fn lcov_has_the_lines_that_ran_and_the_digest_stays() {
    let folder = compiled(&["-g"]);
    let ended = folder.run(&format!("{FUZZ} --coverage lcov.info --json with.json"));
    ended.shows(0, "partial: entered 2 of 3 own functions\n").shows(0, "partial.c: take_snapshot\n");
    let lcov = folder.run("cat lcov.info");
    lcov.shows(0, "FNDA:1,serve\nFNDA:0,take_snapshot\n");
    for (number, line) in (1..).zip(include_str!("guests/partial.c").lines()) {
        if let Some((_, comment)) = line.split_once(" // ") {
            lcov.shows(0, &format!("\nDA:{number},{}\n", u8::from(comment == "runs")));
        }
    }
    folder.run(&format!("{FUZZ} --json without.json")).shows(0, "");
    let digest = |file: &str| folder.run(&format!("grep '\"digest\"' {file}")).shows(0, "digest").text.clone();
    assert_eq!(digest("with.json"), digest("without.json"));
}

#[test]
fn without_line_tables_the_report_says_so_and_names_what_it_can() {
    for (flags, expected) in [(&[][..], "(global): take_snapshot\n"), (&["-s"], "partial: no function names")] {
        let ended = compiled(flags).run(&format!("{FUZZ} --coverage lcov.info"));
        ended.shows(0, "no executable has line tables, so lcov.info is empty").shows(0, expected);
    }
}

#[test]
fn a_bundle_has_the_coverage_of_one_process() {
    let folder = compiled(&["-g"]);
    folder.run(&format!("{FUZZ} --coverage one.info")).shows(0, "");
    folder.run("squall campaign scripts s.toml --seeds 2 --shards 2 --coverage --dir bundle").shows(0, "");
    folder.run("bundle/shard 7 1 && bundle/shard 7 2").shows(0, "");
    folder.run("bundle/merge 7").shows(0, "partial.c: take_snapshot\n");
    folder.run("cmp one.info bundle/nights/7/report.info").shows(0, "");
}

#[test]
fn a_function_is_entered_if_any_shard_has_entered_it() {
    let folder = compiled(&["-g"]);
    folder.run(&format!("{FUZZ} --shard 2/2 --json 2.json --coverage 2.info")).shows(0, "entered 2 of 3");
    folder.run(&format!("{FUZZ} --shard 1/2 --json 1.json --coverage 1.info")).shows(0, "");
    folder.run(r#"sed -i 's/"entered": false/"entered": true/' 1.json"#).shows(0, "");
    folder.run("squall merge s.toml 1.json 2.json --coverage all.info").shows(0, "entered 3 of 3");
    folder.run("cat all.info").shows(0, "FNDA:1,take_snapshot");
}

#[test]
fn a_bad_path_or_a_shard_without_coverage_gets_one_line() {
    let folder = compiled(&[]);
    folder.run(&format!("{FUZZ} --shard 1/1 --json 1.json")).shows(0, "");
    for (command, expected) in [
        ("squall fuzz s.toml --coverage no/lcov.info", "--coverage no/lcov.info: expected a file in an existing"),
        ("squall merge s.toml 1.json --coverage lcov.info", "1.json: expected the report of a shard with --coverage"),
    ] {
        assert_eq!(folder.run(command).shows(64, expected).text.lines().count(), 1);
    }
}
