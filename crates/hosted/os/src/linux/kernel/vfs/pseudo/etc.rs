//! The files of `/etc` that describe the host. The C library finds users through these alone, and names too unless there is a DNS server.

use super::{Entry, View};
use crate::inputs::{GENERATED_SETTINGS, SETTINGS_OF_IMAGE, hosts_file, resolver_file};
use crate::linux::kernel::accounts;
use crate::linux::kernel::files::Files;

pub fn names(files: &Files) -> impl Iterator<Item = &'static str> {
    let is_own = |name: &&str| match files.real.is_image() {
        true => SETTINGS_OF_IMAGE.contains(name),
        false => *name == "hosts" && files.real.has_own_hosts(),
    };
    GENERATED_SETTINGS.into_iter().filter(move |name| !is_own(name))
}

pub fn find(name: &str, view: View<'_>) -> Option<Entry> {
    let zone = view.kernel.machine.resolver.as_ref().map(|resolver| &resolver.zone);
    Some(match name {
        "gai.conf" => Entry::file(""),
        "group" => Entry::file(accounts::groups(&view.kernel.machine.files)),
        "host.conf" => Entry::file("multi on\n"),
        "hostname" => Entry::file(hostname(view)),
        "hosts" => Entry::file(hosts_file(&view.kernel.machine.hosts)),
        "localtime" => Entry::file(utc()),
        // It differs between hosts, and outlasts a restart.
        "machine-id" => Entry::file(format!("{:5>24}{:08x}\n", "", view.own_host().1.to_bits())),
        "mtab" => Entry::Link("/proc/self/mounts".into()),
        "nsswitch.conf" => {
            let databases = ["passwd", "group", "shadow", "hosts", "networks", "protocols", "services"];
            let sources = |database| if database == "hosts" && zone.is_some() { "files dns" } else { "files" };
            Entry::file(databases.map(|database| format!("{database}: {}\n", sources(database))).concat())
        }
        "passwd" => Entry::file(accounts::users(&view.kernel.machine.files)),
        "resolv.conf" => Entry::file(resolver_file(zone)),
        "shadow" => Entry::file(accounts::shadow(&view.kernel.machine.files)),
        "timezone" => Entry::file("Etc/UTC\n"),
        _ => return None,
    })
}

pub fn hostname(view: View<'_>) -> String {
    format!("{}\n", view.own_host().0)
}

/// A zone in version 2 of TZif: one type of local time, and no transition.
fn utc() -> Vec<u8> {
    let counts = [0, 0, 0, 0, 1, 4].map(u32::to_be_bytes);
    let block = [&b"TZif2"[..], &[0; 15], counts.as_flattened(), &[0; 6], b"UTC\0"].concat();
    [&block[..], &block, b"\nUTC0\n"].concat()
}
