//! The scenario for Redis and its relatives.

use std::path::Path;

use programs::stock::REDIS;

use super::draft::{AddedArguments, DraftClients, ReplicaGroup, ScenarioDraft, percent_encoded};
use super::portable::MADE_UP;
use crate::model::template::Template;

/// A file can include itself.
const INCLUDES_MAX: usize = 16;

const REPLICATION: &str = r#"# Redis measures the timeouts of replication with the wall clock, so a jump back by a day delays them by a day.
faults.without = ["wall_jump"]
# A replica waits 60 s for a silent primary.
recover_within = "150s"
"#;

/// A linearizable model would demand more than Redis gives, even with all syncs:
///
/// 1. Redis appends a write to its log, and is killed before the sync.
/// 2. It restarts, loads that write from the page cache, and takes the log as synced. A client reads the value.
/// 3. The machine crashes, and the old value returns. No acknowledged write is lost.
const MODEL: &str = r#"# Each acknowledged write must survive. Redis promises that only with `appendonly yes` and `appendfsync always`.
model = "replicated"
"#;

const UNSYNCED: &str =
    "expect a lost write: without `--appendonly yes --appendfsync always`, the server responds before it syncs";

/// Adds what keeps the server in the foreground, within reach of the clients, and away from real data.
pub(super) fn prepare(draft: &mut ScenarioDraft) {
    if !REDIS.programs.iter().any(|name| draft.program().starts_with(name)) {
        return;
    }
    let config = Config::of(draft);
    for name in config.all("include").chain(config.all("aclfile")).flatten() {
        draft.copy(name);
    }
    if config.is_on("daemonize") {
        draft.add(&["--daemonize", "no"], "A node ends with its first process.");
    }
    if config.value("logfile").is_some() {
        draft.add(&["--logfile", ""], "Reports show the log, and faults wait for its lines.");
    }
    let is_open = |address: &String| ["*", "0.0.0.0", "{address}", "{name}"].contains(&address.trim_start_matches('-'));
    if config.all("bind").last().is_some_and(|addresses| !addresses.iter().any(is_open)) {
        draft.add(&["--bind", "0.0.0.0"], "The clients are on other machines.");
    }
    if config.value("unixsocket").is_some() {
        draft.add(&["--unixsocket", ""], "The clients use TCP, and a node lacks the directory of the socket.");
    }
    // Redis would load a real `dump.rdb`. A new folder must not hide the server or its settings.
    let holds_input =
        |folder: &str| draft.words.iter().map(Path::new).any(|word| word.starts_with(folder) && word.is_file());
    let folder = config.value("dir").filter(|folder| Path::new(folder).file_name().is_some() && !holds_input(folder));
    draft.folders.extend(folder.map(String::from));
}

pub(super) fn unprotect(draft: &mut ScenarioDraft) {
    draft.add(&["--protected-mode", "no"], "Without a password, Redis refuses clients on other machines.");
}

pub(super) fn finish(draft: &mut ScenarioDraft, port: u16) -> DraftClients {
    let config = Config::of(draft);
    let (user, mut password) = config.login();
    // The scenario will be committed, and the file with the real password may not be.
    if password.is_some_and(|password| draft.words.iter().all(|word| !word.contains(password))) {
        if password == config.value("requirepass") {
            draft.add(&["--requirepass", MADE_UP], "A made-up password replaces the one in the configuration file.");
            password = Some(MADE_UP);
        } else if password != user {
            draft.warnings.push("`clients.url` has the password of an ACL rule: check it before you commit".into());
        }
    }
    let login = password
        .map(|password| format!("{}:{}@", percent_encoded(user.unwrap_or_default()), percent_encoded(password)));
    draft.assume(&REDIS, &[]);
    // Another server may speak the protocol, and lack these options.
    if REDIS.programs.iter().any(|name| draft.program().starts_with(name)) {
        vary_thresholds(draft, &config);
        if !config.syncs_each_write() {
            draft.warnings.push(UNSYNCED.into());
        }
    }
    if config.is_on("cluster-enabled") {
        draft.warnings.push("a cluster needs its slots: add a `setup` with `redis-cli --cluster create`".into());
    } else if draft.count > 1 {
        let primary = format!("{}1", draft.group);
        let mut added =
            vec![AddedArguments::new(&["--replicaof", &primary, &port.to_string()], "No replica is ever promoted.")];
        for (option, value, reason) in [
            ("--masteruser", user, "The user at the primary."),
            ("--masterauth", password, "The password of the primary."),
        ] {
            added.extend(value.map(|value| AddedArguments::new(&[option, &Template::escape_all(value)], reason)));
        }
        let group = format!("{}-replica", draft.group);
        draft.replicas = Some(ReplicaGroup { group, count: draft.count - 1, added, init: String::new() });
        draft.count = 1;
        draft.settings += REPLICATION;
    }
    // No shard has all the data.
    let (model, tests) = match config.is_on("cluster-enabled") {
        true => ("model = \"map\"\n", "reads and writes of a map are linearizable"),
        false => (MODEL, "each acknowledged write is on each node after the faults"),
    };
    let url = format!("redis://{}{}", login.unwrap_or_default(), draft.hosts(port));
    let table = format!("[clients]\ncount = [2, 4]\nurl = \"{url}\"\n{model}");
    DraftClients { table, tests }
}

