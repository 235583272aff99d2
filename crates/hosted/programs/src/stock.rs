//! What Squall knows of stock databases. `squall init`, Compose files and `Group::postgres` all use this table.

use crate::supervision::known::{KnownFailure, KnownFailureRule};

/// A database as its makers ship it.
pub struct StockDatabase {
    pub name: &'static str,
    /// The names of its server, and of the relatives that take the same options.
    pub programs: &'static [&'static str],
    /// The last words in the names of its images.
    pub images: &'static [&'static str],
    pub disk: DiskAssumption,
    /// The reason for `disk`, which `squall init` writes as a comment.
    pub disk_reason: &'static str,
    pub refusal: Option<KnownStartFailure>,
    /// Tells what its settings allow it to lose. They come as words, such as `appendonly` and `yes`.
    pub durability: fn(&[&str]) -> Durability,
    /// The settings with which it loses nothing.
    pub durable_settings: &'static str,
}

/// The ends that the acknowledged writes of a database survive.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Durability {
    None,
    Kill,
    Crash,
}

/// What a database assumes of its disk.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum DiskAssumption {
    Ext4,
    AtomicSectors,
}

/// A known refusal to start. It loses no data, and an operator can repair it.
pub struct KnownStartFailure {
    pub name: &'static str,
    pub reason: &'static str,
    /// The texts by which the server reports it.
    pub outputs: &'static [&'static str],
}

pub const POSTGRES: StockDatabase = StockDatabase {
    name: "PostgreSQL",
    programs: &["postgres", "postmaster"],
    images: &["postgres", "postgresql", "postgis", "pgvector", "timescaledb"],
    disk: DiskAssumption::AtomicSectors,
    disk_reason: "PostgreSQL relies on atomic writes of sectors, for the file `pg_control`.",
    refusal: Some(KnownStartFailure {
        name: "lock_file",
        reason: "A crash during the start can leave a damaged lock file, which an operator must remove.",
        outputs: &["lock file \"postmaster.pid\" is empty", "bogus data in lock file"],
    }),
    durability: |words| match words {
        _ if is_set(words, "synchronous_commit", "off") => Durability::None,
        _ if is_set(words, "fsync", "off") || words.contains(&"F") => Durability::Kill,
        _ => Durability::Crash,
    },
    durable_settings: "-c fsync=on -c synchronous_commit=on",
};

pub const REDIS: StockDatabase = StockDatabase {
    name: "Redis",
    programs: &["redis-server", "valkey-server", "keydb-server", "redict-server"],
    images: &["redis", "valkey", "keydb", "redict"],
    disk: DiskAssumption::Ext4,
    disk_reason: "The default model can leave garbage at the end of the log. Redis then refuses to start, until an operator runs `redis-check-aof`.",
    refusal: None,
    durability: |words| match (is_set(words, "appendonly", "yes"), is_set(words, "appendfsync", "always")) {
        (false, _) => Durability::None,
        (true, false) => Durability::Kill,
        (true, true) => Durability::Crash,
    },
    durable_settings: "--appendonly yes --appendfsync always",
};

fn is_set(words: &[&str], name: &str, value: &str) -> bool {
    words.windows(2).any(|pair| pair == [name, value])
}

impl StockDatabase {
    /// Returns the database whose server has this path or name.
    pub fn of_program(program: &str) -> Option<&'static StockDatabase> {
        let name = program.rsplit('/').next()?;
        [&POSTGRES, &REDIS].into_iter().find(|stock| stock.programs.contains(&name))
    }
}

impl KnownStartFailure {
    /// Returns the refusal as a known failure of this property.
    pub fn of(&self, property: &str) -> KnownFailureRule {
        self.outputs.iter().copied().fold(KnownFailure::new(property, self.reason), KnownFailure::output).0
    }
}
