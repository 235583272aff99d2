//! The scenario for PostgreSQL and its relatives.

use std::collections::BTreeMap;
use std::path::Path;

use programs::postgres::INITDB_OPTIONS;
use programs::stock::POSTGRES;

use super::draft::{DraftClients, ReplicaGroup, ScenarioDraft};

/// The short options with a value, and the setting of those that matter here.
const WITH_VALUE: &str = "BcCdDfhkNprStW-";
const SHORT_NAMES: [(char, &str); 4] =
    [('B', "shared_buffers"), ('D', "pgdata"), ('h', "listen_addresses"), ('k', "unix_socket_directories")];

const REPLICATION: &str = r#"# Each side of a replication waits 60 s for a silent peer.
recover_within = "150s"
# PostgreSQL measures the timeouts of replication with the wall clock, so a jump back by a day delays them by a day.
"#;

const ACCESS: &str = r#"files."hba.conf" = "local all all trust\nhost all all all trust\nhost replication all all trust\n"
"#;

const SHUTDOWN: &str = r#"# After SIGTERM, PostgreSQL would wait until all its clients have left.
stop_signal = "SIGINT"
stop_grace_period = "10s"
"#;

/// A server whose data folder `initdb` creates.
pub(super) struct PostgresServer {
    data: String,
}

impl PostgresServer {
    /// Adds the set-up of the data folder, and what brings the server within reach of the clients.
    pub(super) fn prepare(draft: &mut ScenarioDraft) -> Option<PostgresServer> {
        if !POSTGRES.programs.contains(&draft.program().rsplit('-').next()?) {
            return None;
        }
        let (initdb, settings) = (tool(draft, "initdb")?, settings(draft));
        let setting = |name: &str| settings.get(name).map(String::as_str);
        let data = setting("data_directory").or(setting("pgdata")).unwrap_or("/data").to_owned();
        // With a file of settings, `data_directory` is enough.
        if setting("pgdata").is_none() && setting("data_directory").and(setting("config_file")).is_none() {
            draft.add(&["-D", &data], "The data directory.");
        }
        if setting("config_file").is_none() && draft.read(&format!("{data}/postgresql.conf")).is_some() {
            draft
                .warnings
                .push(format!("{data} starts empty, so its postgresql.conf is not used; pass your settings with `-c`"));
        }
        if setting("listen_addresses")
            .is_none_or(|list| !["*", "0.0.0.0", "{address}", "{name}"].iter().any(|it| list.contains(it)))
        {
            draft.add(&["-c", "listen_addresses=*"], "The clients are on other machines.");
        }
        if setting("unix_socket_directories") != Some("") {
            draft.add(
                &["-c", "unix_socket_directories="],
                "The clients use TCP, and the usual directory of the socket belongs to another user.",
            );
        }
        draft.add(&["-c", "hba_file=/sim/hba.conf"], "The clients need no password.");
        let is_on =
            |name| setting(name).is_some_and(|value| ["on", "true", "yes", "1"].contains(&&*value.to_lowercase()));
        if is_on("ssl") {
            draft.add(&["-c", "ssl=off"], "The built-in client does not encrypt.");
        }
        if is_on("logging_collector") || setting("log_destination").is_some_and(|list| !list.contains("stderr")) {
            draft.add(&["-c", "logging_collector=off", "-c", "log_destination=stderr"], "The scenario reads the log.");
        }
        if setting("shared_buffers").is_none() {
            draft.add(&["-c", "shared_buffers=4MB"], "A small cache makes each boot cheaper.");
        }
        let init = [&*initdb].into_iter().chain(INITDB_OPTIONS.split(' ')).chain([&*data]);
        draft.init = format!("init = [{}]\n", draft.quoted(init));
        draft.keys += ACCESS;
        draft.keys += SHUTDOWN;
        draft.folders.insert(data.clone());
        draft.count = 1;
        Some(PostgresServer { data })
    }

    fn standbys(&self, draft: &ScenarioDraft, port: u16, count: u16) -> ReplicaGroup {
        // The shell of a node has another `PATH`, and would find another version by a plain name.
        let tool =
            tool(draft, "pg_basebackup").and_then(|word| draft.executable(&word)?.into_os_string().into_string().ok());
        let (tool, primary) = (tool.unwrap_or("pg_basebackup".into()), format!("{}1", draft.group));
        let source =
            [&*tool, "--host", &primary, "--port", &port.to_string(), "--username", "postgres", "--pgdata", &self.data];
        let options = [
            "--write-recovery-conf",
            "--create-slot",
            "--slot",
            "standby{number}",
            "--checkpoint",
            "fast",
            "--no-sync",
        ];
        // `pg_basebackup` keeps the mode of an existing folder, which the server then refuses.
        let init = format!(
            "after = [\"{}\"]\n# The slot keeps the log that this standby still needs. No standby is ever promoted.\n\
             init = [\n    \"sh\", \"-c\", 'chmod 700 \"$0\" && exec \"$@\"', {},\n    {},\n    {},\n]\n",
            draft.group,
            draft.quoted([&self.data]),
            draft.quoted(source),
            draft.quoted(options),
        );
        ReplicaGroup { group: format!("{}-standby", draft.group), count, added: Vec::new(), init }
    }
}

