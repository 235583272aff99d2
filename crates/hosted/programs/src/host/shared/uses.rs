//! The uses of a file whose state stays in one kernel. The run ends as soon as those of two kernels would affect each other.

use std::collections::{BTreeMap, BTreeSet};

use os::disk::DiskOutput;
use os::shared::{Act, Report, Use};
use sim::NodeId;

use super::MountingNode;
use crate::diagnostics::ending::give_up;

/// The present uses by the number of their inode, each with its node and its mount.
#[derive(Clone, Default)]
pub(super) struct KernelLocalFileUses(BTreeMap<u64, BTreeSet<(NodeId, u8, Use)>>);

impl KernelLocalFileUses {
    pub(super) fn take(&mut self, own: NodeId, report: &Report, members: &BTreeMap<NodeId, MountingNode>) {
        let Report { inode, mount, path, act, .. } = report;
        let others = self.0.get(inode).into_iter().flatten().filter(|(node, other, _)| (*node, other) != (own, mount));
        if let Some((node, kind)) = others.filter_map(|(node, _, held)| Some((node, clash(act, *held)?))).next() {
            let (name, other) = (&members[&own].name, &members[node].name);
            let users = match *node == own {
                true => format!("two mounts of {name}"),
                false => format!("{name} and {other}"),
            };
            let limit = format!("needs {} between {users}, at {path:?}, which is not simulated", kind.name());
            give_up(&limit, kind.way_out(), "");
        }
        match *act {
            Act::Begin(used) => _ = self.0.entry(*inode).or_default().insert((own, *mount, used)),
            Act::End(used) => _ = self.0.get_mut(inode).map(|uses| uses.remove(&(own, *mount, used))),
            _ => {}
        }
    }

    pub(super) fn end_all(&mut self, own: NodeId) {
        self.0.values_mut().for_each(|uses| uses.retain(|(node, ..)| *node != own));
    }
}

#[derive(Clone, Copy)]
enum UseConflict {
    Lock,
    Map,
    Pipe,
    Socket,
}

fn clash(act: &Act, held: Use) -> Option<UseConflict> {
    use Use::*;
    match (act, held) {
        (Act::Begin(ReadLock | WriteLock), WriteLock) | (Act::Begin(WriteLock), ReadLock) => Some(UseConflict::Lock),
        (Act::Begin(ReadMap | ImageMap | WriteMap), WriteMap)
        | (Act::Begin(WriteMap), ReadMap | ImageMap)
        | (Act::Change(DiskOutput::Write(..) | DiskOutput::Resize(..) | DiskOutput::Punch(..)), ImageMap) => {
            Some(UseConflict::Map)
        }
        (Act::Begin(Pipe), Pipe) => Some(UseConflict::Pipe),
        (Act::Begin(Connection), Socket) => Some(UseConflict::Socket),
        _ => None,
    }
}

impl UseConflict {
    fn name(self) -> &'static str {
        match self {
            UseConflict::Lock => "a file lock",
            UseConflict::Map => "a shared mapping",
            UseConflict::Pipe => "a named pipe",
            UseConflict::Socket => "a Unix socket",
        }
    }

    fn way_out(self) -> &'static str {
        match self {
            UseConflict::Lock | UseConflict::Map => {
                "give each service a file of its own, or run both programs in one service"
            }
            UseConflict::Pipe | UseConflict::Socket => {
                "use TCP between the services, or run both programs in one service"
            }
        }
    }
}
