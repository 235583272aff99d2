//! The files of the journal under the crash test.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::Path;

use campaign::{DEFAULT_SEEDS, default_seeds};
use effort::effort;
use sim::CrashModel;
use squall_async::storage::{self, Batch, KeyValue, Result};
use wal::files::{FileLog, Opened};

/// A service manager restarts a node after a failed sync, and does not reboot the machine.
#[test]
fn journal_does_not_build_on_pages_that_a_failed_sync_left_in_the_cache() {
    storage::test::<Journal>("store/journal")
        // `wal` needs lost bytes to read as zeros.
        .crash_model(CrashModel::Ext4)
        .scenario(|scenario| {
            default_seeds(scenario, effort(20, DEFAULT_SEEDS))
                .knob("sim.os.failed_pages_ppm", 1_000_000..=1_000_000)
                .knob("value_bytes", 16..=2_000)
                .knob("batch_keys", 1..=4)
                .knob("batches_per_s", 16..=32)
        })
        .check();
}

type Writes = Vec<(Vec<u8>, Option<Vec<u8>>)>;

/// Each batch is one record.
struct Journal {
    log: RefCell<FileLog>,
    values: RefCell<BTreeMap<Vec<u8>, Option<Vec<u8>>>>,
}

impl KeyValue for Journal {
    fn open(folder: &Path) -> Result<Self> {
        let Opened { log, records, .. } = FileLog::open(folder, wal::Config { segment_bytes: 20_000 })?;
        let decode = |(_, record)| postcard::from_bytes::<Writes>(record).expect("`commit` has written the record");
        Ok(Journal { log: log.into(), values: RefCell::new(records.iter().flat_map(decode).collect()) })
    }

    fn commit(&self, batch: Batch) -> Result<()> {
        let (writes, mut log) = (Writes::from_iter(batch), self.log.borrow_mut());
        log.append(&postcard::to_allocvec(&writes).expect("writes are plain data"))?;
        log.sync()?;
        self.values.borrow_mut().extend(writes);
        Ok(())
    }

    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        Ok(self.values.borrow().get(key).cloned().flatten())
    }
}
