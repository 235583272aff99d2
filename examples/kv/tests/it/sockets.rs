//! A test with real sockets and files.

use std::net::UdpSocket;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fs, process, thread};

use kv::udp::{self, Client};
use kv::{Answer, Error, Request};

#[test]
fn put_survives_a_restart_of_all_nodes_and_an_oversized_one_is_refused() -> Result<(), Error> {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("example-kv-{}", process::id()));
    let bind = || UdpSocket::bind("127.0.0.1:0");
    let sockets = [bind()?, bind()?, bind()?];
    let nodes = sockets.iter().map(UdpSocket::local_addr).collect::<Result<Vec<_>, _>>()?;
    let mut client = Client::new(1, bind()?, &nodes);

    // The nodes run only for one call, so the next call finds only what is in their files.
    let mut start_and_call = |request| {
        let (nodes, stop) = (&nodes, &AtomicBool::new(false));
        thread::scope(|scope| {
            for (socket, address) in sockets.iter().zip(nodes) {
                let folder = folder.join(address.port().to_string());
                scope.spawn(move || {
                    fs::create_dir_all(&folder).expect("the folder is writable");
                    udp::serve(socket, nodes, &folder, stop).expect("the node runs");
                });
            }
            let answer = client.call(&request);
            stop.store(true, Ordering::Relaxed);
            answer
        })
    };

    assert_eq!(start_and_call(Request::Put("sky".into(), "blue".into()))?, Answer::Stored);
    assert_eq!(start_and_call(Request::Put("sky".into(), "x".repeat(Request::SIZE_MAX)))?, Answer::TooLarge);
    assert_eq!(start_and_call(Request::Get("sky".into()))?, Answer::Found(Some("blue".into())));
    Ok(fs::remove_dir_all(folder)?)
}
