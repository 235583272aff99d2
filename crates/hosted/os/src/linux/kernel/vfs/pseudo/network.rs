//! The files about the interfaces `lo` and `eth0`. Their counters stay at zero.

use libc::{AF_INET, AF_INET6};

use super::{Entry, View, sockets};
use crate::linux::kernel::vfs::mounts::below;

const COUNTERS: [&str; 8] =
    ["rx_bytes", "rx_dropped", "rx_errors", "rx_packets", "tx_bytes", "tx_dropped", "tx_errors", "tx_packets"];

/// Finds a path in `/proc/net`.
pub fn find(path: &str, view: View<'_>) -> Option<Entry> {
    Some(match path {
        "" => Entry::directory(["dev", "if_inet6", "raw", "raw6", "route", "tcp", "tcp6", "udp", "udp6", "unix"]),
        "raw" => sockets::raw(AF_INET),
        "raw6" => sockets::raw(AF_INET6),
        "tcp" => sockets::tcp(AF_INET, view),
        "tcp6" => sockets::tcp(AF_INET6, view),
        "udp" => sockets::udp(AF_INET, view),
        "udp6" => sockets::udp(AF_INET6, view),
        "unix" => sockets::unix(view),
        "dev" => Entry::file(format!(
            "Inter-|   Receive                                                |  Transmit\n \
             face |bytes    packets errs drop fifo frame compressed multicast\
             |bytes    packets errs drop fifo colls carrier compressed\n    lo:{0}\n  eth0:{0}\n",
            "       0".repeat(16)
        )),
        "if_inet6" => Entry::file(format!(
            "{:032x} 01 80 10 80       lo\nfd00{:028x} 02 40 00 80     eth0\n",
            1,
            view.own_host().1.to_bits()
        )),
        // The default route, and 10.0.0.0/8.
        "route" => Entry::file(
            "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n\
             eth0\t00000000\t00000000\t0001\t0\t0\t0\t00000000\t0\t0\t0\n\
             eth0\t0000000A\t00000000\t0001\t0\t0\t0\t000000FF\t0\t0\t0\n",
        ),
        _ => return None,
    })
}

pub fn lo(path: &str, _: View<'_>) -> Option<Entry> {
    interface(path, ["00:00:00:00:00:00", "1", "0x9", "1", "65536", "unknown", "772"])
}

pub fn eth0(path: &str, view: View<'_>) -> Option<Entry> {
    let octets = view.own_host().1.octets().map(|octet| format!(":{octet:02x}"));
    interface(path, [&format!("02:00{}", octets.concat()), "1", "0x1003", "2", "1500", "up", "1"])
}

/// Finds a path in a folder of `/sys/class/net`. The values belong to `NAMES`.
fn interface(path: &str, values: [&str; 7]) -> Option<Entry> {
    const NAMES: [&str; 7] = ["address", "carrier", "flags", "ifindex", "mtu", "operstate", "type"];
    match below(path, "statistics") {
        Some("") => Some(Entry::directory(COUNTERS)),
        Some(counter) => COUNTERS.contains(&counter).then(|| Entry::file("0\n")),
        None if path.is_empty() => Some(Entry::directory(NAMES.into_iter().chain(["statistics"]))),
        None => NAMES.iter().position(|name| *name == path).map(|index| Entry::file(format!("{}\n", values[index]))),
    }
}
