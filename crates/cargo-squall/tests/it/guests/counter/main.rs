//! The counter as an executable, with a client for the model, a script, a check, a worker and a proxy.

mod protocols;
mod proxy;
mod service;

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write};
use std::net::ToSocketAddrs;
use std::{env, iter, process, thread};

use service::{PAUSE, ask, count_in, hang, serve};

fn main() -> io::Result<()> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    if let [_, flaw, host, number] = &arguments[..] {
        return proxy::serve(flaw, host, number);
    }
    let [command, word] = &arguments[..] else { panic!("expected a command, and a flaw or a host") };
    match command.as_str() {
        "serve" => return serve(word),
        "serve-redis" => return protocols::serve(word, protocols::redis),
        "serve-postgres" => return protocols::serve(word, protocols::postgres),
        "serve-http" => return protocols::serve(word, protocols::http),
        "follow" => return protocols::follow(word),
        "work" => work(word),
        _ => {}
    }
    let host = &(word.as_str(), 0).to_socket_addrs()?.next().expect("the host has an address").ip().to_string();
    match command.as_str() {
        "forward" => io::stdin().lines().map_while(Result::ok).for_each(|line| println!("{}", ask(host, &line))),
        "add" => tries().for_each(|()| _ = add(host)),
        "add-some" => tries().take(5).for_each(|()| _ = add(host)),
        _ => check(host)?,
    }
    Ok(())
}

/// A worker beside the server. After a restart it ends again and again.
fn work(flaw: &str) -> ! {
    if !proxy::has_run_before() {
        hang();
    }
    thread::park_timeout(4 * PAUSE);
    if flaw == "wrapped_crash" { process::abort() } else { process::exit(1) }
}

fn tries() -> impl Iterator<Item = ()> {
    iter::once(()).chain(iter::repeat_with(|| thread::park_timeout(PAUSE)))
}

/// Notes the try before the request, because a kill can come at any time.
fn add(host: &str) -> Option<u64> {
    let mut notes = File::options().create(true).append(true).open("notes").expect("a client's disk works");
    let mut note = |line: &str| notes.write_all(format!("{line}\n").as_bytes()).expect("a client's disk works");
    note("try");
    let answer = ask(host, "add-and-read 1");
    note(&answer);
    count_in(&answer)
}

/// Waits for a write and a read. No count may have come twice, and none may exceed the tries that can have had an effect.
fn check(host: &str) -> io::Result<()> {
    let last = tries().find_map(|()| add(host));
    let read = tries().find_map(|()| count_in(&ask(host, "read")));
    let notes = fs::read_to_string("notes")?;
    let noted = |word| notes.lines().filter(|line| *line == word).count() as u64;
    let (counts, most) = (Vec::from_iter(notes.lines().filter_map(count_in)), noted("try") - noted("rejected"));
    let distinct = BTreeSet::from_iter(counts.iter().copied());
    if distinct.len() == counts.len() && distinct.last().copied() == last && (last..=Some(most)).contains(&read) {
        return Ok(());
    }
    Err(io::Error::other(format!("read {read:?} after the counts {counts:?} of at most {most} additions")))
}
