//! As much of Redis, PostgreSQL and HTTP as the built-in clients need for the counter. Each connection has a thread.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream, ToSocketAddrs};
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;

use super::service::{Counter, PAUSE, Written};

/// The requests that the rate limit has left for this second.
static ALLOWED: AtomicU32 = AtomicU32::new(u32::MAX);

pub struct Connection(BufReader<TcpStream>);

pub fn serve(flaw: &str, talk: fn(Connection, &Mutex<Counter>) -> io::Result<()>) -> io::Result<()> {
    let Some((counter, listener)) = Counter::start(flaw)? else { return Ok(()) };
    if flaw == "rate_limit" {
        thread::Builder::new().spawn(|| {
            loop {
                ALLOWED.store(2, Relaxed);
                thread::park_timeout(5 * PAUSE);
            }
        })?;
    }
    accept(counter.clients(listener), &Arc::new(Mutex::new(counter)), talk)
}

/// Serves a copy of the elements of `db1`, in the protocol of Redis.
pub fn follow(flaw: &str) -> io::Result<()> {
    let (elements, gives_up) = (Arc::new(Mutex::new(Vec::new())), flaw == "deserted");
    let (copy, primary) = (Arc::clone(&elements), "db1:7000".to_socket_addrs()?.next().expect("an address"));
    let pull = move || -> io::Result<()> {
        let stream = TcpStream::connect_timeout(&primary, 5 * PAUSE)?;
        stream.set_read_timeout(Some(5 * PAUSE))?;
        let mut primary = Connection(BufReader::new(stream));
        loop {
            primary.send(array(["SMEMBERS"]));
            let elements = primary.array()?;
            *locked(&copy) = elements;
            thread::park_timeout(2 * PAUSE);
        }
    };
    thread::Builder::new().spawn(move || {
        while pull().is_err_and(|error| !gives_up || error.kind() == io::ErrorKind::ConnectionRefused) {
            thread::park_timeout(2 * PAUSE);
        }
    })?;
    accept(TcpListener::bind("0.0.0.0:7000")?.incoming().flatten(), &elements, |mut client, elements| {
        loop {
            let reply = match client.array()?[0].as_str() {
                "ROLE" => array(["slave"]),
                "DEL" => "-READONLY this is a replica\r\n".into(),
                _ => array(locked(elements).iter()),
            };
            client.send(reply);
        }
    })
}

pub fn redis(mut client: Connection, counter: &Mutex<Counter>) -> io::Result<()> {
    loop {
        let words = client.array()?;
        let element = match words[0].as_str() {
            "INCRBY" => None,
            "SADD" => words[2].parse().ok(),
            read => {
                let data = locked(counter).read();
                client.send(match read {
                    "ROLE" => array(["master"]),
                    "GET" => bulk(data.count),
                    "SMEMBERS" => array(data.elements),
                    _ => "-ERR unknown command\r\n".into(),
                });
                continue;
            }
        };
        locked(counter).add(1, element, |written| match written {
            Written::Ok(count) => client.send(format!(":{count}\r\n")),
            Written::Rejected => client.send("-MISCONF the disk has failed\r\n"),
            Written::Unknown => client.send("-ERR the disk has failed\r\n"),
        });
    }
}

/// A transaction adds at its commit, and fails there if another one has been faster.
pub fn postgres(mut client: Connection, counter: &Mutex<Counter>) -> io::Result<()> {
    let message = |kind: u8, body: &[u8]| [&[kind][..], &(body.len() as u32 + 4).to_be_bytes(), body].concat();
    let row =
        |text: String| message(b'D', &[&[0, 1][..], &(text.len() as u32).to_be_bytes(), text.as_bytes()].concat());
    let ended = |kind, text: &str| [message(kind, text.as_bytes()), message(b'Z', b"I")].concat();
    client.message()?;
    client.send(ended(b'R', "\0\0\0\0"));
    let (mut replies, mut status, mut seen) = (Vec::new(), b'I', None);
    loop {
        let (kind, body) = (client.bytes(1)?[0], client.message()?);
        let sql = String::from_utf8_lossy(&body);
        match (kind, sql.trim_start_matches('\0').split([' ', '\0']).next().unwrap_or_default()) {
            (b'P', "COMMIT" | "ROLLBACK") => {
                while client.bytes(1)? != b"S" {
                    client.message()?;
                }
                client.message()?;
                status = b'I';
                let mut counter = locked(counter);
                match seen.take().filter(|_| sql.contains("COMMIT")) {
                    None => client.send(ended(b'C', "COMMIT\0")),
                    Some(seen) if seen != counter.data.count => client.send(ended(b'E', "SERROR\0C40001\0\0")),
                    Some(_) => counter.add(1, None, |written| match written {
                        Written::Ok(_) => client.send(ended(b'C', "COMMIT\0")),
                        Written::Rejected => client.send(ended(b'C', "ROLLBACK\0")),
                        Written::Unknown => client.send(ended(b'E', "SERROR\0C58030\0\0")),
                    }),
                }
            }
            (b'P', verb) => {
                match verb {
                    "BEGIN" => status = b'T',
                    "SHOW" => replies.extend(row("off".into())),
                    "SELECT" => replies.extend(row(locked(counter).read().count.to_string())),
                    "UPDATE" => replies.extend(row((*seen.insert(locked(counter).data.count) + 1).to_string())),
                    _ => {}
                }
                replies.extend(message(b'C', format!("{verb}\0").as_bytes()));
            }
            (b'S', _) => client.send([std::mem::take(&mut replies), message(b'Z', &[status])].concat()),
            _ => {}
        }
    }
}

