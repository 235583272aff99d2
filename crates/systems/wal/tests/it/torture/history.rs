//! A log in use on a [`Disk`], with a plain list of its expected records.

use std::collections::BTreeMap;

use wal::{
    Config, Damage, Effect, Effects, Log, Recovered, Refused, SegmentNumber, Sequence, Stopped, SyncId, Tail, recover,
};

use super::Counts;
use super::disk::Disk;
use super::random::Random;

pub type Images = BTreeMap<SegmentNumber, Vec<u8>>;

/// The successive instances of one log.
pub struct History {
    pub seed: u64,
    pub random: Random,
    disk: Disk,
    config: Config,
    /// The records a reader may find, from record 1: those recovered last, and those appended since.
    pub expected: Vec<Vec<u8>>,
    /// The highest record ever reported as durable.
    pub durable_through: Sequence,
    /// The first record that was not released for removal.
    pub needed_from: Sequence,
    /// Whether the last record states that all records before it were synced.
    pub witnessed: bool,
}

enum Target {
    File(SegmentNumber),
    Directory,
}

struct Instance {
    log: Log,
    effects: Effects,
    under_way: Vec<(SyncId, Target)>,
}

#[derive(Clone, Copy)]
enum End {
    Machine,
    Process,
    /// Everything is synced, followed by one more synced record that states this. There is no crash.
    Clean,
}

impl History {
    pub fn new(seed: u64, mut random: Random) -> History {
        let config = Config { segment_bytes: random.one_of(&[1, 500, 1000, 3000, 1 << 20]) };
        History {
            seed,
            random,
            disk: Disk::default(),
            config,
            expected: Vec::new(),
            durable_through: Sequence(0),
            needed_from: Sequence(1),
            witnessed: false,
        }
    }

    /// Runs several instances in a row. The last one ends in a machine crash, or with everything synced.
    pub fn run(&mut self, counts: &mut Counts) {
        let count = 1 + self.random.below(6);
        for instance in 1..=count {
            let end = match (instance == count, self.random.below(4)) {
                (true, 0 | 1) => End::Clean,
                (false, 0) => End::Process,
                _ => End::Machine,
            };
            self.run_instance(end, counts);
        }
        let images = self.images();
        let found = self
            .read(&images)
            .unwrap_or_else(|damage| panic!("seed {}: expected no damage, received: {damage}", self.seed));
        self.judge(&found, counts);
    }

    pub fn images(&self) -> Images {
        self.disk.images()
    }

    pub fn read(&self, images: &Images) -> Result<Recovered, Damage> {
        recover(self.config, images.iter().map(|(name, bytes)| (*name, bytes.as_slice())), &mut Effects::new())
    }

    fn run_instance(&mut self, end: End, counts: &mut Counts) {
        let images = self.images();
        let mut effects = Effects::new();
        let read = recover(self.config, images.iter().map(|(name, bytes)| (*name, bytes.as_slice())), &mut effects);
        let found = read.unwrap_or_else(|damage| panic!("seed {}: expected no damage, received: {damage}", self.seed));
        self.judge(&found, counts);
        let mut instance = Instance { log: found.log, effects, under_way: Vec::new() };
        let most = self.random.one_of(&[3, 24, 24, 90]);
        let operations = self.random.upto(most);
        for _ in 0..operations {
            self.operation(&mut instance, counts);
            self.durable_through = self.durable_through.max(instance.log.durable_through());
            if instance.log.stopped().is_some() {
                return self.crash(End::Machine, &mut instance, counts);
            }
        }
        self.crash(end, &mut instance, counts);
    }

    fn operation(&mut self, instance: &mut Instance, counts: &mut Counts) {
        let Instance { log, effects, under_way } = instance;
        match self.random.below(20) {
            0..8 => {
                let content = self.content();
                let sequence = log.append(&content, effects).expect("the log is running");
                self.expected.push(content);
                assert_eq!(sequence.0, self.expected.len() as u64, "seed {}", self.seed);
            }
            8..12 => log.sync(effects).expect("the log is running"),
            12 => {
                let sequence = Sequence(self.random.upto(self.expected.len() + 1) as u64);
                self.needed_from = self.needed_from.max(sequence);
                log.remove_before(sequence, effects).expect("the log is running");
            }
            13 if self.random.percent(10) && !under_way.is_empty() => {
                let (sync, _) = under_way.swap_remove(self.random.below(under_way.len()));
                log.sync_failed(sync).expect("the sync is pending");
                let refused = Refused::Stopped(Stopped::Sync(sync));
                assert_eq!(log.append(b"never", effects), Err(refused));
                assert_eq!((log.sync(effects), log.synced(sync, effects)), (Err(refused), Err(refused)));
                counts.failed_syncs += 1;
            }
            13..16 => self.carry_out(instance, counts),
            _ => {
                self.carry_out(instance, counts);
                let completed = self.random.upto(instance.under_way.len());
                (0..completed).for_each(|_| self.complete(instance));
            }
        }
    }

