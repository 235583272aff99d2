//! Secrets stay out of the files that people commit or upload.

use std::{env, thread};

use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;
use squall_async::{Group, Setup, cluster};

use crate::applications::{checkout, har};
use crate::folder::Folder;
use crate::sweep::FUZZ;

/// The node fails only if a fault strikes while its lock file exists, so the case waits for a point with the password.
const SCENARIO: &str = r#"
duration = '1s'
faults.only = ['stop']
knobs.'sim.os.sigterm_ppm' = 0
[nodes.db]
env.DB_PASSWORD = 'MadeUpWord'
command = ['sh', '-c', '''
    test -e $DB_PASSWORD.lock && echo "error: $DB_PASSWORD is locked at redis://:MadeUpToo@db" && exit 1
    sleep 0.5; : > $DB_PASSWORD.lock; echo "uses $DB_PASSWORD now"; rm $DB_PASSWORD.lock; exec sleep 99''']
"#;

const FILES: &str = "--json out/r.json --junit out/r.xml --markdown out/r.md --html out/html";

#[test]
fn no_file_of_a_campaign_has_the_password_and_its_case_still_fails() {
    let folder = Folder::with(SCENARIO);
    folder.run("mkdir out");
    let fuzz = "squall fuzz s.toml --base 1 --seeds 2 --jobs 1 --sweep --no-shrink";
    let campaign = folder.run(&format!("{fuzz} {FILES}"));
    campaign.shows(1, "error: *** is locked at redis://:***@db");
    folder.run("grep -r MadeUp out sim-seeds").shows(1, "");
    folder.run("grep -r secret:DB_PASSWORD sim-seeds").shows(0, "removal of `[secret:DB_PASSWORD:");
    let replay = campaign.after("replay:");
    folder.run(replay).shows(1, "error: *** is locked");
    for form in ["text", "columns", "jsonl"] {
        folder.run(&format!("{replay} --trace {form} --logs logs")).shows(1, "uses *** now");
    }
    folder.run("cat logs/*").shows(0, "uses *** now");
    folder.write("s.toml", SCENARIO.replace("MadeUpWord", "ChangedWord"));
    folder.run(replay).shows(1, "error: *** is locked");

    folder.write("s.toml", SCENARIO);
    folder.run("rm -r sim-seeds");
    folder.run(&format!("{} --out other --previous out/r.json --json again.json", fuzz.replace("base 1", "base 2")));
    folder.run("cat again.json").shows(0, r#""state": "known""#);
    for shard in 1..=2 {
        folder.run(&format!("{fuzz} --out none --shard {shard}/2 --json out/{shard}.json"));
    }
    folder.run("squall merge s.toml out/1.json out/2.json --out merged").shows(1, "error: *** is locked");
    folder.run("grep -r MadeUp out merged").shows(1, "");

    let known = "[known.lock]\nreason = 'old'\nproperty = 'stopped'\noutput = 'MadeUpWord is locked'";
    Folder::with(format!("{SCENARIO}{known}")).run(&format!("{fuzz} --allow nothing_happened")).shows(0, "sim: KNOWN");
}

/// The test prints the variable `NAME` and the file `.env` if the machine stalls for 5 ms.
const FLAKY_TEST: &str = r##"a=$(date +%s%N); b=$(date +%s%N)
[ $((b - a)) -lt 5000000 ] && echo "ok 1 - logs_in" && exit
echo "not ok 1 - logs_in"; printf '# settings: %s %s\n' "$NAME" "$(cat .env)"; exit 1"##;

/// The unit tests of the masks try many more secrets. Each of these has two ends that survive any escape.
#[test]
fn secrets_of_random_names_are_in_no_output_and_no_file() {
    let mut runner = TestRunner::deterministic();
    let planted = ("Q[A-Z]{5}", "[A-Za-z0-9]{7}", "[!#%&*+;<=>?@^`|~\"äß€]{3}[öé]", "[A-Za-z0-9]{7}");
    let all = [(); 3].map(|()| planted.new_tree(&mut runner).unwrap().current());
    let ends = String::from_iter(all.iter().map(|(_, start, _, end)| format!(" -e {start} -e {end}")));
    let [(variable, of_shell), (key, of_file), (field, recorded)] =
        all.map(|(name, start, middle, end)| (name, format!("{start}{middle}{end}")));

    let folder = checkout("careless");
    let encoded = String::from_iter(recorded.bytes().map(|byte| match byte.is_ascii_alphanumeric() {
        true => char::from(byte).to_string(),
        false => format!("%{byte:02X}"),
    }));
    folder.write("load.har", har(&[201, 409]).replace("?token=", &format!("?{field}={encoded}&token=")));
    folder.write(".env", format!("{key}='{of_file}'\n"));
    folder.write("tests.sh", FLAKY_TEST.replace("NAME", &variable));
    for (command, shown) in [
        (format!("{FUZZ} --quick --no-shrink {FILES}"), format!("POST /redeem?{field}=***")),
        (
            format!("squall test --base 1 --jobs 1 --no-shrink --seeds 20 --out found {FILES} -- sh tests.sh"),
            format!("settings: *** {key}='***'"),
        ),
    ] {
        let ended = folder.run(&format!("rm -rf out; mkdir out; export {variable}='{of_shell}'; {command}"));
        folder.write("out/terminal", &ended.shows(1, &shown).text);
        folder.run(&format!("grep -r {ends} out found")).shows(1, "");
    }
}

#[test]
fn secret_beside_a_placeholder_stays_out_of_the_case() {
    let url = "env.DATABASE_URL = 'postgres://app:MadeUpWord@{name}/shop'";
    let scenario = SCENARIO.replace("$DB_PASSWORD", "MadeUpWord").replace("env.DB_PASSWORD = 'MadeUpWord'", url);
    let folder = Folder::with(scenario);
    let campaign = folder.run("squall fuzz s.toml --base 1 --seeds 2 --jobs 1 --sweep --no-shrink --json r.json");
    folder.run("grep -r MadeUp r.json sim-seeds").shows(1, "");
    folder.run(campaign.after("replay:")).shows(1, "error: *** is locked");
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the variable marks the copy of this test that fails")]
fn rust_test_masks_its_story() {
    if env::var_os("CHECKS").is_some() {
        let script = "echo error: $DB_PASSWORD is wrong; exit 1";
        let setup = Setup::new().env("DB_PASSWORD", "MadeUpWord").args(["-c", script]);
        let db = Group::executable("db", 1..=1, "/bin/sh").setup(move |_| setup.clone());
        return cluster("s", [db]).check();
    }
    let (program, test) = (env::current_exe().unwrap(), thread::current().name().unwrap().to_owned());
    let line =
        format!("CHECKS=1 SIM_VERBOSE=1 SIM_SEEDS=1 SIM_SHRINK=0 '{}' {test} --exact --nocapture", program.display());
    let ended = Folder::with("").run(&line);
    assert!(!ended.shows(101, "what happened").shows(101, "*** is wrong").text.contains("MadeUp"), "{ended:?}");
}
