//! What a node and the engine tell each other about real files.

use std::net::Ipv4Addr;
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::zone::Zone;

/// The path at which a node sees the folder of its scenario, wherever that is. The folders above it show the real ones above that,
/// so `$ORIGIN/../lib` works.
pub const SCENARIO_FOLDER: &str = "/.scenario/_/_/_/_";

/// The folder in which the programs of a scenario file work. It hides the folder of the scenario.
pub const WORKING_FOLDER: &str = "/sim";

/// The highest of these folders.
pub const SCENARIO_TOP: &str = "/.scenario";

/// The files of `/etc` that the simulated Linux generates.
pub const GENERATED_SETTINGS: [&str; 13] = [
    "gai.conf",
    "group",
    "host.conf",
    "hostname",
    "hosts",
    "localtime",
    "machine-id",
    "mtab",
    "nsswitch.conf",
    "passwd",
    "resolv.conf",
    "shadow",
    "timezone",
];

/// An image has these as ordinary files, and its entrypoint may change them.
pub const SETTINGS_OF_IMAGE: [&str; 8] =
    ["group", "hosts", "localtime", "machine-id", "passwd", "resolv.conf", "shadow", "timezone"];

/// Returns the text of `/etc/resolv.conf`. Some resolvers refuse a file without a server, so it can be the default of the C library.
pub fn resolver_file(zone: Option<&Zone>) -> &str {
    zone.map_or("nameserver 127.0.0.1\n", |zone| &zone.resolver_file)
}

/// Returns the text of `/etc/hosts`. A node with an image gets both as initial files, because an entrypoint may change them.
pub fn hosts_file(hosts: &[(String, Ipv4Addr)]) -> String {
    let lines: String = hosts.iter().map(|(name, address)| format!("{address}\t{name}\n")).collect();
    format!("127.0.0.1\tlocalhost\n::1\tip6-localhost ip6-loopback\n{lines}")
}

/// How a node treats real files.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct RealSettings {
    /// Whether `/etc/hosts` is an ordinary file of the node's disk, although the node has no image.
    pub has_own_hosts: bool,
    /// The real folders that show at [`SCENARIO_FOLDER`], without links. The first one that has a file counts.
    pub folders: Vec<String>,
    /// Whether the node works in [`SCENARIO_FOLDER`], as a suite does. The real path of that folder is then a link to it, and the folder lacks
    /// what campaigns and test runs have left there.
    pub is_in_project: bool,
    /// The real path of a project in which the node works, as in a shell. That folder lacks the same leftovers.
    pub project: Option<String>,
    /// A further leftover there: the real path of the folder for new cases.
    pub cases: Option<String>,
    /// The real paths of the developer's own databases, which do not exist for the node.
    pub local_data: Vec<String>,
    /// The real folders of an [image](crate::image), whose files take the place of all others. The first one that has a number counts.
    pub image: Option<Vec<String>>,
    /// Whether the node reports [`Access::Read`].
    pub reports_reads: bool,
    /// Whether it reports the other accesses.
    pub reports_writes: bool,
}

/// A use of a real file, with the path that the node sees.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Access {
    /// The node has looked for this file, also in vain. With a slash at the end, it has listed this folder.
    Read(String),
    /// It has changed or removed its view of this file.
    Changed(String),
    /// It has created this file in a folder through which a real one can show.
    Created(String),
    /// It has started this program by its name, as after a search in `PATH`.
    Started(String),
    /// It has looked in vain for this path below [`WORKING_FOLDER`].
    Missed(String),
    /// It has looked for this path of [`RealSettings::local_data`], which exists.
    Withheld(String),
}

/// Returns the real path of a node's path in [`SCENARIO_TOP`], if the scenario is in this folder.
pub fn real_path(path: &str, folder: &str) -> Option<String> {
    let (levels, rest) = from_scenario(path)?;
    let start = Path::new(folder).ancestors().nth(levels).and_then(Path::to_str).unwrap_or_default();
    Some(format!("{}{rest}", start.trim_end_matches('/')))
}

/// Splits a path in [`SCENARIO_TOP`] into the number of levels above the scenario, and the rest with its first slash.
pub fn from_scenario(path: &str) -> Option<(usize, &str)> {
    if !path.starts_with(SCENARIO_TOP) {
        return None;
    }
    Path::new(SCENARIO_FOLDER).ancestors().enumerate().find_map(|(levels, start)| {
        let rest = path.strip_prefix(start.to_str()?)?;
        (rest.is_empty() || rest.starts_with('/')).then_some((levels, rest))
    })
}
