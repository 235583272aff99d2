//! The tables of sockets in `/proc/net`. The addresses of kernel objects are 0, as for a user who may not see them.

use std::ffi::c_int;

use libc::AF_INET;

use super::{Entry, TICK_NS, View};
use crate::linux::kernel::net::table::Row;
use crate::linux::kernel::socket::{ESTABLISHED, LISTENING};

const COLUMNS: &str = "st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode";
const ADDRESSES: &str = "sl  local_address rem_address  ";
const V6_ADDRESSES: &str = "sl  local_address                         remote_address                       ";

pub fn tcp(domain: c_int, view: View<'_>) -> Entry {
    let machine = &view.kernel.machine;
    let rows = machine.tcp.rows(machine.base.now()).into_iter().filter(|row| row.socket.options.domain == domain);
    let lines = rows.enumerate().map(|(number, row)| {
        // The timeouts for a retransmission and an acknowledgement, quick acknowledgements, the congestion window, its threshold.
        let details = if row.addresses.timer.kind == 3 { "" } else { " 20 0 0 32 -1" };
        format!("{number:4}: {} 1 {:016}{details}", columns(&row, view), 0)
    });
    table(domain, format!("  {} {COLUMNS}", if domain == AF_INET { ADDRESSES } else { V6_ADDRESSES }), lines, 149)
}

pub fn udp(domain: c_int, view: View<'_>) -> Entry {
    let rows = view.kernel.machine.udp.rows().filter(|row| row.socket.options.domain == domain);
    let lines = rows.enumerate().map(|(number, row)| format!("{number:5}: {} 2 {:016} 0", columns(&row, view), 0));
    let start = if domain == AF_INET { format!(" {ADDRESSES}") } else { V6_ADDRESSES.into() };
    table(domain, format!("  {start} {COLUMNS} ref pointer drops"), lines, 127)
}

/// No program can open a raw socket.
pub fn raw(domain: c_int) -> Entry {
    let start = if domain == AF_INET { ADDRESSES } else { V6_ADDRESSES };
    Entry::file(format!("  {start} {COLUMNS} ref pointer drops\n"))
}

/// Only the lines of IPv4 have a fixed width.
fn table(domain: c_int, heading: String, lines: impl Iterator<Item = String>, width: usize) -> Entry {
    let width = if domain == AF_INET { width } else { 0 };
    Entry::file([heading].into_iter().chain(lines).map(|line| format!("{line:width$}\n")).collect::<String>())
}

/// The columns from the local address to the inode.
fn columns(row: &Row<'_>, view: View<'_>) -> String {
    let [local, peer] = row.ends().map(|(octets, port)| {
        let words = octets.as_chunks().0.iter().map(|word| format!("{:08X}", u32::from_ne_bytes(*word)));
        format!("{}:{port:04X}", words.collect::<String>())
    });
    let (Row { state, inode, queues: [input, output], .. }, timer) = (row, row.addresses.timer);
    let output = if *state == LISTENING { 0 } else { *output };
    let ticks = timer.due_ns.saturating_sub(view.kernel.machine.base.now()) / TICK_NS;
    let (repeats, probes) = if timer.kind == 1 { (timer.attempts, 0) } else { (0, timer.attempts) };
    let (kind, user) = (timer.kind, row.socket.user);
    format!(
        "{local} {peer} {state:02X} {output:08X}:{input:08X} {kind:02X}:{ticks:08X} {repeats:08X} {user:5} {probes:8} {inode}"
    )
}

pub fn unix(view: View<'_>) -> Entry {
    let mut text = b"Num       RefCount Protocol Flags    Type St Inode Path\n".to_vec();
    for row in view.kernel.machine.unix.rows() {
        let (flags, kind, inode) = (u32::from(row.state == LISTENING) << 16, row.socket.options.kind, row.inode);
        // `SS_CONNECTING`, `SS_CONNECTED` and `SS_UNCONNECTED`.
        let (state, references) = match row.state {
            ESTABLISHED if inode == 0 => (2, 3),
            ESTABLISHED => (3, 3),
            _ => (1, 2),
        };
        text.extend(
            format!("{:016}: {references:08X} 00000000 {flags:08X} {kind:04X} {state:02X} {inode:5}", 0).bytes(),
        );
        match row.addresses.name {
            [] => {}
            name @ [0, ..] => text.extend(b" ".iter().chain(name).map(|byte| if *byte == 0 { b'@' } else { *byte })),
            [path @ .., _] => text.extend(b" ".iter().chain(path)),
        }
        text.push(b'\n');
    }
    Entry::File(text)
}
