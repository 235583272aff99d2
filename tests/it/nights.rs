//! Campaigns that follow one another: new, known and fixed failures, and the jobs of `campaign`.

use serde_json::{Value, json};

use crate::program::{Block, Desk, Ended};

#[test]
fn report_of_a_failed_night_leads_to_the_one_new_failure() {
    let desk = Desk::new("nights/new");
    night(&desk, "one two", "--night 1 --seeds 1000");
    let (ended, report) = night(&desk, "two three", "--night 2 --seeds 1000 --markdown a.md --junit a.xml --html html");
    assert_eq!(ended.exit, Some(1));
    assert_eq!(states(&report), ["one fixed", "three new", "two known"]);

    let markdown = desk.read("a.md");
    assert!(markdown.contains("| dice | 1000 | 2 failed, 1 new; 1 fixed |"), "{markdown}");
    assert!(markdown.contains("(known since base 0x0000000000000000, night 1)"), "{markdown}");
    assert!(markdown.contains("night 2 of base 0x0000000000000000"), "{markdown}");
    let commands: Vec<&str> = markdown.lines().filter_map(|line| line.strip_prefix("$ ")).collect();
    for (command, face) in commands.iter().zip(["three", "two", "one"]) {
        let replayed = desk.paste(&format!("BUGS='one two three' {command}"));
        assert!(replayed.exit == Some(1) && replayed.stderr.contains(&format!("showed {face}")), "{replayed:?}");
        assert!(desk.read("a.xml").contains(command) && desk.read("html/dice.html").contains(command), "{command}");
    }
    assert_eq!((commands.len(), Block::at_the_end_of(&ended.stderr).replay.as_str()), (3, commands[0]));
    assert!(desk.read("html/index.html").contains("dice: 2 failed, 1 new; 1 fixed"));

    let (_, again) = night(&desk, "two three", "--night 2 --seeds 1000");
    assert_eq!(states(&again), states(&report), "the same night ran again");
}

#[test]
fn failure_that_no_fresh_seed_hits_is_not_fixed() {
    let desk = Desk::new("nights/rare");
    night(&desk, "one", "--night 1 --seeds 1000");
    let (ended, report) = night(&desk, "one", "--night 2 --seeds 1");
    assert_eq!((ended.exit, states(&report)), (Some(1), vec!["one known".to_owned()]));
    assert_eq!(report["failures"][0]["hits"], 0);
}

#[test]
fn migrated_failure_is_fixed_only_after_it_has_failed_again() {
    let desk = Desk::new("nights/migrated");
    night(&desk, "one", "--night 1 --seeds 1000");
    let mut last: Value = serde_json::from_str(&desk.read("last.json")).expect("a report is JSON");
    let history = &mut last["scenarios"][0]["histories"][0];
    (history["is_migrated"], history["key"]["explanation"]) = (json!(true), json!("an outdated key"));
    desk.write("last.json", &last.to_string());
    let (ended, report) = night(&desk, "", "--night 2 --seeds 10");
    assert_eq!((ended.exit, states(&report)), (Some(0), Vec::new()));
    assert!(ended.stdout.contains("was not reproduced since the upgrade: 10 seeds have passed"), "{ended:?}");
    assert_eq!(states(&night(&desk, "one", "--night 3 --seeds 1000").1), ["one known"]);
    assert_eq!(states(&night(&desk, "", "--night 4 --seeds 10").1), ["one fixed"]);
}

#[test]
fn failure_behind_another_one_is_not_fixed() {
    let desk = Desk::new("nights/hidden");
    night(&desk, "one", "--night 1 --seeds 1000");
    assert_eq!(states(&night(&desk, "boot", "--night 2 --seeds 10").1), ["boot new"]);
    assert!(states(&night(&desk, "one", "--night 3 --seeds 1000").1).contains(&"one known".to_owned()));
}

#[test]
fn known_failure_keeps_its_case() {
    let desk = Desk::new("nights/corpus");
    let run = |options: &str| {
        desk.paste(&format!("BUGS=one dice fuzz --seeds 1000 --json last.json --markdown a.md {options}"))
    };
    run("--night 1 --keep-going");
    let (cases, text) = (desk.cases(), desk.read(&desk.cases()[0]));
    for number in 2..5 {
        assert_eq!(run(&format!("--night {number} --previous last.json")).exit, Some(1));
        assert_eq!((&desk.cases(), &desk.read(&cases[0])), (&cases, &text));
        assert!(desk.read("a.md").contains("| 1 failed, 0 new |"), "{}", desk.read("a.md"));
    }
}

#[test]
fn fix_owes_clean_seeds_of_different_ranges() {
    let desk = Desk::new("nights/owed");
    let hits = night(&desk, "one", "--night 1 --seeds 1000").1["failures"][0]["hits"].as_u64().expect("a number");
    let owed = |options: &str| {
        let (ended, report) = night(&desk, "", options);
        assert_eq!(ended.exit, Some(0), "{ended:?}");
        report["fixed"][0]["owed_seeds"].as_u64()
    };
    let first = owed("--night 2 --seeds 100").expect("the fix is reported");
    assert!((3_000 / hits..9_000 / hits).contains(&(first + 100)), "the bound lies below the rate: {hits}, {first}");
    assert_eq!(owed("--night 2 --seeds 100"), Some(first), "the same seeds prove nothing more");
    assert_eq!(owed("--night 3 --seeds 50"), Some(first - 50));
    assert_eq!(owed("--night 4 --seeds 2000"), Some(0));
    assert_eq!(owed("--night 5 --seeds 100"), None, "a proven fix is reported once");
}

