//! Actions, roles, changes of members, faults at log lines, and heavy seeds.

use crate::folder::{Ended, Folder, service};

const CALM: &str = "duration = '10s'\nrecover_within = '10s'\nfaults = { only = [], styles.storm = 1 }";
const IDLE: &str = "[nodes.db]\ncount = 3\ncommand = ['sleep', 9999]";

/// Each server prints its list of members, and whether its disk is new.
const POOL: &str = r#"[nodes.db]
count = 3
command = ['sh', '-c', 'echo {name} sees {db.names} as ${AS:-founder} with $(ls); touch used; exec sleep 9999']
survival = 'majority'
members = { spares = 1, env.AS = 'newcomer', init = ['touch', 'admitted'], join = ['echo', 'in {name}'], leave = ['echo', 'out {name}'] }"#;

/// Replays a scenario with only these items. The trace has the output of all commands.
fn replay(scenario: &str, items: &[&str]) -> Ended {
    run("replay", "--trace text", scenario, items)
}

fn run(command: &str, options: &str, scenario: &str, items: &[&str]) -> Ended {
    let folder = Folder::with(format!("{CALM}\n{scenario}"));
    let is_empty = |seed: &u32| {
        !folder.run(&format!("squall explain s.toml --seed {seed}")).shows(0, "").text.contains("\n    at ")
    };
    let seed = (1..100).find(is_empty).expect("the operator rests in some seeds");
    let items: String = items.iter().map(|item| format!(" --with '{item}'")).collect();
    folder.run(&format!("squall {command} s.toml --seed {seed}{items} {options}"))
}

#[test]
fn action_runs_inside_its_node_or_on_the_machine_of_a_client() {
    let action = "actions.say.command = ['sh', '-c', 'sleep 2; echo $WHO on {name}']";
    replay(&format!("{action}\n{IDLE}\nenv.WHO = 'server'"), &["at 1s run say on n2"])
        .shows(0, "server on db2")
        .shows(0, "has run `say`");
    let clients = "[clients]\nscript = ['./service', 'bind', '0.0.0.0:1']\nenv.WHO = 'client'";
    replay(&format!("{action}\nactions.say.on = 'clients'\n{IDLE}\n{clients}"), &["at 9s run say on c1"])
        .shows(0, "client on c1");
}

#[test]
fn action_that_hangs_is_killed_and_the_check_waits_for_it() {
    let scenario =
        format!("actions.hang = {{ command = ['sleep', 999], timeout = '1m' }}\ncheck.command = ['true']\n{IDLE}");
    let ended = replay(&scenario, &["at 8s run hang on n1", "at 9s run hang on n1"]);
    let (_, later) =
        ended.shows(0, "skips `hang`, because it still runs").text.split_once("ran for its whole `timeout`").unwrap();
    assert!(later.contains("the check starts"));
}

#[test]
fn action_that_never_succeeds_and_role_that_no_line_gives_are_missed_goals() {
    let actions = "actions = { good.command = ['true'], bad.command = ['sh', '-c', 'echo no; exit 3'] }";
    let folder =
        Folder::with(format!("{CALM}\n{actions}\n[nodes.db]\ncommand = ['sleep', 9999]\nroles.leader = 'leads'"));
    let ended = folder.run("squall fuzz s.toml --base 1 --seeds 50 --verbose");
    for (goal, state) in [("action:good", "hit"), ("action:bad", "missed"), ("role:leader", "missed")] {
        assert!(ended.shows(4, "").after(goal).to_lowercase().contains(state), "{}", ended.text);
    }
    ended.shows(4, "accept s.toml '--gap=missed_goal: action:bad' '--gap=missed_goal: role:leader' --reason");
    let fuzz = |options: &str| folder.run(&format!("squall fuzz s.toml --base 1 --seeds 50 {options}"));
    let accept = |gap: &str| folder.run(&format!("squall accept s.toml --gap '{gap}' --reason later"));
    fuzz("--without crash").shows(0, "warning: missed_goal");
    accept("missed_goal").shows(64, "expected a goal of the scenario");
    accept("missed_goal: action:bad").shows(0, "accepted");
    assert!(!fuzz("").shows(4, "goal `role:leader` was missed").text.contains("goal `action:bad` was missed"));
    accept("missed_goal: role:leader").shows(0, "accepted");
    accept("missed_goal: action:good").shows(0, "accepted");
    fuzz("").shows(0, "no longer has the accepted gap `missed_goal: action:good`");
    folder
        .run("squall run s.toml")
        .shows(4, "db1 > no")
        .shows(4, "ran `bad`, which exited with 3 after the line \"no\"");
}