/// The defaults are megabytes, which no short run reaches.
fn vary_thresholds(draft: &mut ScenarioDraft, config: &Config) {
    if config.is_on("appendonly") && config.value("auto-aof-rewrite-min-size").is_none() {
        let words = ["--auto-aof-rewrite-min-size", "{knob.rewrite_kb}kb"];
        draft.vary("rewrite_kb", [1, 128], &words, "A small threshold lets short runs rewrite the log.");
    }
    if draft.count > 1 && config.value("repl-backlog-size").is_none() {
        let words = ["--repl-backlog-size", "{knob.backlog_kb}kb"];
        draft.vary("backlog_kb", [16, 512], &words, "A replica that misses more than this needs a full copy.");
    }
}

/// The directives of the files and of the command line, in the order in which Redis reads them.
#[derive(Default)]
struct Config(Vec<(String, Vec<String>)>);

impl Config {
    fn of(draft: &ScenarioDraft) -> Config {
        let (mut config, mut includes) = (Config::default(), 0);
        let mut lines: Vec<Vec<String>> = Vec::new();
        for word in &draft.words[1..] {
            // The first value of an option can begin with dashes too.
            let needs_value =
                lines.last().is_some_and(|line| matches!(&line[..], [name] if name != "save" && name != "sentinel"));
            match (word.strip_prefix("--").filter(|_| !needs_value), lines.last_mut()) {
                (Some(option), _) => lines.push(split(option)),
                (None, Some(line)) => line.push(word.clone()),
                (None, None) => lines.push(vec!["include".into(), word.clone()]),
            }
        }
        lines.reverse();
        while let Some(line) = lines.pop() {
            let Some((name, values)) = line.split_first() else { continue };
            let name = name.to_ascii_lowercase();
            if let ("include" | "aclfile", [path]) = (name.as_str(), values)
                && includes < INCLUDES_MAX
            {
                includes += 1;
                let text = draft.read(path).unwrap_or_default();
                lines.extend(text.lines().rev().filter(|line| !line.trim_start().starts_with('#')).map(split));
            }
            config.0.push((name, values.to_vec()));
        }
        config
    }

    fn all(&self, name: &str) -> impl Iterator<Item = &[String]> {
        self.0.iter().filter(move |(other, _)| other == name).map(|(_, values)| values.as_slice())
    }

    fn value(&self, name: &str) -> Option<&str> {
        self.all(name).last()?.first().map(String::as_str).filter(|value| !value.is_empty())
    }

    fn syncs_each_write(&self) -> bool {
        self.is_on("appendonly") && self.value("appendfsync").is_some_and(|value| value.eq_ignore_ascii_case("always"))
    }

    fn is_on(&self, name: &str) -> bool {
        self.value(name).is_some_and(|value| value.eq_ignore_ascii_case("yes"))
    }

