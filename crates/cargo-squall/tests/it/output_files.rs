//! No output replaces an input, another output, or the page of another finding.

use crate::folder::Folder;

const FUZZ: &str = "squall fuzz s.toml --base 1 --seeds 1 --jobs 1";

/// The scenario copies a script and a folder. `case.json` is one of its cases.
fn project() -> Folder {
    let folder = Folder::with("duration = '1s'\nfaults.only = []\ncopy = ['app']\nnodes.db.command = ['sh', 'db.sh']");
    folder.write("db.sh", "echo begun; exec sleep 9999");
    folder
        .run("mkdir app && echo '{}' > app/package.json && squall replay s.toml --seed 1 --save case.json")
        .shows(0, "");
    folder
}

#[test]
fn input_is_refused_under_each_of_its_names() {
    let folder = project();
    folder.run(
        "ln -s s.toml soft && ln s.toml hard && ln -s app folder && mkdir -p sim-seeds/t && cp case.json sim-seeds/t",
    );
    let inputs = || folder.run("cksum s.toml db.sh app/* case.json sim-seeds/t/*").text;
    let before = inputs();
    for line in [
        format!("{FUZZ} --json s.toml"),
        format!("{FUZZ} --junit soft"),
        format!("{FUZZ} --markdown hard"),
        format!("{FUZZ} --coverage db.sh"),
        format!("{FUZZ} --json folder/package.json"),
        format!("{FUZZ} --json sim-seeds/t/case.json"),
        "squall view s.toml case.json --no-open --out ./case.json".into(),
        "squall replay s.toml case.json --save new/../s.toml".into(),
        "squall shrink s.toml case.json --save db.sh".into(),
        "squall test --seeds 1 --junit db.sh -- echo done".into(),
    ] {
        folder.run(&line).shows(64, "this would replace an input");
    }
    assert_eq!(inputs(), before);
}

#[test]
fn shard_and_other_output_are_refused() {
    let folder = project();
    folder.run(&format!("{FUZZ} --shard 1/1 --json 1.json")).shows(0, "");
    folder.run("squall merge s.toml 1.json --json ./1.json").shows(64, "this would replace a shard");
    folder.run(&format!("ln -s new link; {FUZZ} --json new --junit link")).shows(64, "--json writes this file too");
    folder.run(&format!("{FUZZ} --json index.html --html .")).shows(64, "--json writes this file too");
}

#[test]
fn default_page_of_a_history_replaces_only_an_earlier_page() {
    let folder = Folder::with("");
    folder.write("history", "0 :invoke :read nil\n0 :ok :read 2\n");
    let view = || folder.run("squall history history --view --no-open");
    folder.write("history.html", "mine");
    view().shows(64, "Squall has not written");
    folder.run("cat history.html && rm history.html").shows(0, "mine");
    view().shows(1, "view: history.html");
    view().shows(1, "view: history.html");
}

#[test]
fn folder_of_an_option_keeps_the_files_of_the_user() {
    let folder = project();
    folder.run("echo mine | tee index.html db1.log");
    folder.run(&format!("{FUZZ} --html .")).shows(64, "Squall has not written");
    folder.run("squall replay s.toml case.json --logs .").shows(64, "Squall has not written \"db1.log\"");
    folder.run("cat index.html db1.log").shows(0, "mine\nmine\n");
}

#[test]
fn earlier_output_is_replaced_even_among_the_inputs() {
    let folder = project();
    let reports = "--json app/a --junit app/b --markdown app/c --html app";
    folder.run(&format!("{FUZZ} {reports} && {FUZZ} {reports} --previous app/a")).shows(0, "PASS");
    for line in ["replay s.toml case.json --save case.json --logs app", "view s.toml case.json --no-open --out app/d"] {
        folder.run(&format!("squall {line} && squall {line}")).shows(0, "");
    }
    folder.run(&format!("echo old > other; {FUZZ} --json other && cat other")).shows(0, "\"scenarios\"");
}

#[test]
fn reports_can_share_a_stream() {
    let folder = project();
    let ended = folder.run(&format!("{FUZZ} --json /dev/fd/1 --junit /dev/fd/1 > out; cat out"));
    ended.shows(0, "\"scenarios\"").shows(0, "</testsuite>").shows(0, "PASS");
}

#[test]
fn two_cases_of_one_seed_have_two_pages() {
    let folder = project();
    folder.run("for with in 100 100 200; do squall view s.toml --seed 1 --no-open --with \"at ${with}ms pause n1 for 1ms\"; done");
    folder.run("ls target/sim/pages | wc -l").shows(0, "2");
}