/// `GET /` reads, and `POST /1` adds. Behind a failover only one proxy leads, and a restart gives that role to the other one.
pub fn http(mut client: Connection, counter: &Mutex<Counter>) -> io::Result<()> {
    let response = |status: u16, count: u64| format!("HTTP/1.1 {status} \r\nContent-Length: 8\r\n\r\n{count:8}");
    let flaw = locked(counter).late_flaw().to_owned();
    let (leader, mut is_standby) = (if flaw == "failover" { "2" } else { "1" }, false);
    loop {
        let mut request = client.line()?;
        if let Some(number) = request.strip_prefix("PROXY ") {
            (is_standby, request) = (number != leader, client.line()?);
        }
        // The URL names the group, so a virtual host need not know its node.
        let mut is_misdirected = false;
        while let Some(header) = Some(client.line()?).filter(|line| !line.is_empty()) {
            is_misdirected |= header.starts_with("Host: db1");
        }
        let left = ALLOWED.fetch_update(Relaxed, Relaxed, |left| left.checked_sub(1));
        let refusal = match &*flaw {
            _ if is_misdirected => Some(response(421, 0)),
            _ if is_standby => Some(response(503, 0)),
            _ if left.is_err() => Some(response(429, 0)),
            "throttled" => Some(response(429, 0)),
            "one_of_four" if left.is_ok_and(|left| left % 16 < 4) => Some(response(500, 0)),
            "redirect_loop" => Some("HTTP/1.1 302 \r\nLocation: /\r\nContent-Length: 0\r\n\r\n".into()),
            "cut" | "stalls" => Some("HTTP/1.1 200 \r\nContent-Length: 8\r\n\r\n".into()),
            _ => None,
        };
        if let Some(refusal) = refusal {
            client.send(refusal);
            if flaw == "cut" { return Ok(()) } else { continue }
        }
        match request.strip_prefix("POST /").and_then(|rest| rest.split(' ').next()?.parse().ok()) {
            Some(amount) => locked(counter).add(amount, None, |written| match written {
                Written::Ok(count) => client.send(response(200, count)),
                Written::Rejected => client.send(response(503, 0)),
                Written::Unknown => client.send(response(500, 0)),
            }),
            None => client.send(response(200, locked(counter).read().count)),
        }
    }
}

fn accept<T: Send + Sync + 'static>(
    clients: impl Iterator<Item = TcpStream>,
    state: &Arc<T>,
    talk: fn(Connection, &T) -> io::Result<()>,
) -> io::Result<()> {
    for stream in clients {
        let state = Arc::clone(state);
        thread::Builder::new().spawn(move || talk(Connection(BufReader::new(stream)), &state))?;
    }
    Ok(())
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn bulk(value: impl ToString) -> String {
    let text = value.to_string();
    format!("${}\r\n{text}\r\n", text.len())
}

fn array(items: impl IntoIterator<Item: ToString>) -> String {
    let items = Vec::from_iter(items.into_iter().map(bulk));
    format!("*{}\r\n{}", items.len(), items.concat())
}

impl Connection {
    /// An error shows at the next read.
    fn send(&mut self, bytes: impl AsRef<[u8]>) {
        drop(self.0.get_mut().write_all(bytes.as_ref()));
    }

    fn line(&mut self) -> io::Result<String> {
        let mut line = String::new();
        self.0.read_line(&mut line)?;
        line.strip_suffix("\r\n").map(str::to_owned).ok_or(io::ErrorKind::UnexpectedEof.into())
    }

    fn bytes(&mut self, count: usize) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; count];
        self.0.read_exact(&mut bytes).map(|()| bytes)
    }

    /// Reads an array of Redis.
    fn array(&mut self) -> io::Result<Vec<String>> {
        let count = self.line()?[1..].parse().map_err(io::Error::other)?;
        (0..count).map(|_: usize| self.line().and_then(|_| self.line())).collect()
    }

    /// Reads the length and the body of a message of PostgreSQL.
    fn message(&mut self) -> io::Result<Vec<u8>> {
        let length = u32::from_be_bytes(self.bytes(4)?.try_into().expect("four bytes"));
        self.bytes(length as usize - 4)
    }
}
