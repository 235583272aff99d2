//! A group with the installed PostgreSQL.

use std::env;
use std::path::PathBuf;

use sim::{AllReturn, FaultKind};

use super::group::{Group, Preset};
use crate::launch::nurseries;
use crate::launch::setup::{BootSettings, Setup};
use crate::postgres::{INITDB_OPTIONS, newest_with};
use crate::stock::{DiskAssumption, POSTGRES};

const FOLDER: &str = "/postgres";
const DATA: &str = "/postgres/data";
const ACCESS: &str = "/postgres/hba.conf";

const PROGRAMS: [&str; 2] = ["initdb", "postgres"];

impl Group {
    /// Creates a group of one node with the installed PostgreSQL, version 11 or later. The user `postgres` needs no password, so the
    /// group `db` has the address `postgres://postgres@db`.
    ///
    /// ```no_run
    /// # use squall_async::{Group, Setup, cluster};
    /// # mod shop { pub async fn serve(_: &str) {} }
    /// let db = Group::postgres("db").setup(|_| Setup::new().args(["-c", "max_connections=5"]));
    /// let shop = Group::new("shop", 1..=1, |_| shop::serve("postgres://postgres@db")).after("db").ready_port(80);
    /// cluster("shop", [db, shop]).check();
    /// ```
    ///
    /// - The programs come from `PATH`, or else from the newest version in `/usr/lib/postgresql` or `/usr/pgsql-*`.
    /// - Its [`init`](Self::init) is `initdb`, and it is [ready](Self::ready) once it accepts connections.
    /// - A [set-up](Self::setup) adds to its arguments, variables and files.
    /// - Its [budget](Self::survival) is [`AllReturn`], so it crashes too.
    /// - It excludes [torn writes](FaultKind::TornWrite) from the whole cluster, because PostgreSQL needs atomic writes of sectors.
    /// - The scenario [accepts](crate::builder::program::Program::known) the failure `postgres_lock_file`: a crash can damage that file.
    ///
    /// # Panics
    /// Panics if it finds no PostgreSQL, on a platform that could run it.
    #[track_caller]
    pub fn postgres(name: &str) -> Group {
        let programs = installed();
        // A copy of this program has another `PATH`, and learns its executable from each set-up.
        let may_lack_it = !os::IS_SUPPORTED || nurseries::program_of_copy().is_some();
        assert!(
            programs.is_some() || may_lack_it,
            "group {name:?}: found no `initdb` and `postgres`: install PostgreSQL, or add their directory to PATH"
        );
        let [initdb, postgres] = PROGRAMS.map(|name| programs.clone().unwrap_or_default().join(name));

        let init = [initdb].into_iter().chain(INITDB_OPTIONS.split(' ').chain([DATA]).map(PathBuf::from));
        // Small buffers keep boots and snapshots cheap.
        let mut base = Setup::new()
            .args(["-D", DATA, "-h", "*", "-k", "", "-c", "shared_buffers=4MB", "-c", &format!("hba_file={ACCESS}")])
            .dir(FOLDER)
            .file(ACCESS, "host all all all trust");
        BootSettings::of(&mut base).executable = Some(postgres.clone());

        let without = Vec::from_iter((POSTGRES.disk == DiskAssumption::AtomicSectors).then_some(FaultKind::TornWrite));
        let known = Vec::from_iter(POSTGRES.refusal.map(|refusal| ("postgres_lock_file", refusal.of("stopped"))));

        let mut group = Group::executable(name, 1..=1, postgres);
        group.preset = Preset { base, without, known };
        // Its own set-up keeps that of the program away.
        group.setup(|_| Setup::new()).init(init).ready("ready to accept connections").survival(AllReturn)
    }
}

/// Returns the folder with the programs.
#[expect(clippy::disallowed_methods, reason = "each case records the fingerprints of the programs")]
fn installed() -> Option<PathBuf> {
    let is_complete =
        |folder: &PathBuf| folder.is_absolute() && PROGRAMS.iter().all(|name| folder.join(name).is_file());
    env::split_paths(&env::var_os("PATH").unwrap_or_default()).find(is_complete).or_else(|| newest_with(&PROGRAMS))
}
