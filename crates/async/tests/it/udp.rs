//! UDP between nodes: refusals, damage, and datagrams for many receivers.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, poll};
use sim::{Fate, Fault};
use socket2::{Domain, Socket, Type};
use squall_async::ProgramContext;

use crate::pair::{CLIENT, Kind, pair, show, sleep};

const GROUP: Ipv4Addr = Ipv4Addr::new(239, 7, 7, 7);
const GROUP_V6: Ipv6Addr = Ipv6Addr::new(0xff05, 0, 0, 0, 0, 0, 0, 7);

/// Prints the datagrams of the next second.
fn print_all(socket: &UdpSocket) -> io::Result<()> {
    socket.set_read_timeout(Some(Duration::from_secs(1)))?;
    let mut buffer = [0; 64];
    while let Ok((len, from)) = socket.recv_from(&mut buffer) {
        println!("{} from {}", buffer[..len].escape_ascii(), from.ip());
    }
    Ok(())
}

fn echo(_: ProgramContext) -> io::Result<()> {
    let socket = UdpSocket::bind("0.0.0.0:80")?;
    loop {
        socket.send_to(b"!", socket.recv_from(&mut [0])?.1)?;
    }
}

#[test]
fn stopped_node_refuses_and_crashed_node_is_silent() {
    let client = |server| {
        for what in ["connected", "unconnected"] {
            let socket = UdpSocket::bind("0.0.0.0:0")?;
            socket.set_read_timeout(Some(Duration::from_secs(1)))?;
            if what == "connected" {
                socket.connect(server)?;
            }
            show(what, || socket.send_to(b"?", server).and_then(|_| socket.recv(&mut [0])));
        }
        Ok(())
    };
    let (pair, silence) = (pair("refusals", echo, client), "n2 unconnected: Err(WouldBlock) after 1 s");
    pair.prints(&["n2 connected: Ok(1) after 0 s", "n2 unconnected: Ok(1) after 0 s"]);
    pair.clone().strike(Fault::Stop, 50, None).prints(&["n2 connected: Err(ConnectionRefused) after 0 s", silence]);
    pair.strike(Fault::Crash, 50, None).prints(&["n2 connected: Err(WouldBlock) after 1 s", silence]);
}

#[test]
fn damaged_datagram_is_never_read_and_wakes_only_a_reader_that_cannot_block() {
    let server = |_| {
        let socket = UdpSocket::bind("0.0.0.0:80")?;
        for is_nonblocking in [true, false] {
            socket.set_nonblocking(is_nonblocking)?;
            poll(&mut [PollFd::new(&socket, PollFlags::IN)], None)?;
            show("read", || socket.recv(&mut [0; 1_000]));
        }
        Ok(())
    };
    let client = |server| {
        let socket = UdpSocket::bind("0.0.0.0:0")?;
        [100, 200, 300].into_iter().try_for_each(|len| socket.send_to(&vec![0; len], server).map(|_| sleep(2_000)))
    };
    let damage = Fate::Corrupt { latency_ns: 1_000_000 };
    let pair = pair("damaged", server, client).fate(CLIENT, Kind::Datagram, 0, damage);
    let expected = ["n1 read: Err(WouldBlock) after 0 s", "n1 read: Ok(300) after 0 s"];
    pair.fate(CLIENT, Kind::Datagram, 1, damage).prints(&expected);
}

#[test]
fn broadcast_needs_its_option_and_reaches_all_nodes() {
    let client = |_| {
        let socket = UdpSocket::bind("0.0.0.0:80")?;
        show("without", || socket.send_to(b"refused", "255.255.255.255:80"));
        socket.set_broadcast(true)?;
        socket.send_to(b"limited", "255.255.255.255:80")?;
        sleep(10);
        socket.send_to(b"directed", "10.255.255.255:80")?;
        sleep(10);
        print_all(&socket)
    };
    pair("broadcast", |_| print_all(&UdpSocket::bind("0.0.0.0:80")?), client).prints(&[
        "n2 without: Err(PermissionDenied) after 0 s",
        "n1 limited from 10.0.0.2",
        "n1 directed from 10.0.0.2",
        "n2 limited from 10.0.0.2",
        "n2 directed from 10.0.0.2",
    ]);
}