#[test]
fn crash_within_an_action_is_found_shrunk_and_explained() {
    let folder = Folder::with(
        r#"duration = '100s'
faults = { only = ['crash'], styles.long = 1, max_restarts = 4 }
actions.compact.command = ['sh', '-c', ': > half; sync half; rm half']
actions.other.command = ['true']
nodes.db.command = ['sh', '-c', 'test ! -e half && exec sleep 9999']"#,
    );
    let found = folder.run("squall fuzz s.toml --base 1 --jobs 1 --seeds 300 -v");
    found.shows(1, "-> 2 faults").shows(1, "needs:  an action · a kill").shows(1, "db1        item 110");
    assert!(found.after("plan:").contains("run compact on db1"));
    folder.run(found.after("replay:")).shows(1, "sim::stopped");
    let renamed = folder.run(&format!("sed -i s/compact/pack/ s.toml; {}", found.after("replay:")));
    assert!(renamed.code != Some(0) && renamed.text.contains("the scenario has no action \"compact\""), "{renamed:?}");
}

#[test]
fn role_belongs_to_the_node_that_got_it_last_until_it_gets_another_or_ends() {
    let scenario = "actions.who = { command = ['echo', 'asked {name}'], on = 'leader' }
[nodes.db]
count = 3
command = ['sh', '-c', 'sleep {number}; echo leads; sleep 4; echo follows; exec sleep 9999']
roles = { leader = 'leads', follower = 'follows' }";
    replay(scenario, &["at 3.5s crash the leader", "at 4s run who on the leader", "at 8s run who on the leader"])
        .shows(0, "asked db2")
        .shows(0, "no node has this role");
    let folder = Folder::with(scenario);
    folder.run("for seed in $(seq 20); do squall explain s.toml --seed $seed; done").shows(0, "crash the leader for");
}

#[test]
fn members_join_with_an_empty_disk_and_lists_follow_them() {
    let ended = replay(
        &format!(
            "check.command = ['echo', 'checks {{db.names}}']\nclients.script = ['echo', 'uses {{db.names}}']\n{POOL}"
        ),
        &["at 1s add n4", "at 3s remove n1", "at 5s replace n2"],
    );
    let mut rest = ended.shows(0, "").text.as_str();
    for line in [
        "uses db1,db2,db3,db4",
        "db4 sees db1,db2,db3,db4 as newcomer with admitted\n",
        "out db1",
        "out db2",
        "db2 sees db2,db3,db4 as newcomer with admitted\n",
        "checks db2,db3,db4",
    ] {
        rest = rest.split_once(line).unwrap_or_else(|| panic!("no {line:?} in {rest}")).1;
    }
    ended.shows(0, "db1 sees db1,db2,db3 as founder").shows(0, "in db4").shows(0, "in db2");
    run("exec", "--at 3s --node db4 -- ls", POOL, &["at 1s add n4"]).shows(0, "admitted");
}

#[test]
fn budget_follows_the_members() {
    let withheld = |items: &[&str]| {
        replay(&POOL.replace("spares = 1", "spares = 2"), items)
            .shows(0, "")
            .text
            .matches("fired: it would leave no majority")
            .count()
    };
    assert_eq!(withheld(&["at 5s crash n1", "at 6s crash n2"]), 1);
    assert_eq!(withheld(&["at 1s add n4", "at 3s add n5", "at 5s crash n1", "at 6s crash n2"]), 0);
    assert_eq!(withheld(&["at 1s crash n1", "at 2s replace n2"]), 1);
    replay(POOL, &["at 1s remove n1"]).shows(0, "too few members would be left");
    for item in ["at 1s remove n1+n2", "at 1s add n4 for 2s"] {
        assert!(replay(POOL, &[item]).text.contains("one process or role, and no duration"));
    }
}

#[test]
fn node_that_is_down_can_be_replaced_and_one_that_leaves_may_exit() {
    for fault in ["crash", "stop", "pause"] {
        replay(POOL, &[&format!("at 1s {fault} n2 for 5s"), "at 2s replace n2"]).shows(0, "member_replaced");
    }
    let exits = POOL
        .replace("exec sleep", "test {name}$AS = db2 && sleep 3 && exit 1; exec sleep")
        .replace("'echo', 'out {name}'", "'sleep', 3");
    replay(&exits, &["at 1s replace n2"]).shows(0, "called exit(1)").shows(0, "member_replaced");
    replay(&exits, &["at 1s replace n1"]).shows(1, "n2 stopped");
    replay(&exits.replace("exit 1", "exit 101"), &["at 1s replace n2"]).shows(1, "n2 stopped");
}

