//! Real processes on loopback. The comparison with etcd uses this module too.

use std::fs::{self, File};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{self, Child, Command};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use tokio::time::{sleep, timeout};

pub const PROGRAM: &str = env!("CARGO_BIN_EXE_squall-node");

/// A process with its output in a file. Dropping it sends `SIGKILL`.
pub struct Process {
    child: Child,
    log: PathBuf,
}

impl Process {
    pub fn start(command: &mut Command, log: PathBuf) -> Process {
        let file = || File::options().create(true).append(true).open(&log).expect("the folder is writable");
        let child = command.stdout(file()).stderr(file()).spawn();
        Process { child: child.unwrap_or_else(|error| panic!("{:?}: {error}", command.get_program())), log }
    }

    pub fn signal(&self, name: &str) {
        let sent = Command::new("sh").args(["-c", &format!("kill -{name} {}", self.child.id())]).status();
        assert!(sent.is_ok_and(|status| status.success()), "{}", self.output());
    }

    pub fn is_running(&mut self) -> bool {
        self.child.try_wait().expect("it is a child").is_none()
    }

    pub async fn exit_code(&mut self) -> Option<i32> {
        eventually("the end of a process", async || self.child.try_wait().expect("it is a child")).await.code()
    }

    pub fn output(&self) -> String {
        fs::read_to_string(&self.log).expect("the log is text")
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        _ = self.child.kill();
        _ = self.child.wait();
    }
}

/// The folder and the ports of up to nine nodes in three zones.
#[derive(Clone)]
pub struct Site {
    pub folder: PathBuf,
    pub port: u16,
}

const PORTS: u16 = 30;

impl Site {
    pub fn new(name: &str) -> Site {
        static SITES: AtomicU32 = AtomicU32::new(0);
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("node").join(name);
        _ = fs::remove_dir_all(&folder);
        fs::create_dir_all(&folder).expect("the target folder is writable");
        // The system gives higher ports to outgoing connections, which could take the port of a killed node.
        let next =
            || 10_000 + PORTS * ((process::id() % 700 * 23 + SITES.fetch_add(1, Ordering::Relaxed)) % 700) as u16;
        let is_free = |first: &u16| (*first..first + PORTS).all(|port| TcpListener::bind(("127.0.0.1", port)).is_ok());
        Site { folder, port: std::iter::repeat_with(next).take(700).find(is_free).expect("some ports are free") }
    }

    pub fn http(&self, node: u16) -> String {
        format!("127.0.0.1:{}", self.port + node)
    }

    pub fn peer(&self, node: u16) -> String {
        self.http(10 + node)
    }

    pub fn behind_proxy(&self, node: u16) -> String {
        self.http(20 + node)
    }

    /// Writes the settings of a node, with `more` at their end. The nodes up to `founder_count` are founders.
    pub fn configure(&self, node: u16, founder_count: u16, more: &str) {
        let founder = |id| format!("{{ id = {id}, zone = 'z{}', peer_address = '{}' }},", id % 3, self.peer(id));
        let others = match node <= founder_count {
            true => format!("founders = [{}]", (1..=founder_count).map(founder).collect::<String>()),
            false => format!("contacts = [{{ id = 1, peer_address = '{}' }}]", self.peer(1)),
        };
        let (zone, http, peer) = (node % 3, self.http(node), self.peer(node));
        let text = format!(
            "id = {node}\nzone = 'z{zone}'\ndata = 'n{node}'\nhttp_address = '{http}'\npeer_address = '{peer}'"
        );
        fs::write(self.file(node, ".toml"), format!("{text}\n{others}\n{more}")).expect("the folder is writable");
    }

    pub fn serve(&self, node: u16) -> Process {
        Process::start(
            Command::new(PROGRAM).args(["serve", "--config"]).arg(self.file(node, ".toml")),
            self.file(node, ".log"),
        )
    }

    pub fn file(&self, node: u16, suffix: &str) -> PathBuf {
        self.folder.join(format!("n{node}{suffix}"))
    }
}

/// Waits until `probe` returns something. The limit is long, because the machine may be busy.
pub async fn eventually<T>(expected: &str, mut probe: impl AsyncFnMut() -> Option<T>) -> T {
    let found = async {
        loop {
            match probe().await {
                Some(found) => return found,
                None => sleep(Duration::from_millis(10)).await,
            }
        }
    };
    timeout(Duration::from_secs(60), found).await.unwrap_or_else(|_| panic!("expected {expected} within a minute"))
}
