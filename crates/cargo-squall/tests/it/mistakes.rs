//! Files with a mistake, and files as editors save them.

use crate::folder::{Folder, service};

const NODE: &str = "[nodes.db]\ncommand = ['./service']\n";

#[test]
fn a_mistake_gets_one_line() {
    let node = |rest: &str| format!("{NODE}{rest}");
    let command = |words: &str| format!("[nodes.db]\ncommand = {words}");
    let clients = |rest: &str| node(&format!("[clients]\ncommand = ['./service']\n{rest}"));
    let http = |rest: &str| node(&format!("[clients]\nurl = 'http://db'\nrequests.read.path = '/'\n{rest}"));
    for (scenario, cause) in [
        (String::new(), "line 1: nodes: expected at least one table"),
        ("[nodes]".into(), "expected at least one table [nodes.NAME]"),
        (node("cuont = 3"), "line 3: nodes.db.cuont: unknown key `cuont`, did you mean `count`?"),
        (node("count = [3, 2]"), "line 3: nodes.db.count: expected one value, or [LOWEST, HIGHEST]"),
        (node("count = 0"), "line 3: nodes.db.count: expected 1 to 100; received 0"),
        (
            node("versions = [{ name = 'a b' }]"),
            "line 3: nodes.db.versions.name: version \"a b\": expected 1 to 40 letters",
        ),
        (node("versions = [{ name = '1' }, { name = '1' }]"), "two versions are called \"1\""),
        (node("versions = [{ name = '1', executable = 'x', command = ['x'] }]"), "but not both"),
        (
            node("versions = [{ name = '1', executable = './old' }]"),
            "line 3: nodes.db.versions.executable: cannot run \"./old\"",
        ),
        (node("rollback = 'always'"), "line 3: nodes.db.rollback: expected two or more `versions` beside `rollback`"),
        (node("user = 'root:'"), "line 3: nodes.db.user: expected USER or USER:GROUP"),
        (node("user = -1"), "each a name or a 32-bit id; received \"-1\""),
        (node("limits.memory = 512"), "limits.memory: expected 16 MiB to 16 TiB; received 512 bytes"),
        (node("limits.memory = '2 gigs'"), "line 3: nodes.db.limits.memory: expected a size such as"),
        (node("limits.open_files = 2_000_000"), "limits.open_files: expected 16 to 1048576; received 2000000"),
        (clients("model = 'map'\nlimits.watches = 0"), "line 6: clients.limits.watches: expected 1 to"),
        (node("ready = '('"), "line 3: nodes.db.ready: expected a regular expression"),
        (node("[faults]\nwithout = ['crush']"), "line 4: faults.without: unknown value `crush`"),
        (node("[knobs]\n'sim.os.splat_ppm' = 1"), "line 4: knobs.sim.os.splat_ppm: expected a knob of Squall"),
        (format!("duration = 5\n{NODE}"), "line 1: duration: expected a time from"),
        (
            format!("copy = ['../s.toml']\n{NODE}"),
            "line 1: copy: expected a file beside this one, or a directory with files; received \"../s.toml\"",
        ),
        (node("[faults]\nstyles = 'long'"), "line 4: faults.styles: expected weights such as"),
        (node("[faults]\nstyles.lung = 1"), "line 4: faults.styles.lung: unknown key `lung`, did you mean `long`?"),
        (node("[faults]\nstyles = { long = 0 }"), "line 4: faults.styles: expected a weight above 0"),
        (node("[goals]\n'new leader' = 'x'"), "line 4: goals.new leader: expected a name of 1 to 40 letters"),
        (node("[goals]\nleader = '('"), "line 4: goals.leader: expected a regular expression"),
        (format!("longest_timeout = '9s'\nduration = '9s'\n{NODE}"), "or one of at least 18s"),
        (format!("longest_timeout = '1h'\n{NODE}"), "line 1: longest_timeout: expected at most 600s"),
        (format!("longest_timeout = '1s'\nfaults.styles = 'classic'\n{NODE}"), "have no long faults"),
        (NODE.replace("db", "DB"), "line 1: nodes.DB: group \"DB\": expected a host name"),
        (command("'./service --fast'"), "line 2: nodes.db.command: expected a list of words"),
        (command("[]"), "expected an executable first"),
        (
            command("['no-such-server']"),
            "line 2: nodes.db.command: cannot run \"no-such-server\": it is in no directory of PATH",
        ),
        (command("['./service', '{adress}']"), "line 2: nodes.db.command: unknown placeholder {adress}"),
        (command("['./service', '{bd.names}']"), "names the group `bd`"),
        (command("['./service', '{db: {name}']"), "expected a `}`"),
        (command("['./service', '{knob.x}']"), "{knob.x}: expected one of the knobs []"),
        (http(""), "line 5: clients.requests.write: this key is missing"),
        (http("requests.write.path = '/'"), "line 6: clients.requests.write: expected {value} in its `path`"),
        (http("requests.write.path = '/{valeu}'"), "line 6: clients.requests.write.path: expected {key}, {value}"),
        (
            http("requests.put.path = '/'"),
            "clients.requests.put: expected one of the verbs `read`, `write`, `swap`, or",
        ),
        (http("requests.read.statuses.4xx = 'no'"), "line 6: clients.requests.read.statuses.4xx: expected a status"),
        (http("model = 'counter'"), "clients.requests: expected a request for `add` or `add-and-read`"),
        (http("").replace("http:", "redis:"), "line 5: clients.requests: expected a `url` beside it that begins"),
        (clients("model = 'stack'"), "line 5: clients.model: unknown value `stack`"),
        (clients("model = 'list-append'"), "line 3: clients.isolation: expected `isolation` with"),
        (clients("model = 'map'\nskip = ['get']"), "line 6: clients.skip: expected some of"),
        (clients(""), "expected a `url`, a `command` with a `model`, or else a `script`"),
        (
            node("[clients]\nscript = ['./service']\ntimeout = '1s'"),
            "line 5: clients.timeout: expected a `model` beside",
        ),
        (format!("duration = '1h'\n{}", clients("model = 'map'\ninterval = '1ms'")), "at most 100000 operations"),
        (command("[\n'./service',\n'{knob.x}',\n]"), "line 4: nodes.db.command: {knob.x}"),
        (node("env.A = '{bd.names}'"), "line 3: nodes.db.env.A: a placeholder names the group `bd`"),
        (
            node("[[nodes.db.versions]]\nname = '1'\n[[nodes.db.versions]]"),
            "line 5: nodes.db.versions.name: this key is missing",
        ),
        (node("fail_on = 1.5"), "line 3: nodes.db.fail_on: expected a text, in quotes; received 1.5"),
        (node("env.A = 2024-01-02"), "line 3: nodes.db.env.A: expected quotes around a date"),
        (node("env.A = 9223372036854775808"), "line 3: nodes.db.env.A: expected an integer of 64 bits"),
        (node("image = './none.tar'"), "line 3: nodes.db.image: image \"./none.tar\": No such file"),
        (format!("faults = []\n{NODE}"), "line 1: faults: expected a table; received a list"),
        (format!("check = [['true'], ['false']]\n{NODE}"), "line 1: check: expected a table"),
        (format!("{} = 1", ["a"; 20].join(".")), "expected at most 8 levels"),
        (format!("x = {}", "[".repeat(100_000)), "line 1: "),
        (node(&"#".repeat(1 << 20)), "expected at most 1 MiB"),
    ] {
        let ended = Folder::with(scenario).fuzz(1);
        ended.shows(64, cause).shows(64, "sim: s.toml: ");
        assert_eq!(ended.text.lines().count(), 1, "{}", ended.text);
    }
}

