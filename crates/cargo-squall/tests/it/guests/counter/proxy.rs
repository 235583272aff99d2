//! A proxy in front of the counter, for any protocol.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream, ToSocketAddrs};
use std::thread;

use super::service::PAUSE;

/// With `broken_proxy`, the second one closes each connection after a restart. With `failover`, each one tells the counter its number.
pub fn serve(flaw: &str, host: &str, number: &str) -> io::Result<()> {
    let is_broken = flaw == "broken_proxy" && number == "2" && has_run_before();
    let greeting = if flaw == "failover" { format!("PROXY {number}\r\n") } else { String::new() };
    for client in TcpListener::bind("0.0.0.0:7000")?.incoming().flatten().filter(|_| !is_broken) {
        let (host, greeting) = (host.to_owned(), greeting.clone());
        thread::Builder::new().spawn(move || -> io::Result<()> {
            let address = (host, 7000).to_socket_addrs()?.next().expect("an address");
            let mut server = TcpStream::connect_timeout(&address, 10 * PAUSE)?;
            server.write_all(greeting.as_bytes())?;
            let (from, to) = (client.try_clone()?, server.try_clone()?);
            thread::Builder::new().spawn(move || pass_on(from, to))?;
            pass_on(server, client);
            Ok(())
        })?;
    }
    Ok(())
}

pub fn has_run_before() -> bool {
    let has_run = fs::create_dir("old").is_err_and(|error| error.kind() == io::ErrorKind::AlreadyExists);
    drop(File::open(".").and_then(|folder| folder.sync_all()));
    has_run
}

fn pass_on(mut from: TcpStream, mut to: TcpStream) {
    let mut bytes = [0; 4096];
    while let Ok(count @ 1..) = from.read(&mut bytes)
        && to.write_all(&bytes[..count]).is_ok()
    {}
    drop(to.shutdown(Shutdown::Both));
}