#[test]
fn multicast_reaches_members_and_loops_unless_that_is_off() {
    let server = |_| {
        let socket = UdpSocket::bind("0.0.0.0:80")?;
        sleep(150);
        socket.join_multicast_v4(&GROUP, &Ipv4Addr::UNSPECIFIED).and_then(|()| print_all(&socket))
    };
    let client = |_| {
        let socket = UdpSocket::bind("0.0.0.0:80")?;
        socket.join_multicast_v4(&GROUP, &Ipv4Addr::UNSPECIFIED)?;
        for (text, loops) in [("early", true), ("no loop", false), ("loop", true)] {
            socket.set_multicast_loop_v4(loops)?;
            socket.send_to(text.as_bytes(), (GROUP, 80))?;
            sleep(100);
        }
        print_all(&socket)
    };
    pair("multicast", server, client).prints(&[
        "n1 no loop from 10.0.0.2",
        "n1 loop from 10.0.0.2",
        "n2 early from 10.0.0.2",
        "n2 loop from 10.0.0.2",
    ]);
}

#[test]
fn socket_of_ipv6_hears_both_families() {
    let server = |_| {
        let socket = UdpSocket::bind("[::]:80")?;
        socket.join_multicast_v6(&GROUP_V6, 0).and_then(|()| print_all(&socket))
    };
    let client = |_| {
        let socket = UdpSocket::bind("[::]:0")?;
        for (text, to) in [("six", "[fd00::10.0.0.1]:80"), ("four", "[::ffff:10.0.0.1]:80"), ("group", "[ff05::7]:80")]
        {
            socket.send_to(text.as_bytes(), to)?;
            sleep(10);
        }
        Ok(())
    };
    let expected = ["n1 six from fd00::a00:2", "n1 four from ::ffff:10.0.0.2", "n1 group from fd00::a00:2"];
    pair("both_families", server, client).prints(&expected);
}

#[test]
fn shared_port_spreads_senders_and_keeps_each_at_one_socket() {
    let server = |_| {
        for number in 0..3 {
            let socket = Socket::new(Domain::IPV4, Type::DGRAM, None)?;
            socket.set_reuse_port(true).and_then(|()| socket.bind(&SocketAddr::from(([0; 4], 80)).into()))?;
            let socket = UdpSocket::from(socket);
            std::thread::spawn(
                move || while socket.send_to(&[number], socket.recv_from(&mut [0]).unwrap().1).is_ok() {},
            );
        }
        Ok(())
    };
    let client = |server| {
        let mut counts = [0; 3];
        for _ in 0..60 {
            let (socket, mut answers) = (UdpSocket::bind("0.0.0.0:0")?, [[0], [0]]);
            answers
                .iter_mut()
                .try_for_each(|it| socket.send_to(b"?", server).and_then(|_| socket.recv(it)).map(drop))?;
            assert_eq!(answers[0], answers[1]);
            counts[usize::from(answers[0][0])] += 1;
        }
        println!("{:?}", counts.map(|count| count >= 10));
        Ok(())
    };
    pair("shared_udp_port", server, client).prints(&["n2 [true, true, true]"]);
}

#[test]
fn membership_belongs_to_an_interface() {
    let server = |place: ProgramContext| {
        let socket = UdpSocket::bind("0.0.0.0:80")?;
        socket.join_multicast_v4(&GROUP, &Ipv4Addr::LOCALHOST)?;
        sleep(150);
        socket.join_multicast_v4(&GROUP, &place.host().address).and_then(|()| print_all(&socket))
    };
    let client = |_| {
        let socket = UdpSocket::bind("0.0.0.0:0")?;
        socket.send_to(b"early", (GROUP, 80))?;
        sleep(100);
        socket.send_to(b"late", (GROUP, 80)).map(drop)
    };
    pair("interfaces", server, client).prints(&["n1 late from 10.0.0.2"]);
}

#[test]
fn receiver_sees_the_ttl_of_the_sender() {
    use nix::sys::socket::{MsgFlags, recvmsg, setsockopt, sockopt};
    let server = |_| {
        let (socket, mut control) = (UdpSocket::bind("0.0.0.0:80")?, [0; 64]);
        setsockopt(&socket, sockopt::Ipv4RecvTtl, &true)?;
        let socket = std::os::fd::AsRawFd::as_raw_fd(&socket);
        recvmsg::<()>(socket, &mut [], Some(&mut control), MsgFlags::empty())?
            .cmsgs()?
            .for_each(|ttl| println!("{ttl:?}"));
        Ok(())
    };
    let client = |server| {
        let socket = UdpSocket::bind("0.0.0.0:0")?;
        socket.set_ttl(255).and_then(|()| socket.send_to(b"", server)).map(drop)
    };
    pair("ttl", server, client).prints(&["n1 Ipv4Ttl(255)"]);
}
