//! Keeps a boot from replaying data that nobody can read any more. Its cost would otherwise grow with all writes of the run.

use std::collections::BTreeSet;
use std::sync::Arc;

use os::disk::DiskOutput;
use os::shared::{Act, Report};

/// Drops the attributes that later ones replace, and the content of files that were emptied or removed afterwards.
pub(super) fn compact(history: &mut Vec<Arc<Report>>) {
    let (mut described, mut emptied) = (BTreeSet::new(), BTreeSet::new());
    history.reverse();
    history.retain(|report| match report.act {
        Act::Change(DiskOutput::Describe(file, _)) => described.insert(file),
        Act::Change(DiskOutput::Release(file)) => {
            emptied.insert(file);
            true
        }
        Act::Change(DiskOutput::Resize(file, 0)) => emptied.insert(file),
        Act::Change(DiskOutput::Write(file, ..) | DiskOutput::Resize(file, _) | DiskOutput::Punch(file, _)) => {
            !emptied.contains(&file)
        }
        _ => true,
    });
    history.reverse();
}

#[cfg(test)]
mod tests {
    use os::disk::Attributes;
    use os::disk::DiskOutput::{Describe, Release, Resize, Write};

    use super::*;

    #[test]
    fn only_the_present_content_and_attributes_stay() {
        let report =
            |change| Arc::new(Report { volume: 0, mount: 0, inode: 0, path: "".into(), act: Act::Change(change) });
        let write = |file, byte| Write(file, 0, vec![byte].into());
        let describe = |time| Describe(1, Attributes::new(1, Attributes::REGULAR, time).into());
        let old = [write(1, 1), describe(1), Resize(1, 0), write(1, 2), write(2, 3)];
        let new = [write(3, 4), Resize(1, 0), write(1, 5), Release(2), Resize(3, 9), describe(2)];
        let mut history = Vec::from_iter(old.into_iter().chain(new.clone()).map(report));
        compact(&mut history);
        assert_eq!(history, new.map(report));
    }
}
