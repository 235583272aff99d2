//! A server on loopback for tests, which follows a script.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use super::Server;
use super::link::Deadline;

/// Returns a deadline that a test reaches only if it fails.
pub(super) fn patient() -> Deadline {
    Deadline::after(Duration::from_secs(30))
}

/// Returns a server that refuses each connection. The socket holds its port, and does not listen.
pub(super) fn off(name: &str) -> (Server, impl Sized + use<>) {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
    let socket = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    (Server { name: name.into(), address: socket.local_addr().unwrap() }, (listener, socket))
}

/// It serves until the process ends.
pub(super) struct Scripted {
    pub(super) server: Server,
    notes: Arc<Mutex<Vec<String>>>,
}

impl Scripted {
    /// Runs the script for each connection, in a thread of its own. Its end closes the connection.
    ///
    /// A panic there does not fail the test. So a script notes what it has received, and the test asserts it.
    #[expect(clippy::disallowed_methods, reason = "a real server for a test")]
    pub(super) fn start(name: &str, script: impl Fn(&mut Peer) -> Option<()> + Send + Sync + 'static) -> Scripted {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let address = listener.local_addr().unwrap();
        let (script, notes) = (Arc::new(script), Arc::default());
        let scripted = Scripted { server: Server { name: name.into(), address }, notes: Arc::clone(&notes) };
        thread::spawn(move || {
            for stream in listener.incoming().map_while(Result::ok) {
                stream.set_nodelay(true).unwrap();
                let mut peer = Peer { address, stream: BufReader::new(stream), notes: Arc::clone(&notes) };
                let script = Arc::clone(&script);
                thread::spawn(move || script(&mut peer));
            }
        });
        scripted
    }

    /// Takes what the scripts have noted so far.
    pub(super) fn notes(&self) -> Vec<String> {
        std::mem::take(&mut self.notes.lock().unwrap())
    }
}

/// One connection. A method returns none once the client has closed it.
pub(super) struct Peer {
    /// That of the server.
    pub(super) address: SocketAddr,
    stream: BufReader<TcpStream>,
    notes: Arc<Mutex<Vec<String>>>,
}

impl Peer {
    pub(super) fn take(&mut self, count: usize) -> Option<Vec<u8>> {
        let mut bytes = vec![0; count];
        self.stream.read_exact(&mut bytes).ok().map(|()| bytes)
    }

    /// Returns a line without its end.
    pub(super) fn take_line(&mut self) -> Option<String> {
        self.stream.by_ref().lines().next()?.ok()
    }

    pub(super) fn send(&mut self, bytes: impl AsRef<[u8]>) -> Option<()> {
        self.stream.get_mut().write_all(bytes.as_ref()).ok()
    }

    /// Call it before the answer, so that the note exists when the client returns.
    pub(super) fn note(&self, text: impl Into<String>) {
        self.notes.lock().unwrap().push(text.into());
    }

    /// Stays silent until the client closes the connection.
    pub(super) fn hang(&mut self) -> Option<()> {
        while self.take(1).is_some() {}
        None
    }
}
