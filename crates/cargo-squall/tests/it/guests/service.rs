//! A server for each model, with its clients. It knows nothing of the harness.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::time::Duration;
use std::{env, process, thread};

const PATIENCE: Duration = Duration::from_millis(500);

fn main() -> io::Result<()> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["serve", model, quality] => serve(model, quality == "sound"),
        ["forget", model] => fs::write("journal", "").and_then(|()| serve(model, true)),
        ["forward", host] => io::stdin().lines().try_for_each(|line| line.map(|line| println!("{}", ask(host, &line)))),
        ["ask", host, line] => process::exit(i32::from(!ask(host, line).starts_with("ok"))),
        ["replicate", hosts, quality] => replicate(hosts, quality),
        ["spread", hosts] => spread(&hosts.split(',').collect::<Vec<_>>()),
        ["consume", host] => consume(host),
        // It notes each acknowledged addition, and the check demands them all.
        ["add", host] => loop {
            if ask(host, "add 1") == "ok" {
                File::options().create(true).append(true).open("added")?.write_all(b"+")?;
            }
            thread::park_timeout(PATIENCE / 5);
        },
        ["check", host] => {
            let added = fs::read("added").unwrap_or_default().len();
            let count = (0..).find_map(|_| ask(host, "read").strip_prefix("ok ")?.parse::<usize>().ok());
            eprintln!("added {added}, found {count:?}");
            process::exit(i32::from(count < Some(1_000 + added)))
        }
        ["answer", text] => io::stdin().lines().try_for_each(|line| line.map(|_| println!("{text}"))),
        ["listen", port] => {
            let socket = UdpSocket::bind(format!("0.0.0.0:{port}"))?;
            loop {
                socket.recv(&mut [0])?;
            }
        }
        ["bind", address] => UdpSocket::bind(address)?.recv(&mut [0]).map(drop),
        ["send", address] => UdpSocket::bind("0.0.0.0:0")?.send_to(b"x", address).map(drop),
        ["exit", code] => process::exit(code.parse().expect("a number")),
        ref words => {
            words.iter().for_each(|word| println!("{}", fs::read_to_string(word).unwrap_or((*word).to_owned())));
            loop {
                thread::park();
            }
        }
    }
}

/// The server returns all messages of a key, and this client remembers how many it has seen.
fn consume(host: &str) -> io::Result<()> {
    let mut seen = BTreeMap::new();
    for line in io::stdin().lines() {
        let line = line?;
        let answer = ask(host, &line);
        let Some(all) = answer.strip_prefix("ok [") else {
            println!("{answer}");
            continue;
        };
        let (all, seen): (Vec<_>, &mut usize) =
            (all.split([',', ']']).filter(|it| !it.is_empty()).collect(), seen.entry(line).or_default());
        println!("ok [{}]", all.get(std::mem::replace(seen, all.len())..).unwrap_or_default().join(","));
    }
    Ok(())
}

/// Serves a set, and copies the elements of its peers. A `lazy` one does not copy after a restart.
fn replicate(hosts: &str, quality: &str) -> io::Result<()> {
    let is_lazy = quality == "lazy" && fs::exists("journal")?;
    let elements = |host: &str| {
        let answer = ask(host, "read");
        let all = answer.strip_prefix("ok [").unwrap_or_default().split([',', ' ', ']']);
        Vec::from_iter(all.filter(|it| !it.is_empty()).map(str::to_owned))
    };
    thread::scope(|scope| {
        scope.spawn(|| {
            if is_lazy {
                return;
            }
            loop {
                thread::park_timeout(PATIENCE);
                let own = elements("127.0.0.1");
                for element in hosts.split(',').flat_map(elements).filter(|it| !own.contains(it)) {
                    ask("127.0.0.1", &format!("add {element}"));
                }
            }
        });
        serve("set", true)
    })
}

/// Writes to the hosts in turn, and reads the one with the number in its name.
fn spread(hosts: &[&str]) -> io::Result<()> {
    for (line, host) in io::stdin().lines().zip(hosts.iter().cycle()) {
        let line = line?;
        let replica = line.strip_prefix("read db").map(|number| hosts[number.parse::<usize>().expect("a number") - 1]);
        println!("{}", replica.map_or_else(|| ask(host, &line), |replica| ask(replica, "read")));
    }
    Ok(())
}

