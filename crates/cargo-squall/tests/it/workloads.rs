//! Seeds vary their workloads, within what each kind of client has been promised.

use std::collections::BTreeSet;

use crate::folder::{Folder, service};

/// Returns the lines that the clients of a seed have got before the heal.
fn operations(folder: &Folder, seed: u32) -> Vec<String> {
    folder.run("rm -rf logs").shows(0, "");
    folder.run(&format!("squall replay s.toml --seed {seed} --logs logs")).shows(0, "all properties hold");
    folder.run("cat logs/c*").text.lines().filter_map(|line| Some(line.split_once("got ")?.1.to_owned())).collect()
}

fn map(keys: &str) -> Folder {
    let logged = r#"["sh", "-c", 'while read l; do echo "got $l" >&2; echo "$l"; done | /.scenario/_/_/_/_/service forward $0', "{db.addresses}"]"#;
    let scenario = service("map", "sound").replace(r#"["./service", "forward", "{db.addresses}"]"#, logged);
    Folder::with(format!("faults = {{ only = [], styles.storm = 1 }}\n{keys}\n{}", scenario.replace("100ms", "20ms")))
}

#[test]
fn seeds_leave_out_operations_and_keys_and_a_client_gets_only_released_ones() {
    let kinds = |lines: &[String], word| {
        // The warm-up has the usual mix, and the final reads have all keys.
        let writes = lines.iter().skip(2).filter(|it| !it.starts_with("get"));
        BTreeSet::from_iter(writes.map(|it| it.split(' ').nth(word).unwrap().to_owned()))
    };
    let folder = map("");
    let seeds = Vec::from_iter((1..=6).map(|seed| operations(&folder, seed)));
    let [verbs, keys] = [0, 1].map(|word| BTreeSet::from_iter(seeds.iter().map(|lines| kinds(lines, word))));
    assert!(verbs.len() > 1 && verbs.iter().any(|verbs| verbs.len() < 4), "{verbs:?}");
    assert!(keys.len() > 1 && keys.iter().flatten().all(|key| ["x", "y", "z"].contains(&&**key)), "{keys:?}");
    assert_eq!(kinds(&operations(&map("knobs.'sim.operation_mix' = 0"), 1), 0).len(), 4);
}

#[test]
fn built_in_client_writes_bulk_data_and_more_keys() {
    let server = "nodes.db = { command = ['./tiny_redis', 'sound'], ready.port = 6379 }";
    let scenario = |knobs: &str, model: &str| {
        let clients = format!("clients = {{ url = 'redis://:secret@db', model = '{model}', interval = '20ms' }}");
        format!(
            "duration = '2s'\nfaults = {{ only = [], styles.storm = 1 }}\nknobs = {{ {knobs} }}\n{server}\n{clients}"
        )
    };
    let folder = Folder::with(scenario("'sim.bulk_bytes' = 2000", "counter"));
    folder.compile("tiny_redis", &[]);
    let trace = || folder.run("squall replay s.toml --seed 1 --trace text");
    trace().shows(0, "squall:bulk{squall:counter");
    folder.write("s.toml", scenario("'sim.bulk_bytes' = 0", "counter"));
    assert!(!trace().shows(0, "all properties hold").text.contains("squall:bulk"));
    folder.write("s.toml", scenario("", "map"));
    folder.run("for seed in 1 2 3 4 5 6; do squall explain s.toml --seed $seed; done | grep -E 'map_keys\\W+([4-9]|[0-9]{2})'").shows(0, "");
}
