//! What a run takes from the real machine.

use crate::folder::Folder;

const CALM: &str = "duration = '1s'\nfaults.only = []\n";
const SAVE: &str = "squall replay s.toml --scenario s --seed 1 --save case.json";

/// Its node runs a script in the real folder `data`.
fn with_script(script: &str) -> Folder {
    let folder = Folder::with("");
    folder.write(
        "s.toml",
        format!("{CALM}[nodes.a]\ncommand = ['sh', 'a.sh']\nenv.DATA = {:?}\n", folder.0.join("data")),
    );
    folder.write("a.sh", format!("cd \"$DATA\"; {script}; exec sleep 99"));
    folder.run("mkdir data").shows(0, "");
    folder
}

#[track_caller]
fn is_quiet(folder: &Folder, line: &str) {
    let ended = folder.run(line);
    assert!(!ended.shows(0, "").text.contains("real files"), "{}", ended.text);
}

#[test]
fn replay_names_the_inputs_that_have_changed_and_no_other_file() {
    let folder = with_script("cat edited touched gone new; echo listed/* ../* /tmp/* > /dev/null; id");
    folder.run("cd data; mkdir listed; echo 1 | tee edited touched gone listed/a; touch -d @5 edited").shows(0, "");
    is_quiet(&folder, SAVE);
    is_quiet(&folder, "mkdir sim-seeds; echo 2 | tee data/unread data/listed/a; squall replay s.toml case.json");
    folder.run("touch -d @5 data/touched; squall replay s.toml case.json").shows(0, "has another modification time");
    folder.run("cd data; echo 2 | tee edited new listed/b; touch -d @5 edited; rm gone").shows(0, "");
    let ended = folder.run("squall replay s.toml case.json --save case.json");
    for name in ["edited", "listed/"] {
        ended.shows(0, &format!("data/{name}\" has changed"));
    }
    assert!(!ended.shows(0, "gone\" is gone").shows(0, "new\" is new").text.contains("touched"), "{ended:?}");
    is_quiet(&folder, "squall replay s.toml case.json");
}

#[test]
fn replay_names_a_program_that_has_moved() {
    let folder = Folder::with(format!("{CALM}nodes.a.command = ['nap', '99']"));
    folder.run("mkdir one other; cp -p /bin/sleep one/nap; cp -p one/nap other").shows(0, "");
    is_quiet(&folder, &format!("PATH=$PWD/one:$PATH; {SAVE} && squall replay s.toml case.json"));
    folder.run("PATH=$PWD/other:$PATH; squall replay s.toml case.json").shows(0, ": \"path of nap\" has changed\n");
}

#[test]
fn stored_failure_that_passes_with_other_inputs_says_so() {
    let folder = with_script("[ -e cache ] || kill -ABRT $$");
    folder.run("squall fuzz s.toml --base 1 --seeds 1 --jobs 1").shows(1, "SIGABRT");
    folder.write("data/cache", "");
    for command in ["corpus check s.toml", "replay s.toml sim-seeds/s/*.json", "fuzz s.toml --seeds 1"] {
        folder.run(&format!("squall {command}")).shows(0, "the stored failure passes with other real files");
    }
}

#[test]
fn case_with_many_inputs_records_their_folder() {
    let folder = with_script("for name in *; do [ -s $name ]; done");
    is_quiet(
        &folder,
        &format!("(cd data; touch $(seq 600)); {SAVE} && [ $(sed -n '/\"inputs\"/,$p' case.json | wc -l) -lt 100 ]"),
    );
    folder.run("echo 1 > data/7; squall replay s.toml case.json").shows(0, "data/*\" has changed");
}

#[test]
fn only_a_write_among_real_data_gets_a_warning_and_only_one() {
    let folder = with_script("mkdir own; for to in /tmp /run / own __pycache__ db; do echo >> $to/squall-log; done");
    let fuzz = "squall fuzz s.toml --base 1 --seeds 2";
    is_quiet(&folder, &format!("mkdir data/db data/__pycache__; touch data/__pycache__/a; {fuzz}"));
    for name in ["table", "squall-log"] {
        let ended = folder.run(&format!("touch data/db/{name}; {fuzz}"));
        assert_eq!(ended.shows(0, "data/db/squall-log").text.matches("the key `folders`").count(), 1);
    }
    is_quiet(&folder, &format!("echo \"folders = ['$PWD/data/db']\" >> s.toml; {fuzz}"));
}

#[test]
fn executable_beside_its_scenario_runs_the_same_in_another_folder_and_in_a_bundle() {
    let folder = Folder::with(format!("{CALM}copy = ['motto']\nnodes.a.command = ['./located']"));
    folder.write("a.c", "int answer(void) { return 42; }");
    folder.run("mkdir -p one/lib one/s; cd one/lib; cc -shared -fPIC ../../a.c -o liba.so.1; ln -s liba.so.1 liba.so");
    folder.compile("located", &["-Wl,--no-as-needed,-rpath,$ORIGIN/../lib", "-Lone/lib", "-la"]);
    folder.run("touch -d @5 motto; mv motto located s.toml one/s; cp -a one other; mv other/s other/t").shows(0, "");
    let first = folder.run("squall replay one/s/s.toml --scenario s --seed 1 --save case.json");
    first.shows(0, "all properties hold");
    assert_eq!(folder.run("cd other/t; squall replay s.toml ../../case.json").text, first.text);

    folder.run("squall campaign scripts one/s/s.toml --seeds 1 --shards 1 --dir b && rm -r one && mv b c").shows(0, "");
    assert_eq!(folder.run("c/bin/sim replay case.json").text, first.text);
}

#[test]
fn campaign_names_the_place_at_which_two_runs_of_a_seed_part() {
    let folder = Folder::with(format!("{CALM}nodes.a.command = ['./generated']"));
    folder.compile("generated", &[]);
    let ended = folder.run("squall fuzz s.toml --base 1 --seeds 2");
    ended.shows(0, "nondeterministic").shows(0, "n1 writes").shows(0, "/sim/identity");
    let ended = with_script("echo $$ > /log").fuzz(2);
    assert!(!ended.shows(0, "").text.contains("nondeterministic"), "{}", ended.text);
}

#[test]
fn divergence_points_to_a_real_file_that_changes_during_the_campaign() {
    // The campaign stores the case in this folder before it runs the case again.
    let folder = with_script("[ -e cases ] || kill -ABRT $$");
    let ended = folder.run("squall fuzz s.toml --base 1 --seeds 1 --jobs 1 --out data/cases");
    ended.shows(3, "sim::divergence").shows(3, "a real file may have changed after the first");

    folder.compile("generated", &[]);
    folder.write("a.sh", r#""$DATA/../generated" & sleep 0.5; kill -ABRT $$"#);
    folder.fuzz(1).shows(3, "`twin` finds the first difference");
}

#[test]
fn saved_case_has_the_present_fingerprints() {
    let folder = with_script("true");
    is_quiet(&folder, SAVE);
    folder.run("echo >> a.sh; squall replay s.toml case.json --save case.json").shows(0, "other versions");
    assert!(!folder.run("squall replay s.toml case.json").shows(0, "").text.contains("other versions"));
}
