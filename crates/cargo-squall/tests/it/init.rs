//! `squall init`.

use crate::folder::Folder;

#[test]
fn init_finds_the_port_and_the_folder_and_overwrites_nothing() {
    let folder = Folder::with("");
    let server = r#"sh -ec 'cd $0; mkdir /wal /wal/a; : "{a: 1}" --help; exec /.scenario/_/_/_/_/service serve register sound' /srv/data"#;
    folder.run(&format!("squall init db.toml -- {server}")).shows(0, ":7000\ndata:    /srv/data, /wal\n");
    folder.run("cat db.toml").shows(0, "folders = [\"/srv/data\"]\nready.port = 7000\n");
    folder.run("squall run db.toml").shows(64, "fill in put() and get()");

    // Each client has a register of its own, which the checker must refuse.
    folder.run(r"sed -i 's/echo .*fill in.*/echo $1 > v/; s/^    false/cat v || :/' db-client.sh").shows(0, "");
    folder.run("squall run db.toml").shows(1, "db::linearizability");
    folder.run("sed -i 's/count = 2/count = 1/' db.toml; squall run db.toml").shows(0, "0 rejected, 0 unknown");

    folder.run(&format!("squall init db.toml -- {server}")).shows(64, "\"db.toml\" exists");
    folder.run(&format!("rm db.toml; squall init db.toml -- {server}")).shows(64, "\"db-client.sh\" exists");
    folder.run("grep -c 'cat v' db*").shows(0, "1\n");
}

#[test]
fn init_tells_a_file_from_a_folder_and_keeps_placeholders() {
    let server = "sh -ec ': > $0; cd $1; exec /.scenario/_/_/_/_/service listen 53' /journal/db '/of-{name}'";
    Folder::with("")
        .run(&format!("squall init -- {server} 2>&1 && cat sh.toml"))
        .shows(0, r#"folders = ["/journal", "/of-{name}"]"#);
}

#[test]
fn init_of_a_useless_command_says_why_in_one_line() {
    let folder = Folder::with("");
    for (command, line) in [
        ("sleep 999", "sleep did not listen on any port within 60s"),
        ("true", "true must stay in the foreground, but called exit(0)"),
        ("sh -c 'echo bad flag; exit 2'", "sh called exit(2) after the line \"bad flag\""),
        ("./absent", "cannot run \"./absent\""),
    ] {
        assert_eq!(folder.run(&format!("squall init -- {command}")).shows(64, line).text.lines().count(), 1);
    }
    assert_eq!(folder.run("ls").text, "s.toml\nservice\n");
}

#[test]
fn init_of_a_failed_boot_shows_the_log_and_the_absent_calls() {
    let folder = Folder::with("");
    folder.write(
        "absent.c",
        "#include <unistd.h>\nint main(void) { write(2, \"one\\ntwo\\n\", 8); return acct(0) ? 3 : 4; }",
    );
    let ended = folder.run("cc -w absent.c -o absent && squall init -- ./absent");
    ended.shows(64, "called exit(3) after the line \"two\"\n  log:     one\n  log:     two\n  absent:  acct");
}

#[test]
fn init_knows_redis_by_its_answer_and_copies_no_password_from_its_file() {
    let folder = Folder::with("");
    folder.compile("greeter", &[]);
    folder.write("db.conf", "requirepass old\nrequirepass \"a@/\\\"{name}\"\n");
    let ended = folder.run("squall init -- ./greeter 6000 -DENIED --include db.conf");
    ended.shows(0, "speaks:  Redis on port 6000\nadded:   --protected-mode no");
    // It only greets, and the report must not call that a working scenario.
    ended.shows(0, "warning: the scenario fails without faults: ").shows(0, "next:    `squall run greeter.toml`");
    let written = folder.run("cat greeter.toml");
    written.shows(0, "\"--requirepass\", \"made-up-for-tests").shows(0, "url = \"redis://:made");
    assert!(!written.text.contains("%7Bname"), "{}", written.text);
}

#[test]
fn init_for_http_says_what_it_tests_and_its_templates_are_valid() {
    let folder = Folder::with("");
    folder.compile("greeter", &[]);
    let ended = folder.run("squall init web.toml -- ./greeter 80 'HTTP/1.1 404 Not Found'");
    ended
        .shows(0, "speaks:  HTTP on port 80\ntests:   only that")
        .shows(0, "wrote:   web.toml\nnext:    `squall fuzz web.toml`");
    folder.run(r"sed -i '/^# \[clients\]/,$s/^# *//' web.toml; squall list web.toml").shows(0, "linearizability");
}

#[test]
fn init_writes_a_cluster_with_the_group_that_its_command_names() {
    let folder = Folder::with("");
    let server =
        r#"sh -ec '[ $0 = db1,db2,db3 ]; cd $1; exec /.scenario/_/_/_/_/service listen 53' '{db.names}' '/of-{name}'"#;
    folder.run(&format!("squall init --nodes 3 -- {server}")).shows(0, "wrote:   sh.toml, sh-client.sh");
    let text = folder.run("cat sh.toml");
    text.shows(0, "[nodes.db]\ncount = 3\n").shows(0, r#"["./sh-client.sh", "{db.names}", 53]"#);
    let answers = r"sed -i 's/^    false/echo $host | tr -d db/' sh-client.sh; yes read | head -4 | sh sh-client.sh db1,db2,db3 53";
    folder.run(answers).shows(0, "ok 1\nok 2\nok 3\nok 1\n");
    folder
        .run("squall init py.toml --client python -- ./service listen 53 2>&1 && cat py.toml")
        .shows(0, "\"py-client.py\", \"py1\", 53]");
}
