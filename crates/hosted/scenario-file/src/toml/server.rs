//! The key `server`, which stands for the other keys of a well-known server.

use programs::postgres::INITDB_OPTIONS;

use super::syntax;
use crate::inputs::InputFiles;
use crate::keys::tree::{SyntaxNode, SyntaxValue};
use crate::mistake::{KeyPosition, Mistake, Problem};

/// A server that applications depend on. Its users have no password or the default one, so a scenario needs no secret.
pub(crate) struct KnownServer {
    /// That of its URLs, which is also the name of its group in a new scenario. Then those of its relatives.
    pub(crate) schemes: &'static [&'static str],
    pub(crate) name: &'static str,
    pub(crate) port: u16,
    /// Debian's package.
    package: &'static str,
    /// The first one that is installed counts.
    programs: &'static [&'static str],
    /// It has the placeholders `$PROGRAM`, `$PORT`, `$USER` and `$DATABASE`, and `$FOLDER` for MariaDB's name of that.
    keys: &'static str,
    /// The user and the database for a URL without them.
    defaults: [&'static str; 2],
}

pub(crate) const SERVERS: [KnownServer; 4] = [
    KnownServer {
        schemes: &["postgres", "postgresql"],
        name: "PostgreSQL",
        port: 5432,
        package: "postgresql",
        programs: &["postgres"],
        keys: r#"
            init = ["sh", "-ec", '"$(dirname "$(readlink -f "$0")")/initdb" $INITDB /data; "$0" --single -F -D /data template1 < init.sql', "$PROGRAM"]
            files."init.sql" = "CREATE ROLE \"$USER\" LOGIN SUPERUSER\nCREATE DATABASE \"$DATABASE\" OWNER \"$USER\"\n"
            files."hba.conf" = "host all all all trust\n"
            # Squall often waits for minutes of virtual time, and an idle server should not work meanwhile.
            command = [
                "$PROGRAM", "-D", "/data", "-h", "*", "-p", $PORT, "-k", "", "-c", "hba_file=/sim/hba.conf", "-c", "shared_buffers=4MB",
                "-c", "autovacuum=off", "-c", "bgwriter_delay=10s", "-c", "wal_writer_delay=10s", "-c", "checkpoint_timeout=1d",
                "-c", "max_logical_replication_workers=0",
            ]
            folders = ["/data"]
            stop_signal = "SIGINT"
            ready = "database system is ready to accept"
        "#,
        defaults: ["postgres", "postgres"],
    },
    KnownServer {
        schemes: &["mysql", "mariadb"],
        name: "MariaDB",
        port: 3306,
        package: "mariadb-server",
        programs: &["mariadbd"],
        keys: r#"
            command = [
                "$PROGRAM", "--no-defaults", "--datadir=/data", "--socket=/tmp/mysql.sock", "--port=$PORT", "--skip-grant-tables",
                "--skip-name-resolve", "--character-set-server=utf8mb4", "--innodb-log-file-size=8M", "--innodb-buffer-pool-size=16M",
            ]
            folders = ["/data", "/data/$FOLDER"]
            ready = "ready for connections"
        "#,
        defaults: ["root", "test"],
    },
    KnownServer {
        schemes: &["redis", "valkey"],
        name: "Redis",
        port: 6379,
        package: "redis-server",
        programs: &["redis-server", "valkey-server"],
        keys: r#"
            command = ["$PROGRAM", "--port", $PORT, "--protected-mode", "no", "--save", "", "--hz", 1]
            ready.port = $PORT
        "#,
        defaults: ["default", "0"],
    },
    KnownServer {
        schemes: &["amqp"],
        name: "RabbitMQ",
        port: 5672,
        package: "rabbitmq-server",
        // Debian's program in `PATH` only changes the user.
        programs: &["/usr/lib/rabbitmq/bin/rabbitmq-server", "rabbitmq-server"],
        keys: r#"
            command = ["$PROGRAM"]
            env.HOME = "/data"
            env.LANG = "C.UTF-8"
            env.RABBITMQ_CONFIG_FILE = "/sim/rabbitmq.conf"
            env.RABBITMQ_ENABLED_PLUGINS_FILE = "/data/plugins"
            env.RABBITMQ_LOGS = "-"
            env.RABBITMQ_LOG_BASE = "/data"
            env.RABBITMQ_MNESIA_BASE = "/data"
            # An idle scheduler of Erlang spins by default.
            env.RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS = "-setcookie test +sbwt none +sbwtdcpu none +sbwtdio none"
            files."rabbitmq.conf" = "loopback_users = none\nlisteners.tcp.default = $PORT\ndefault_vhost = $DATABASE\n"
            folders = ["/data"]
            ready = "Server startup complete"
        "#,
        defaults: ["guest", "/"],
    },
];