/// Without a `server`, another database speaks the protocol, and the manual of PostgreSQL excuses nothing.
pub(super) fn finish(
    draft: &mut ScenarioDraft,
    server: Option<&PostgresServer>,
    port: u16,
    nodes: u16,
) -> DraftClients {
    if let Some(server) = server {
        draft.replicas = (nodes > 1).then(|| server.standbys(draft, port, nodes - 1));
        draft.settings += if nodes > 1 { REPLICATION } else { "" };
        draft.assume(&POSTGRES, if nodes > 1 { &["wall_jump"] } else { &[] });
        vary_thresholds(draft);
        draft.keys += "fail_on = \"PANIC: \"\n";
        draft.ready_line = Some("database system is ready to accept");
    }
    let (model, tests) = match (server, &draft.replicas) {
        (_, Some(_)) => ("model = \"replicated\"\n", "each acknowledged write is on each node after the faults"),
        (Some(_), None) => (
            "model = \"list-append\"\n# A lower level would not notice a lost commit.\nisolation = \"strict-serializable\"\n",
            "transactions are strictly serializable, so no commit is lost",
        ),
        (None, None) => (
            "model = \"list-append\"\n# Only \"strict-serializable\" notices each lost commit. Take it if the server promises it.\nisolation = \"serializable\"\n",
            "transactions are serializable",
        ),
    };
    // Transactions must overlap to conflict.
    let load = if draft.replicas.is_some() {
        "count = [2, 4]\n"
    } else {
        "count = [3, 6]\ninterval = [\"20ms\", \"200ms\"]\n"
    };
    DraftClients {
        table: format!("[clients]\n{load}url = \"postgres://postgres@{}/postgres\"\n{model}", draft.hosts(port)),
        tests,
    }
}

/// The defaults are a gigabyte and five minutes, which no short run reaches. Both sizes must hold two segments.
fn vary_thresholds(draft: &mut ScenarioDraft) {
    let settings = settings(draft);
    if !settings.contains_key("max_wal_size") && !settings.contains_key("min_wal_size") {
        let words = ["-c", "max_wal_size={knob.wal_mb}MB", "-c", "min_wal_size=2MB"];
        draft.vary("wal_mb", [2, 8], &words, "A small log lets short runs have checkpoints, and reuse segments.");
    }
    if !settings.contains_key("checkpoint_timeout") {
        let words = ["-c", "checkpoint_timeout={knob.checkpoint_s}s"];
        draft.vary("checkpoint_s", [30, 120], &words, "Long runs also have checkpoints by time.");
    }
}

/// Returns the word for a program from beside the server. A plain name works on more machines than a path.
fn tool(draft: &ScenarioDraft, name: &str) -> Option<String> {
    let server = &draft.words[0];
    let real = draft.executable(server)?.with_file_name(name).canonicalize().ok()?;
    let near = Path::new(server).with_file_name(name).into_os_string().into_string().ok()?;
    if draft.executable(&near).as_ref() == Some(&real) { Some(near) } else { real.into_os_string().into_string().ok() }
}

/// Returns the settings of the command line, over those of the file that it names.
fn settings(draft: &ScenarioDraft) -> BTreeMap<String, String> {
    let setting = |name: &str, value: &str| (name.trim().to_lowercase().replace('-', "_"), value.to_owned());
    let (mut given, mut words) = (BTreeMap::new(), draft.words[1..].iter());
    while let Some(word) = words.next() {
        let letters = word.strip_prefix('-').unwrap_or_default();
        let Some((at, letter)) = letters.char_indices().find(|(_, letter)| WITH_VALUE.contains(*letter)) else {
            continue;
        };
        let value =
            Some(&letters[at + 1..]).filter(|value| !value.is_empty()).or_else(|| words.next().map(String::as_str));
        let short = SHORT_NAMES.iter().find(|(other, _)| *other == letter).map(|(_, name)| *name);
        let pair = if "c-".contains(letter) { value.and_then(|it| it.split_once('=')) } else { short.zip(value) };
        given.extend(pair.map(|(name, value)| setting(name, value)));
    }
    let file = given.get("config_file").and_then(|path| draft.read(path)).unwrap_or_default();
    let line =
        regex_lite::Regex::new(r"(?m)^[ \t]*([\w.]+)[ \t=]+(?:'([^']*)'|([^\s#]+))").expect("the pattern is valid");
    let of_file = line.captures_iter(&file).filter_map(|it| Some(setting(&it[1], it.get(2).or(it.get(3))?.as_str())));
    BTreeMap::from_iter(of_file.chain(given))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_spelling_of_a_setting_is_read() {
        let words = "postgres -FD/data -p 1 -c Fsync=off --listen-addresses=a -h * -cssl=on -k";
        let settings =
            settings(&ScenarioDraft::new("s.toml".into(), "db".into(), words.split(' ').map(Into::into).collect(), 1));
        let pairs = Vec::from_iter(settings.iter().map(|(name, value)| format!("{name}={value}")));
        assert_eq!(pairs, ["fsync=off", "listen_addresses=*", "pgdata=/data", "ssl=on"]);
    }
}
