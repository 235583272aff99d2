//! A durable counter, with the flaws of `docs/guides/checking/verdicts.md`. It knows nothing of the harness.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::time::Duration;
use std::{process, thread};

/// The time for a connection, a request or an answer.
const PATIENCE: Duration = Duration::from_millis(500);

pub const PAUSE: Duration = Duration::from_millis(200);

/// The exit code by which the server asks for a restart.
pub const TRY_AGAIN: i32 = 75;

/// Answers `read`, `add 1` and `add-and-read 1`. With any other word than the name of a flaw, it is correct.
pub fn serve(flaw: &str) -> io::Result<()> {
    let saved = match fs::read("count") {
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        bytes => Some(parse(&bytes?).expect("the file is whole")),
    };
    let late_flaw = if saved.is_some() { flaw } else { "" };
    let mut count = match (late_flaw, saved.unwrap_or(0)) {
        ("forgets", _) => 0,
        ("repeats", count @ 1..) => count + 1,
        (_, count) => count,
    };
    // The last process may have ended before its sync.
    save(count, flaw)?;
    let listener = match late_flaw {
        "exits" => return Ok(()),
        "deaf" => hang(),
        "loopback" => TcpListener::bind("127.0.0.1:7000")?,
        _ => TcpListener::bind("0.0.0.0:7000")?,
    };
    if late_flaw == "crash_loop" {
        thread::Builder::new().spawn(|| {
            thread::park_timeout(PATIENCE);
            process::exit(TRY_AGAIN)
        })?;
    }
    for mut client in listener.incoming().flatten() {
        let Ok(request) = read_line(&client) else { continue };
        let done = if request == "add 1" { "ok\n".to_owned() } else { format!("ok {}\n", count + 1) };
        let answer = match request.as_str() {
            _ if late_flaw == "hangs" => hang(),
            "read" if late_flaw == "invents" => format!("ok {}\n", count + 1_000),
            "read" if flaw == "stale" => format!("ok {}\n", count.saturating_sub(1)),
            "read" => format!("ok {count}\n"),
            _ if late_flaw == "read_only" => "rejected\n".into(),
            _ => {
                if flaw == "answers_first" {
                    drop(client.write_all(done.as_bytes()));
                }
                let is_saved = save(count + 1, flaw).is_ok();
                count += u64::from(is_saved || flaw == "false_rejection");
                match is_saved {
                    true => done,
                    false if flaw == "false_rejection" => "rejected\n".into(),
                    // The file may have the new count.
                    false => "unknown\n".into(),
                }
            }
        };
        drop(client.write_all(answer.as_bytes()));
    }
    Ok(())
}

fn parse(bytes: &[u8]) -> Option<u64> {
    str::from_utf8(bytes).ok()?.strip_prefix("count ")?.strip_suffix('\n')?.parse().ok()
}

fn save(count: u64, flaw: &str) -> io::Result<()> {
    let replace = || {
        let mut file = File::create("new")?;
        file.write_all(format!("count {count}\n").as_bytes())?;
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