/// Gives each group with the key `server` the keys that it stands for, unless the group has them itself.
pub(super) fn expand(file: &mut SyntaxNode, inputs: &mut InputFiles) -> Result<(), Mistake> {
    let groups = entries(file).and_then(|it| entries(it.get_mut("nodes")?));
    for group in groups.into_iter().flat_map(|it| it.values_mut()) {
        let Some(url) = entries(group).and_then(|it| it.get("server").cloned()) else { continue };
        let mut keys = syntax::parse(&keys_of(&url, inputs)?).expect("the keys of a known server are valid");
        move_to(&mut keys, &url.at);
        add_missing(group, keys);
    }
    Ok(())
}

fn keys_of(url: &SyntaxNode, inputs: &mut InputFiles) -> Result<String, Mistake> {
    let form = r"^([a-z]+)://(?:([\w.-]+)@)?localhost(?::([1-9]\d*))?(?:/([\w][\w.-]*)?)?$";
    let parts =
        url.string().and_then(|text| regex_lite::Regex::new(form).expect("the pattern is valid").captures(text));
    let server = parts.as_ref().and_then(|parts| SERVERS.iter().find(|it| it.schemes.contains(&&parts[1])));
    let (parts, server) = parts.zip(server).ok_or_else(|| {
        url.at.expected("a URL without a password, such as postgres://USER@localhost:5432/DATABASE, or one with mysql, redis or amqp")
    })?;
    let port = parts
        .get(3)
        .map_or(Ok(server.port), |it| it.as_str().parse())
        .map_err(|_| url.at.expected("a port below 65536"))?;
    let program = server.programs.iter().find_map(|name| inputs.executable(name).ok().flatten());
    let program = program.ok_or_else(|| {
        let KnownServer { name, package, .. } = server;
        url.at.refuse(Problem::Refused(format!(
            "{name} is not installed; on Debian and Ubuntu, its package is `{package}`"
        )))
    })?;
    let [user, database] =
        [(2, 0), (4, 1)].map(|(part, at)| parts.get(part).map_or(server.defaults[at], |it| it.as_str()));
    let program = serde_json::Value::from(program.to_string_lossy()).to_string();
    let values = [
        ("\"$PROGRAM\"", &*program),
        ("$INITDB", INITDB_OPTIONS),
        ("$PORT", &port.to_string()),
        ("$USER", user),
        ("$DATABASE", database),
        ("$FOLDER", &database.replace('-', "@002d").replace('.', "@002e")),
    ];
    // The application is under test, and the faults of its connections cover an outage of the server.
    Ok(values.iter().fold(format!("faults = false\n{}", server.keys), |keys, (name, value)| keys.replace(name, value)))
}

fn entries(node: &mut SyntaxNode) -> Option<&mut std::collections::BTreeMap<String, SyntaxNode>> {
    if let SyntaxValue::Map(entries) = &mut node.value { Some(entries) } else { None }
}

/// Lets a mistake in any part of a value name this position.
fn move_to(node: &mut SyntaxNode, at: &KeyPosition) {
    node.at = at.clone();
    match &mut node.value {
        SyntaxValue::List(items) => items.iter_mut().for_each(|it| move_to(it, at)),
        SyntaxValue::Map(entries) => entries.values_mut().for_each(|it| move_to(it, at)),
        _ => {}
    }
}

fn add_missing(own: &mut SyntaxNode, usual: SyntaxNode) {
    let (Some(own), SyntaxValue::Map(usual)) = (entries(own), usual.value) else { return };
    for (key, value) in usual {
        match own.get_mut(&key) {
            Some(own) if key != "ready" => add_missing(own, value),
            Some(_) => {}
            None => _ = own.insert(key, value),
        }
    }
}
