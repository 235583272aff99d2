//! The commands, as the documents describe them.

use std::fs;
use std::process::Command;

use crate::operations::send;
use crate::processes::{PROGRAM, Process, Site, eventually};

/// Runs `dev` on the folder `new/data` of a site, and waits until it serves.
pub async fn dev(site: &Site, log: &str) -> Process {
    let mut command = Command::new(PROGRAM);
    command.args(["dev", "--port", &(site.port + 1).to_string(), "--data"]).arg(site.folder.join("new/data"));
    let process = Process::start(&mut command, site.folder.join(log));
    send("GET", &site.http(1), "/kv/fruit", "").await;
    process
}

/// Sends the request of a line such as `curl -X PUT host/path -d body`, because a machine may lack `curl`.
async fn curl(line: &str) -> String {
    let (options, body) = line.split_once(" -d ").unwrap_or((line, ""));
    let (method, target) = match options.split_whitespace().collect::<Vec<_>>()[..] {
        ["curl", "-X", method, target] => (method, target),
        ["curl", target] => (if body.is_empty() { "GET" } else { "POST" }, target),
        _ => panic!("unknown options: {line}"),
    };
    send(method, target.trim_matches('\''), "", body.trim_matches('\'')).await.1
}

/// Waits until `status` prints a line with these words.
async fn status_shows(address: &str, words: &str) {
    eventually(words, async || {
        let output = Command::new(PROGRAM).args(["status", address]).output().expect("the program starts");
        let text = String::from_utf8_lossy(&output.stdout);
        text.lines().any(|line| line.split_whitespace().collect::<Vec<_>>().join(" ").contains(words)).then_some(())
    })
    .await;
}

#[tokio::test]
async fn dev_prints_lines_that_work_and_keeps_its_data() {
    let site = Site::new("dev");
    let mut first = dev(&site, "first.log").await;
    let mut printed = Vec::new();
    for line in first.output().lines().filter(|line| line.starts_with("  curl")) {
        printed.push(curl(line).await);
    }
    let page = r#"{"items":[["apple","green"],["banana","yellow"]],"next":null}"#;
    assert_eq!(printed, ["", "red", "", "", "", page]);
    status_shows(&site.http(1), &format!("n3 zone-3 {} active 9", site.http(3))).await;
    let (_, metrics) = send("GET", &site.http(1), "/metrics", "").await;
    assert!(
        metrics.contains("squall_replicas 9\n") && metrics.contains("squall_request_seconds_count{status=\"204\"} 2\n"),
        "{metrics}"
    );

    first.signal("INT");
    assert_eq!(first.exit_code().await, Some(0));
    let _second = dev(&site, "second.log").await;
    assert_eq!(send("GET", &site.http(2), "/kv/fruit", "").await.1, page);
}

#[tokio::test]
async fn new_node_takes_the_data_of_a_removed_one() {
    let site = Site::new("replacement");
    let [mut old, _new] = [1, 2].map(|node| {
        site.configure(node, 1, "[tuning]\nreplicas = 1\nranges = 2\ntick_ms = 30");
        site.serve(node)
    });
    assert_eq!(send("PUT", &site.http(2), "/kv/fruit/apple", "red").await.0, 204);
    assert_eq!(send("DELETE", &site.http(2), "/members/7", "").await, (404, "this node knows no member 7\n".into()));
    let is_admitted = async || send("GET", &site.http(2), "/status", "").await.1.contains(&site.http(2)).then_some(());
    eventually("the admission of n2", is_admitted).await;
    assert_eq!(send("DELETE", &site.http(2), "/members/1", "").await.0, 204);
    assert_eq!(send("DELETE", &site.http(2), "/members/n2", "").await.0, 409);
    status_shows(&site.http(2), "removed 0").await;
    old.signal("TERM");
    assert_eq!(old.exit_code().await, Some(0));
    assert_eq!(send("GET", &site.http(2), "/kv/fruit/apple", "").await.1, "red");
    status_shows(&site.http(2), "removed 0 - no answer").await;
}

#[test]
fn documented_settings_are_valid_and_show_the_defaults() {
    let path = Site::new("documented").file(1, ".toml");
    let blocks = include_str!("../../../../../docs/systems/store.md")
        .split("```")
        .filter_map(|block| block.strip_prefix("toml"));
    fs::write(&path, blocks.collect::<String>()).expect("the folder is writable");
    let settings = node::Settings::read(&path).expect("the settings are valid");
    assert_eq!(format!("{:?}", settings.tuning), format!("{:?}", node::Tuning::default()));
}