    /// Returns the content of a record, often with many zeros, because these are hard to distinguish from unwritten
    /// data.
    fn content(&mut self) -> Vec<u8> {
        let len = match self.random.below(8) {
            0 => 0,
            1..5 => self.random.upto(60),
            5 | 6 => self.random.upto(600),
            _ => self.random.upto(2200),
        };
        let zeros = self.random.one_of(&[0, 0, 50, 100]);
        (0..len).map(|_| if self.random.percent(zeros) { 0 } else { self.random.byte() }).collect()
    }

    fn carry_out(&mut self, instance: &mut Instance, counts: &mut Counts) {
        let Instance { effects, under_way, .. } = instance;
        for effect in effects.drain() {
            self.do_one(effect, under_way, counts);
        }
    }

    fn do_one(&mut self, effect: Effect<'_>, under_way: &mut Vec<(SyncId, Target)>, counts: &mut Counts) {
        match effect {
            Effect::Create(segment) => self.disk.create(segment),
            Effect::Write { segment, offset, bytes } => self.disk.write(segment, offset, bytes),
            Effect::SyncFile { sync, segment } => {
                self.disk.begin_sync_file(segment);
                under_way.push((sync, Target::File(segment)));
            }
            Effect::SyncDirectory { sync } => {
                self.disk.begin_sync_directory();
                under_way.push((sync, Target::Directory));
            }
            Effect::Remove(segment) => {
                self.disk.remove(segment);
                counts.segments_removed += 1;
            }
        }
    }

    fn complete(&mut self, instance: &mut Instance) {
        let Instance { log, effects, under_way } = instance;
        let (sync, target) = under_way.swap_remove(self.random.below(under_way.len()));
        match target {
            Target::File(segment) => self.disk.end_sync_file(segment),
            Target::Directory => self.disk.end_sync_directory(),
        }
        log.synced(sync, effects).expect("the sync is pending");
        let again = log.synced(sync, effects);
        assert_eq!(again, Err(Refused::UnknownSync { received: sync }), "a repeated completion is refused");
    }

    fn crash(&mut self, end: End, instance: &mut Instance, counts: &mut Counts) {
        if let End::Clean = end {
            self.sync(instance, counts);
            instance.log.append(b"witness", &mut instance.effects).expect("the log is running");
            self.expected.push(b"witness".to_vec());
            self.sync(instance, counts);
            self.witnessed = true;
            return;
        }
        self.cut_short(instance, counts);
        match end {
            End::Process => {
                self.disk.abandon_syncs();
                counts.process_crashes += 1;
            }
            _ => {
                self.disk.crash(&mut self.random);
                counts.machine_crashes += 1;
            }
        }
    }

    /// Makes everything durable.
    fn sync(&mut self, instance: &mut Instance, counts: &mut Counts) {
        instance.log.sync(&mut instance.effects).expect("the log is running");
        while !instance.effects.is_empty() || !instance.under_way.is_empty() {
            self.carry_out(instance, counts);
            while !instance.under_way.is_empty() {
                self.complete(instance);
            }
        }
        assert_eq!(instance.log.durable_through(), instance.log.last());
        self.durable_through = instance.log.durable_through();
    }

    /// Carries out some of the remaining requests, and the beginning of the next write.
    fn cut_short(&mut self, instance: &mut Instance, counts: &mut Counts) {
        let Instance { effects, under_way, .. } = instance;
        let mut left = self.random.upto(8);
        for effect in effects.drain() {
            match (left, effect) {
                (0, Effect::Write { segment, offset, bytes }) => {
                    let written = self.random.upto(bytes.len());
                    if written > 0 {
                        self.disk.write(segment, offset, &bytes[..written]);
                    }
                    return;
                }
                (0, _) => return,
                (_, effect) => self.do_one(effect, under_way, counts),
            }
            left -= 1;
        }
    }

    /// Checks an undamaged log: it contains all durable records, only appended records, and no gaps.
    fn judge(&mut self, found: &Recovered, counts: &mut Counts) {
        let Recovered { records, tail, log } = found;
        self.check_appended(found, "without damage");
        assert!(records.last() >= self.durable_through, "seed {}: synced records are missing", self.seed);
        assert!(records.first() <= self.needed_from, "seed {}: needed records are missing", self.seed);
        assert!(
            log.durable_through() <= self.durable_through,
            "seed {}: unsynced records are reported as durable",
            self.seed
        );
        counts.torn_tails += u64::from(*tail != Tail::Clean);
        counts.void_segments += log.void_segments().len() as u64;
        counts.records_kept_unsynced += records.last().0 - self.durable_through.0;
        let kept = usize::try_from(records.last().0).expect("a small number");
        counts.records_cut += (self.expected.len() - kept) as u64;
        self.expected.truncate(kept);
    }

    /// Checks that each recovered record was appended with this number.
    pub fn check_appended(&self, found: &Recovered, when: &str) {
        for (sequence, content) in found.records.iter() {
            let index = usize::try_from(sequence.0 - 1).expect("a small number");
            let expected = self.expected.get(index).map(Vec::as_slice);
            assert!(expected == Some(content), "seed {}: {sequence} was never appended, {when}", self.seed);
        }
    }
}