#[test]
fn change_is_repeated_beyond_the_heal_and_one_that_never_succeeds_is_named() {
    for (command, key) in
        [("'touch', 'admitted'", "init"), ("'echo', 'in {name}'", "join"), ("'echo', 'out {name}'", "leave")]
    {
        let with = |words: &str| {
            replay(&POOL.replace(command, words).replace("spares", "timeout = '1s', spares"), &["at 9s replace n2"])
        };
        with("'sh', '-c', 'test -e tried || (: > tried; sleep 99)'").shows(0, "has joined its group");
        with("'sh', '-c', 'echo no; exit 3'").shows(2, &format!("`members.{key}`")).shows(2, "after the line \"no\")");
    }
}

#[test]
fn sound_group_passes_all_faults_and_changes() {
    let folder = Folder::with(format!(
        "faults = {{ max_restarts = 6, with = ['wipe'] }}\n{IDLE}\nsurvival = 'majority-returns'
members = {{ spares = 2, init = ['sleep', 0.5], join = ['sleep', 0.5], leave = ['sleep', 0.5] }}"
    ));
    assert!(folder.fuzz(40).shows(0, "").after("member_replaced").contains("hit"));
}

#[test]
fn fault_strikes_behind_a_rare_line_and_the_case_stores_its_template() {
    let folder = Folder::with(
        r#"duration = '20s'
faults = { only = ['crash'], styles.long = 1 }
nodes.db.command = ['sh', '-c', 'test -d half && exit 1; sleep 2; mkdir half; echo receiving snapshot $$; rmdir half; exec sleep 9999']"#,
    );
    let found = folder.fuzz(100);
    found.shows(1, "line \"receiving snapshot #\" of any node");
    folder.run("cat found/s/*.json").shows(0, "\"output_line\": \"receiving snapshot #");
    folder.run(found.after("replay:")).shows(1, "sim::stopped");
    let plans = folder.run("sed -i 's/only/at_lines = false, only/' s.toml; for seed in $(seq 9); do squall explain s.toml --seed $seed; done");
    assert!(!plans.shows(0, "crash").text.contains("line"));
}

#[test]
fn heavy_seed_has_more_clients_and_large_values() {
    let heavy = "heavy = { count = 12, operations = 120, value_size = '1KiB' }";
    let folder = Folder::with(format!("faults.styles.heavy = 1\n{}{heavy}", service("map", "sound")));
    let bytes = |seed: u32| {
        let plan = folder.run(&format!("squall explain s.toml --seed {seed}"));
        plan.shows(0, "c12 (42 operations)")
            .text
            .split("sim.value_bytes ")
            .nth(1)?
            .split(',')
            .next()?
            .parse::<usize>()
            .ok()
    };
    let (seed, bytes) = (1..20).find_map(|seed| Some((seed, bytes(seed).filter(|bytes| *bytes > 16)?))).unwrap();
    folder
        .run(&format!("squall replay s.toml --seed {seed} --trace text"))
        .shows(0, &format!("\"{}\"", "a".repeat(bytes)));
}

#[test]
fn script_learns_the_pace_of_its_seed() {
    let clients = "[clients]\nscript = ['echo', 'pace {interval_ms} {value_size}']\ninterval = '700ms'\nheavy = { count = 2, operations = 400 }";
    replay(&format!("{IDLE}\n{clients}"), &[]).shows(0, "pace 700 1");
    let folder = Folder::with(format!("{}\n{IDLE}\n{clients}", CALM.replace("storm", "heavy")));
    folder.run("squall replay s.toml --seed 1 --trace text").shows(0, "pace 50 1");
}

