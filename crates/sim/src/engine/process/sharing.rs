//! The interface of a hosted program to files that it shares with other processes. They are on no disk, and the engine does not keep them.

use super::effects::{Effect, Rare};
use super::file_system::{Kind, ROOT};
use super::io::Io;
use crate::case::model::Moment;
use crate::engine::context::{RunContext, SharedFile};
use crate::engine::disk::{Disk, Entry};
use crate::vocabulary::{NodeId, Protocol};

/// Tells that other processes can already see a change of this call. So no fault strikes between the actions before it. A plan item
/// that waits for this moment strikes behind it.
pub fn publish<P: Protocol>(moment: Option<Moment>, io: &mut Io<'_, P>) {
    io.host.has_published = true;
    io.effects.list.push(Effect::Rare(Box::new(Rare::Published(moment))));
}

/// Makes the deadline of another process due after a time. Like [`publish`], it keeps faults from the actions before it.
pub fn wake<P: Protocol>(other: NodeId, after_ns: u64, io: &mut Io<'_, P>) {
    io.host.has_published = true;
    io.effects.list.push(Effect::Rare(Box::new(Rare::Wake(other, after_ns))));
}

/// Adds the shared files of a process to a copy of its disk.
pub(crate) fn install_shared<F>(disk: &mut Disk<F>, context: &RunContext, id: NodeId, at_boot: bool) {
    let files = context.shared_files.map(|files| files(&context.shared, id, at_boot));
    for SharedFile { path, kind, bytes } in files.into_iter().flatten() {
        let (above, name) = path.rsplit_once('/').expect("the path is absolute");
        let entry = |folder: crate::File, name: &str| Entry { folder: folder.0, name: name.to_owned() };
        let folder = above
            .split('/')
            .skip(1)
            .fold(ROOT, |folder, name| disk.install_at(entry(folder, name), Kind::Folder, Vec::new(), &[]));
        disk.install_at(entry(folder, name), kind, Vec::new(), &bytes);
    }
}
