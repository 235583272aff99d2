//! What a user would do without a simulation: the cluster of the etcd example on loopback, without faults.

use std::io::{self, BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::Duration;

use crate::shell;
use crate::turns::{Cost, cost_of_children};

/// An installed etcd listens on 127.0.0.1.
const ADDRESSES: [&str; 3] = ["127.0.9.1", "127.0.9.2", "127.0.9.3"];
const CLIENTS: usize = 3;
const OPERATIONS: [&str; 5] = ["put a 1", "get a", "append a 2", "swap a 12 3", "delete a"];

/// It is killed when this value is dropped.
struct Member(Child);

impl Drop for Member {
    fn drop(&mut self) {
        drop(self.0.kill().and_then(|()| self.0.wait()));
    }
}

/// Spreads this many operations over this time.
pub(super) fn etcd(client: &Path, time_ns: u64, operations: u64) -> Result<Cost, String> {
    let data = shell::empty_folder("native")?;
    cost_of_children(|| {
        match run(client, &data, Duration::from_nanos(time_ns / operations.max(1)), operations as usize) {
            Ok(answers) if 10 * answers as u64 >= 9 * operations => Ok(()),
            Ok(answers) => Err(format!("etcd on loopback answered {answers} of {operations} operations")),
            Err(error) => Err(format!("etcd on loopback: {error}")),
        }
    })
}

/// Returns the number of answers.
#[expect(clippy::disallowed_methods, reason = "this side runs in real time")]
fn run(client: &Path, data: &Path, gap: Duration, operations: usize) -> io::Result<usize> {
    let _members = ADDRESSES.iter().map(|address| member(address, data)).collect::<io::Result<Vec<_>>>()?;
    let start = |_| {
        Command::new("/usr/bin/python3")
            .arg(client)
            .arg(ADDRESSES.join(","))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
    };
    let mut clients = (0..CLIENTS).map(start).collect::<io::Result<Vec<_>>>()?;
    for (index, line) in OPERATIONS.iter().cycle().take(operations).enumerate() {
        thread::sleep(gap);
        writeln!(clients[index % CLIENTS].stdin.as_mut().expect("it is a pipe"), "{line}")?;
    }
    let answers = |client: Child| {
        Ok(BufReader::new(&client.wait_with_output()?.stdout[..])
            .lines()
            .map_while(Result::ok)
            .filter(|line| line.starts_with("ok"))
            .count())
    };
    clients.into_iter().map(answers).sum()
}

fn member(address: &str, data: &Path) -> io::Result<Member> {
    let cluster = ADDRESSES.map(|address| format!("{address}=http://{address}:2380")).join(",");
    let [clients, peers] = [2379, 2380].map(|port| format!("http://{address}:{port}"));
    let mut etcd = Command::new("etcd");
    etcd.args(["--name", address, "--initial-cluster", &cluster]).current_dir(data).stderr(Stdio::null());
    etcd.args(["--listen-client-urls", &clients, "--advertise-client-urls", &clients]);
    etcd.args(["--listen-peer-urls", &peers, "--initial-advertise-peer-urls", &peers]).spawn().map(Member)
}