#[test]
fn mistakes_are_refused_when_the_file_is_read() {
    let folder = Folder::with("");
    for (rest, message) in [
        ("members = { join = ['true'], leave = ['true'] }", "nodes.db.members.spares: this key is missing"),
        ("members = { spares = 65535, leave = ['true'] }", "nodes.db.members.spares: expected 1 to 100"),
        ("members = { spares = 100, leave = ['true'] }", "expected at most 100 nodes"),
        ("members = { spares = 1, leave = ['true'] }\n[faults]\nstyles = 'classic'", "only after a warm-up"),
        ("members = { spares = 1, leave = ['absent'] }", "nodes.db.members.leave: cannot run \"absent\""),
        ("roles.db = 'x'", "nodes.db.roles.db: expected a name that no group"),
        ("[actions.a]\ncommand = ['true']\non = 'clients'", "actions.a.on: expected one of [\"db\"]"),
        ("[clients]\nscript = ['echo', '{interval_ms}']", "expected a `clients.script` with an `interval`"),
        ("[clients]\nscript = ['true']\nheavy.operations = 0", "clients.heavy.operations: expected 1 to"),
        ("[clients]\nscript = ['true']\nheavy.value_size = '1GiB'", "clients.heavy.value_size: expected"),
        ("[faults]\nstyles.heavy = 1", "expected a table [clients]"),
    ] {
        folder.write("s.toml", format!("{IDLE}\n{rest}"));
        folder.run("squall list s.toml").shows(64, message);
    }
}

#[test]
fn each_new_disk_of_a_new_node_gets_an_init_that_may_fail_and_take_its_time() {
    let init = "init = ['sh', '-c', 'test -z $AS || test -e tried || ! touch tried']\nsurvival";
    let ended = replay(
        &POOL.replace("init = ['touch', 'admitted'],", "").replace("survival", init),
        &["at 1s add n4", "at 4s wipe n4 for 1s"],
    );
    assert_eq!(ended.shows(0, "").text.matches("as newcomer with tried\n").count(), 2);
    let slow = "members = { spares = 1, init = ['sleep', 29], join = ['sleep', 29], leave = ['sleep', 29] }";
    replay(&format!("{IDLE}\n{slow}"), &["at 9.9s replace n2"]).shows(0, "member_replaced");
}

#[test]
fn no_fault_follows_an_action_into_a_group_without_faults() {
    let folder = Folder::with(format!("actions.a = {{ command = ['true'], on = 'boss' }}\nfaults = {{ only = ['partition'], at_lines = false }}\n{IDLE}
[nodes.mock]\ncommand = ['true']\nfaults = false\nroles.boss = 'x'"));
    let plans = folder.run("for seed in $(seq 20); do squall explain s.toml --seed $seed; done");
    assert!(!plans.shows(0, "cut off it").text.contains("cut off the boss") && !plans.text.contains("any node"));
}

#[test]
fn model_has_heavy_seeds_unless_the_file_sets_its_pace_or_duration() {
    let folder = Folder::with("");
    let has_heavy = |without: &[&str]| {
        folder.write("s.toml", without.iter().fold(service("map", "sound"), |text, key| text.replace(key, "#")));
        folder.run("squall explain s.toml --seed 66").shows(0, "style:").text.contains("heavy")
    };
    assert!(has_heavy(&["duration", "interval"]) && !has_heavy(&["duration"]) && !has_heavy(&["interval"]));
}

#[test]
fn fault_at_an_answer_keeps_the_write_and_loses_its_acknowledgement() {
    let folder = Folder::with(
        r#"duration = '2s'
faults = { only = ['crash'], at_answers = true, styles.long = 1 }
nodes.db = { command = ['./service', 'serve', 'counter', 'sound'], ready = '^listening$' }
setup.command = ['./service', 'ask', '10.0.0.1', 'add 1000']
clients.script = ['./service', 'add', '10.0.0.1']
check.command = ['./service', 'check', '10.0.0.1']
"#,
    );
    let is_aimed = |seed: &u32| {
        folder.run(&format!("squall explain s.toml --seed {seed}")).shows(0, "").text.contains("synced answer of n1")
    };
    let seed = (1..100).find(is_aimed).expect("a quarter of the seeds have it");
    folder.run(&format!("squall replay s.toml --seed {seed} --save case.json")).shows(0, "");
    let case: serde_json::Value = serde_json::from_str(&folder.run("cat case.json").text).unwrap();
    let others =
        case["plan"]["items"].as_array().unwrap().iter().filter(|item| !item.to_string().contains("synced_answer"));
    let options: String = others.map(|item| format!(" --without-item {}", item["id"])).collect();
    let text = folder
        .run(&format!("squall replay s.toml --seed {seed}{options} --trace text"))
        .shows(0, "found Some")
        .text
        .clone();
    let added: u32 = text.split_once(", found").unwrap().0.rsplit(' ').next().unwrap().parse().unwrap();
    assert!(text.contains(&format!("found Some({})", 1_000 + added + 1)), "{text}");
}
