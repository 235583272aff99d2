//! A rolling restart of three real nodes under load.

use std::sync::Arc;
use std::time::Duration;

use node::{HttpClient, Overview};
use tokio::sync::RwLock;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use crate::operations::send;
use crate::processes::{Site, eventually};

const NODES: u16 = 3;
const PARTITIONS: u16 = 16;

#[tokio::test]
async fn rolling_restart_fails_no_request() {
    let site = Site::new("restarts");
    // The machine may be busy, so no request runs out of time.
    (1..=NODES).for_each(|node| site.configure(node, NODES, "[tuning]\ntimeout_ms = 60_000"));
    let mut nodes: Vec<_> = (1..=NODES).map(|node| site.serve(node)).collect();
    for partition in 0..PARTITIONS {
        send("PUT", &site.http(1), &format!("/kv/{partition}/key"), "").await;
    }
    let entrance = Arc::new(RwLock::new(Some(2)));
    let clients: JoinSet<_> = (0..PARTITIONS).map(|it| write(site.clone(), it, Arc::clone(&entrance))).collect();
    for (node, process) in (1..=NODES).zip(&mut nodes) {
        // Like a load balancer, this drains a node before its stop.
        *entrance.write().await = Some(node % NODES + 1);
        let leads = async || {
            let overview = Overview::fetch(&site.http(node)).await.ok()?;
            (0..PARTITIONS).find(|it| overview.leader_of(&it.to_string()).is_some_and(|leader| leader.0 == node))
        };
        eventually("a leadership of the next node", leads).await;
        sleep(Duration::from_secs(1)).await;
        process.signal("TERM");
        assert_eq!(process.exit_code().await, Some(0), "{}", process.output());
        *process = site.serve(node);
        send("GET", &site.http(node), "/kv/0/key", "").await;
    }
    sleep(Duration::from_secs(1)).await;
    *entrance.write().await = None;
    let waits = clients.join_all().await.concat();
    println!(
        "{} writes, none has failed; the longest wait is {:.0?}",
        waits.len(),
        waits.iter().max().expect("writes")
    );
}

/// Writes and reads one key, again and again. Returns the time of each write.
async fn write(site: Site, partition: u16, entrance: Arc<RwLock<Option<u16>>>) -> Vec<Duration> {
    let (client, mut waits) = (HttpClient::new(Duration::from_secs(60)), Vec::new());
    while let Some(node) = *entrance.read().await {
        let target = format!("{}/kv/{partition}/key", site.http(node));
        let (value, start) = (waits.len().to_string(), Instant::now());
        assert_eq!(client.send("PUT", &target, &value).await, Ok((204, String::new())));
        waits.push(start.elapsed());
        assert_eq!(client.send("GET", &target, "").await, Ok((200, value)));
        sleep(Duration::from_millis(20)).await;
    }
    waits
}