    /// Returns the user, unless it is the default one, and the password. A rule for the default user overrides `requirepass`.
    fn login(&self) -> (Option<&str>, Option<&str>) {
        let has = |rules: &[String], words: &[&str]| rules.iter().any(|rule| words.contains(&rule.as_str()));
        let users = Vec::from_iter(self.all("user").filter_map(<[String]>::split_first));
        if users.iter().all(|(name, _)| *name != "default") {
            return (None, self.value("requirepass"));
        }
        let enabled = users.into_iter().filter(|(_, rules)| has(rules, &["on"]));
        let best = enabled.min_by_key(|(name, rules)| (!has(rules, &["+@all", "allcommands"]), *name != "default"));
        best.map_or((None, None), |(name, rules)| {
            let user = (name != "default").then_some(name.as_str());
            // A user with `nopass` takes any password.
            (user, rules.iter().find_map(|rule| rule.strip_prefix('>')).or(user))
        })
    }
}

/// Splits a line of `redis.conf` into words, by the rules of `sdssplitargs`.
fn split(line: &str) -> Vec<String> {
    let (mut words, mut word, mut quote) = (Vec::new(), None::<Vec<u8>>, None);
    let mut rest = line.as_bytes();
    let digit = |byte: &u8| char::from(*byte).to_digit(16).unwrap_or_default() as u8;
    loop {
        let (byte, length) = match (quote, rest) {
            (_, []) => break,
            (None, [space, ..]) if space.is_ascii_whitespace() => {
                words.extend(word.take());
                rest = &rest[1..];
                continue;
            }
            (Some(b'"'), [b'\\', b'x', high, low, ..]) if high.is_ascii_hexdigit() && low.is_ascii_hexdigit() => {
                (Some((digit(high) << 4) | digit(low)), 4)
            }
            (Some(b'"'), [b'\\', letter, ..]) => {
                (Some(b"nrtba".iter().position(|it| it == letter).map_or(*letter, |at| b"\n\r\t\x08\x07"[at])), 2)
            }
            (Some(b'\''), [b'\\', b'\'', ..]) => (Some(b'\''), 2),
            (_, [mark @ (b'"' | b'\''), ..]) if quote.is_none_or(|open| open == *mark) => {
                quote = quote.xor(Some(*mark));
                (None, 1)
            }
            (_, [byte, ..]) => (Some(*byte), 1),
        };
        word.get_or_insert_default().extend(byte);
        rest = &rest[length..];
    }
    words.into_iter().chain(word).map(|word| String::from_utf8_lossy(&word).into_owned()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_has_the_quotes_of_redis() {
        assert_eq!(
            split(r#"  requirepass "a \"b\"\x41\n" 'c\'\n' d#e """#),
            ["requirepass", "a \"b\"A\n", "c'\\n", "d#e", ""]
        );
    }

    #[test]
    fn settings_that_lose_writes_get_a_warning() {
        for (options, warns) in [
            ("--appendonly yes", true),
            ("--appendfsync always", true),
            ("--appendonly yes --appendfsync ALWAYS", false),
        ] {
            let words = format!("valkey-server {options}").split(' ').map(String::from).collect();
            let mut draft = ScenarioDraft::new("s.toml".into(), "db".into(), words, 1);
            finish(&mut draft, 6379);
            assert_eq!(draft.warnings == [UNSYNCED], warns, "{options}");
        }
    }

    #[test]
    fn typed_password_is_escaped_in_the_url() {
        let words = ["redis-server", "--requirepass", "a@/\"{name}"].map(String::from).into();
        let clients = finish(&mut ScenarioDraft::new("s.toml".into(), "db".into(), words, 1), 6379);
        assert!(clients.table.contains("url = \"redis://:a%40%2F%22%7Bname%7D@db:6379\"\n"), "{}", clients.table);
    }

    #[test]
    fn the_login_follows_the_last_password_and_the_rules_for_users() {
        for (options, login) in [
            ("--save --port 1", (None, None)),
            ("--requirepass a --save --REQUIREPASS --b", (None, Some("--b"))),
            ("--requirepass a --user reader on >b +@read", (None, Some("a"))),
            ("--user default off --user reader on >a +@read --user app on >b ~* +@all", (Some("app"), Some("b"))),
            ("--requirepass a --user default on nopass +@all", (None, None)),
        ] {
            let words = format!("redis-server {options}").split(' ').map(String::from).collect();
            assert_eq!(
                Config::of(&ScenarioDraft::new("s.toml".into(), "db".into(), words, 1)).login(),
                login,
                "{options}"
            );
        }
    }
}