#[test]
fn lists_for_tables_and_tables_for_words_stay_valid() {
    let plan = |keys: &str| {
        let folder = Folder::with(format!("clients.command = ['./service']\n{keys}\n{NODE}"));
        folder.run("squall explain s.toml --seed 1").shows(0, "").text.clone()
    };
    assert_eq!(
        plan("clients.model.map = {}\nclients.heavy = []\nactions.a = [['true'], 'db']\nsetup = [['true'], '1s']"),
        plan(
            "clients.model = 'map'\nclients.heavy = {}\nactions.a = { command = ['true'], on = 'db' }\n\
             setup = { command = ['true'], timeout = '1s' }"
        )
    );
}

#[test]
fn a_command_without_its_file_gets_one_line() {
    let folder = Folder::with([b'a', 0xff]);
    folder.run("squall fuzz").shows(64, "expected a scenario file");
    folder.run("squall fuzz other.toml").shows(64, "other.toml: No such file");
    folder.run("squall fuzz s.toml").shows(64, "s.toml: expected UTF-8");
    folder.run("squall s.toml").shows(64, "expected a command");
    folder.run("squall --help").shows(0, "history");
}

#[test]
fn a_byte_order_mark_and_line_ends_change_nothing() {
    let digest = |scenario: String| {
        Folder::with(scenario).fuzz(2).shows(0, "").after("s  ").split(' ').next_back().map(str::to_owned)
    };
    let plain = service("counter", "sound");
    assert_eq!(digest(format!("\u{feff}{}", plain.replace('\n', "\r\n"))), digest(plain));
}