fn ask(host: &str, line: &str) -> String {
    let address = format!("{host}:7000").parse().expect("an address");
    let Ok(mut server) = TcpStream::connect_timeout(&address, PATIENCE) else { return "rejected".into() };
    let answer = server.write_all(format!("{line}\n").as_bytes()).and_then(|()| read_line(&server));
    answer.unwrap_or_else(|error| format!("unknown {error}"))
}

fn read_line(stream: &TcpStream) -> io::Result<String> {
    let mut line = String::new();
    stream.set_read_timeout(Some(PATIENCE))?;
    BufReader::new(stream).read_line(&mut line)?;
    line.strip_suffix('\n').map(str::to_owned).ok_or(io::ErrorKind::UnexpectedEof.into())
}

/// A server that is not sound leaves its folder unsynced, and as a bank it makes money.
fn serve(model: &str, is_sound: bool) -> io::Result<()> {
    let sync_folder = || if is_sound { File::open(".")?.sync_all() } else { Ok(()) };
    sync_folder()?;
    let mut journal = fs::read_to_string("journal").unwrap_or_default();
    let mut data = Data { is_sound, ..Data::default() };
    journal.lines().for_each(|line| drop(data.apply(model, line)));
    let listener = TcpListener::bind("0.0.0.0:7000")?;
    eprintln!("listening");
    for mut client in listener.incoming().flatten() {
        let Ok(line) = read_line(&client) else { continue };
        journal += &format!("{line}\n");
        fs::write("new", &journal).and_then(|()| File::open("new")?.sync_all())?;
        fs::rename("new", "journal").and_then(|()| sync_folder())?;
        drop(client.write_all(format!("ok {}\n", data.apply(model, &line)).replace("ok \n", "ok\n").as_bytes()));
    }
    Ok(())
}

#[derive(Default)]
struct Data {
    is_sound: bool,
    lists: BTreeMap<String, Vec<String>>,
    numbers: [i64; 5],
}

impl Data {
    /// Returns the result as JSON, or an empty text.
    fn apply(&mut self, model: &str, line: &str) -> String {
        if !["list-append", "registers"].contains(&model) {
            return self.access(model, &line.split(' ').collect::<Vec<_>>());
        }
        let results = line.split("; ").map(|access| self.access(model, &access.split(' ').collect::<Vec<_>>()));
        format!("[{}]", results.filter(|result| !result.is_empty()).collect::<Vec<_>>().join(", "))
    }

    fn access(&mut self, model: &str, words: &[&str]) -> String {
        let has_keys = ["map", "messages", "list-append", "registers"].contains(&model);
        let (key, values) = if has_keys { (words[1], &words[2..]) } else { ("", &words[1..]) };
        let list = self.lists.entry(key.to_owned()).or_default();
        let number = |position: usize| values[position].parse::<i64>().expect("a number");
        match (model, words[0]) {
            ("counter", "read") => return self.numbers[0].to_string(),
            ("counter", verb) => {
                self.numbers[0] += number(0);
                return if verb == "add" { String::new() } else { self.numbers[0].to_string() };
            }
            ("bank", "read") => return format!("{:?}", self.numbers.map(|change| 100 + change)),
            ("bank", _) => {
                let is_covered = 100 + self.numbers[number(0) as usize] >= number(2);
                self.numbers[number(0) as usize] -= number(2) * i64::from(is_covered && self.is_sound);
                self.numbers[number(1) as usize] += number(2) * i64::from(is_covered);
                return is_covered.to_string();
            }
            ("set" | "list-append", "read") | (_, "receive") => return format!("[{}]", list.join(", ")),
            (_, "read" | "get" | "pop") if list.is_empty() => return "null".into(),
            (_, "read") => return list.concat(),
            (_, "get") => return format!("{:?}", list.concat()),
            (_, "pop") => return list.remove(0),
            (_, "has") => return list.iter().any(|element| element == values[0]).to_string(),
            (_, verb @ ("swap" | "acquire" | "release")) => {
                let (from, to) = match verb {
                    "swap" => (values[0], &values[1..]),
                    "acquire" => ("", values),
                    _ => (values[0], &[][..]),
                };
                let holds = list.concat() == from;
                if holds {
                    *list = to.iter().map(ToString::to_string).collect();
                }
                return holds.to_string();
            }
            (_, "write" | "put") => *list = vec![values[0].to_owned()],
            (_, "delete") => list.clear(),
            (_, "remove") => list.retain(|element| element != values[0]),
            _ => list.push(values[0].to_owned()),
        }
        String::new()
    }
}
