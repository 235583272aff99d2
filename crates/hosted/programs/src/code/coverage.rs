//! The blocks that the runs of this process have entered. A block that one run has entered costs later runs nothing.

use std::sync::atomic::{AtomicBool, Ordering};

use super::library::AnalysedBinary;
use super::lock;

/// Runtimes of languages and sanitizers, which no scenario sets out to test.
const RUNTIMES: &str = "ld libanl libasan libatomic libc libc++ libc++abi libclang libdl libgcc libjemalloc liblsan libm \
                        libmvec libnsl libnss libpthread libresolv librt libstdc++ libtcmalloc libtsan libubsan libunwind libutil";

pub(super) static IS_ON: AtomicBool = AtomicBool::new(false);

pub(crate) fn is_on() -> bool {
    IS_ON.load(Ordering::Relaxed)
}

/// Returns the sites of the blocks that no run has entered yet, sorted and flattened.
pub(crate) fn wanted(known: &AnalysedBinary) -> Vec<u8> {
    let (blocks, mut entered) = (known.binary.blocks(), lock(&known.entered));
    if entered.is_none() && !is_runtime(&known.name) {
        *entered = Some(if known.binary.is_described() { vec![false; blocks.len()] } else { Vec::new() });
    }
    let missing = blocks.iter().zip(entered.as_deref().unwrap_or_default()).filter(|(_, is_entered)| !**is_entered);
    missing.map(|(site, _)| *site).collect::<Vec<_>>().into_flattened()
}

/// Records that a run has entered the blocks at these offsets.
pub(crate) fn entered(known: &AnalysedBinary, offsets: &[u32]) {
    let (blocks, mut entered) = (known.binary.blocks(), lock(&known.entered));
    for index in offsets.iter().filter_map(|offset| blocks.binary_search_by_key(offset, binary::offset_of).ok()) {
        if let Some(is_entered) = entered.as_mut().and_then(|entered| entered.get_mut(index)) {
            *is_entered = true;
        }
    }
}

fn is_runtime(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    name.contains(".so") && RUNTIMES.split(' ').any(|runtime| name.split(['.', '-', '_']).next() == Some(runtime))
}
