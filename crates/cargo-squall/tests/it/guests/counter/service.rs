//! A durable counter, with the flaws of `docs/results/verdicts.md`. It knows nothing of the harness.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::time::Duration;
use std::{iter, process, thread};

/// The time for a connection, a request or an answer.
const PATIENCE: Duration = Duration::from_millis(500);

pub const PAUSE: Duration = Duration::from_millis(200);

/// The exit code by which the server asks for a restart.
pub const TRY_AGAIN: i32 = 75;

pub struct Counter {
    flaw: String,
    has_restarted: bool,
    pub data: Data,
}

#[derive(Clone, Default)]
pub struct Data {
    pub count: u64,
    /// Only the clients of the model `replicated` add some.
    pub elements: Vec<u64>,
}

/// The answer to a write.
pub enum Written {
    /// With the new count.
    Ok(u64),
    Rejected,
    Unknown,
}

/// Answers `read`, `add 1` and `add-and-read 1`, one on each connection.
pub fn serve(flaw: &str) -> io::Result<()> {
    let Some((mut counter, listener)) = Counter::start(flaw)? else { return Ok(()) };
    for mut client in counter.clients(listener) {
        let Ok(request) = read_line(&client) else { continue };
        let mut answer = |line: String| drop(client.write_all((line + "\n").as_bytes()));
        if request == "read" {
            answer(format!("ok {}", counter.read().count));
            continue;
        }
        counter.add(1, None, |written| match written {
            Written::Ok(_) if request == "add 1" => answer("ok".into()),
            Written::Ok(count) => answer(format!("ok {count}")),
            Written::Rejected => answer("rejected".into()),
            Written::Unknown => answer("unknown".into()),
        });
    }
    Ok(())
}

impl Counter {
    /// With any other word than the name of a flaw, it is correct. Returns none if the server must exit.
    pub fn start(flaw: &str) -> io::Result<Option<(Counter, TcpListener)>> {
        let saved = match fs::read("count") {
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            bytes => Some(parse(&bytes?).expect("the file is whole")),
        };
        let mut counter =
            Counter { flaw: flaw.into(), has_restarted: saved.is_some(), data: saved.unwrap_or_default() };
        match counter.late_flaw() {
            "forgets" => counter.data = Data::default(),
            "repeats" if counter.data.count > 0 => {
                counter.data.count += 1;
                counter.data.elements.extend(counter.data.elements.last().copied());
            }
            _ => {}
        }
        // The last process may have ended before its sync.
        save(&counter.data, flaw)?;
        let listener = match counter.late_flaw() {
            "exits" => return Ok(None),
            "deaf" => hang(),
            "loopback" => TcpListener::bind("127.0.0.1:7000")?,
            _ => TcpListener::bind("0.0.0.0:7000")?,
        };
        if let flaw @ ("crash_loop" | "clean_loop") = counter.late_flaw() {
            let code = if flaw == "crash_loop" { TRY_AGAIN } else { 0 };
            thread::Builder::new().spawn(move || {
                thread::park_timeout(PATIENCE);
                process::exit(code)
            })?;
        }
        if counter.late_flaw() == "closes_port" {
            listener.set_nonblocking(true)?;
        }
        Ok(Some((counter, listener)))
    }

    /// Returns each connection. A listener that does not block is closed after a second.
    pub fn clients(&self, listener: TcpListener) -> impl Iterator<Item = TcpStream> + use<> {
        let tries = if self.late_flaw() == "closes_port" { 10 } else { usize::MAX };
        let accept = move |_| match listener.accept() {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                thread::park_timeout(PAUSE / 2);
                None
            }
            result => result.ok().map(|(client, _)| client),
        };
        // The chain drops its first part at the end, and so the listener.
        (0..tries).filter_map(accept).chain(iter::from_fn(|| hang()))
    }

    pub fn read(&self) -> Data {
        let Data { count, mut elements } = self.data.clone();
        match self.late_flaw() {
            "hangs" => hang(),
            "invents" => Data { count: count + 1_000, elements: [elements, vec![7]].concat() },
            _ if self.flaw == "stale" => {
                elements.pop();
                Data { count: count.saturating_sub(1), elements }
            }
            _ => Data { count, elements },
        }
    }

    pub fn add(&mut self, amount: u64, element: Option<u64>, answer: impl FnOnce(Written)) {
        let mut new = self.data.clone();
        new.count += amount;
        new.elements.extend(element);
        match self.late_flaw() {
            "hangs" => hang(),
            "read_only" => answer(Written::Rejected),
            _ if self.flaw == "answers_first" => {
                answer(Written::Ok(new.count));
                self.replace(new);
            }
            _ => answer(self.replace(new)),
        }
    }

    fn replace(&mut self, new: Data) -> Written {
        let written = match save(&new, &self.flaw) {
            Ok(()) => Written::Ok(new.count),
            Err(_) if self.flaw == "false_rejection" => Written::Rejected,
            // The file may have the new data.
            Err(_) => return Written::Unknown,
        };
        self.data = new;
        written
    }

    /// Most flaws show only after a restart.
    pub fn late_flaw(&self) -> &str {
        if self.has_restarted { &self.flaw } else { "" }
    }
}

fn parse(bytes: &[u8]) -> Option<Data> {
    let mut numbers =
        str::from_utf8(bytes).ok()?.strip_prefix("count ")?.strip_suffix('\n')?.split(' ').map(str::parse);
    Some(Data { count: numbers.next()?.ok()?, elements: numbers.collect::<Result<_, _>>().ok()? })
}

fn save(Data { count, elements }: &Data, flaw: &str) -> io::Result<()> {
    let elements = String::from_iter(elements.iter().map(|element| format!(" {element}")));
    let replace = || {
        let mut file = File::create("new")?;
        file.write_all(format!("count {count}{elements}\n").as_bytes())?;
        if flaw != "unsynced_file" {
            file.sync_all()?;
        }
        fs::rename("new", "count")?;
        if flaw == "unsynced_name" { Ok(()) } else { File::open(".")?.sync_all() }
    };
    let result = replace();
    if result.is_err() && ["late_abort", "late_exit"].contains(&flaw) {
        let mut successes = 0;
        while successes < 50 {
            successes = if replace().is_ok() { successes + 1 } else { 0 };
            thread::park_timeout(PAUSE / 2);
        }
        if flaw == "late_abort" { process::abort() } else { process::exit(2) }
    }
    result
}

pub fn hang() -> ! {
    loop {
        thread::park();
    }
}

/// Returns `ok`, `ok COUNT`, `rejected` or `unknown`.
pub fn ask(host: &str, request: &str) -> String {
    let address = format!("{host}:7000").parse().expect("an address");
    let Ok(mut server) = TcpStream::connect_timeout(&address, PATIENCE) else { return "rejected".into() };
    let answer = server.write_all(format!("{request}\n").as_bytes()).and_then(|()| read_line(&server));
    answer.unwrap_or_else(|_| "unknown".into())
}

pub fn count_in(answer: &str) -> Option<u64> {
    answer.strip_prefix("ok ")?.parse().ok()
}

fn read_line(stream: &TcpStream) -> io::Result<String> {
    let mut line = String::new();
    stream.set_read_timeout(Some(PATIENCE))?;
    BufReader::new(stream).read_line(&mut line)?;
    line.strip_suffix('\n').map(str::to_owned).ok_or(io::ErrorKind::UnexpectedEof.into())
}