#[test]
fn seeds_with_other_options_do_not_prove_a_fix() {
    let desk = Desk::new("nights/options");
    night(&desk, "one", "--night 1 --seeds 1000");
    assert_eq!(night(&desk, "", "--night 2 --seeds 2000 --without crash").1["fixed"][0]["clean_seeds"], 0);
    night(&desk, "", "--night 3 --seeds 2000 --without crash");
    assert_eq!(night(&desk, "", "--night 4 --seeds 7").1["fixed"][0]["clean_seeds"], 7);
}

#[test]
fn scripts_run_two_nights_without_the_project() {
    let desk = Desk::new("nights/scripts");
    let written = desk.paste("dice campaign scripts --seeds 1000 --shards 2 && rm Cargo.lock && mkdir machine && touch machine/Cargo.lock && mv sim-campaign machine");
    assert_eq!(written.exit, Some(0), "{written:?}");
    let run = |bugs: &str, line: &str| desk.paste(&format!("cd machine; export BUGS='{bugs}'; {line}"));
    let all =
        |night| format!("sim-campaign/shard {night} 1 && sim-campaign/shard {night} 2 && sim-campaign/merge {night}");
    assert_eq!(run("one", &all(1)).exit, Some(1));
    assert_eq!(run("one", "sim-campaign/shard 1 1").stdout, "", "a finished shard ran again");
    let second = run("one two", &all(2));
    let markdown = desk.read("machine/sim-campaign/nights/2/report.md");
    assert!(markdown.contains("| dice | 1000 | 2 failed, 1 new |"), "{markdown}");
    let replayed = run("two", &Block::at_the_end_of(&second.stderr).replay);
    assert!(replayed.exit == Some(1) && replayed.stderr.contains("showed two"), "{replayed:?}");
    assert_eq!(run("", "sim-campaign/shard 3 2 && sim-campaign/merge 3").exit, Some(7));
}

#[test]
fn files_of_all_engines_have_no_open_place() {
    let desk = Desk::new("nights/engines");
    for engine in ["slurm --dir s", "kubernetes --dir k --image example.org/sim:1", "github"] {
        let written = desk.paste(&format!("dice campaign {engine} 'di*' --seeds 1000 --shards 3"));
        assert_eq!(written.exit, Some(0), "{written:?}");
    }
    for file in desk.files().iter().filter(|file| !file.contains("/bin/")) {
        assert!(!desk.read(file).split('@').skip(1).any(|rest| rest.starts_with(char::is_uppercase)), "{file}");
    }
    assert!(
        desk.read("s/shards.sbatch").contains("--array=1-3\n")
            && desk.read("k/shards.yaml").contains("completions: 3\n")
    );
    assert!(
        desk.read(".github/workflows/campaign.yml").contains("dice campaign scripts 'di*' --seeds=1000 --shards 3\n")
    );
}

#[test]
fn submit_refuses_more_shards_than_a_job_array_of_the_cluster_has() {
    let desk = Desk::new("nights/array");
    desk.write("slurm/scontrol", "#!/bin/sh\ncat config\n");
    desk.write("slurm/sbatch", "#!/bin/sh\necho 17\n");
    let written = desk.paste("chmod +x slurm/* && dice campaign slurm --seeds 5000 --shards 1001");
    assert_eq!(written.exit, Some(0), "{written:?}");
    let limited = |tasks| {
        format!("MaxArraySize            = 5000\nSchedulerParameters     = bf_continue,max_array_tasks={tasks},defer")
    };
    for (config, refusal) in [
        ("MaxArraySize            = 1001".to_owned(), "MaxArraySize=1001: run `campaign` with --shards 1000 or fewer"),
        ("MaxArraySize            = 0".to_owned(), "no job arrays: run `campaign` with the engine `scripts`"),
        (limited(1_000), "max_array_tasks=1000: run `campaign` with --shards 1000 or fewer"),
        (limited(1_001), ""),
        ("MaxArraySize            = 1002".to_owned(), ""),
        (String::new(), ""),
    ] {
        desk.write("config", &config);
        let ended = desk.paste("PATH=\"$PWD/slurm:$PATH\" sim-campaign/submit 1");
        if refusal.is_empty() {
            assert!(ended.exit == Some(0) && ended.stdout.starts_with("job 17 runs the shards"), "{ended:?}");
        } else {
            let line = format!("sim: 1001 shards are too many for this cluster, which has {refusal}\n");
            assert_eq!((ended.exit, ended.stderr, ended.stdout), (Some(64), line, String::new()));
        }
    }
}

/// Runs a campaign with these bugs after the last one on this desk. Returns also the report of its scenario.
fn night(desk: &Desk, bugs: &str, options: &str) -> (Ended, Value) {
    let previous = if desk.path.join("last.json").exists() { "--previous last.json" } else { "--keep-going" };
    let ended =
        desk.paste(&format!("rm -rf found; BUGS='{bugs}' dice fuzz {options} {previous} --json last.json --out found"));
    let mut report: Value = serde_json::from_str(&desk.read("last.json")).expect("a report is JSON");
    (ended, report["scenarios"][0].take())
}

/// Returns each bug with its state, sorted.
fn states(report: &Value) -> Vec<String> {
    let all = ["failures", "fixed"].into_iter().flat_map(|list| report[list].as_array().expect("a list"));
    let described = all.map(|failure| {
        let message = failure["message"].as_str().expect("a message");
        let face = ["one", "two", "three", "boot"].into_iter().find(|face| message.contains(&format!("showed {face}")));
        format!(
            "{} {}",
            face.expect("a bug of the dice"),
            failure.get("state").unwrap_or(&json!("fixed")).as_str().expect("a word")
        )
    });
    let mut described: Vec<String> = described.collect();
    described.sort();
    described
}
