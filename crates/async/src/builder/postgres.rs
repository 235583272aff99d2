//! A group with the installed PostgreSQL.

use std::path::{Path, PathBuf};
use std::{env, fs};

use sim::{AllReturn, FaultKind};

use super::group::{Group, Preset};
use crate::launch::nurseries;
use crate::launch::setup::Setup;
use crate::supervision::known::KnownFailure;

const FOLDER: &str = "/postgres";
const DATA: &str = "/postgres/data";
const ACCESS: &str = "/postgres/hba.conf";

/// The packages of Debian and those for RPM keep each version outside of `PATH`, in a folder with this parent and prefix.
const PACKAGES: [(&str, &str); 2] = [("/usr/lib/postgresql", ""), ("/usr", "pgsql-")];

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
    /// - The scenario [accepts](crate::Program::known) the failure `postgres_lock_file`: a crash can damage that file.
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
            "group {name:?}: found no `initdb` and `postgres`: install PostgreSQL, or add their folder to PATH"
        );
        let [initdb, postgres] = ["initdb", "postgres"].map(|name| programs.clone().unwrap_or_default().join(name));

        // Small segments and buffers keep boots and snapshots cheap. The harness makes the files of `init` durable.
        let options = "--username postgres --auth trust --no-locale --encoding UTF8 --no-sync --wal-segsize 1";
        let init = [initdb].into_iter().chain(options.split(' ').chain([DATA]).map(PathBuf::from));
        let mut base = Setup::new()
            .args(["-D", DATA, "-h", "*", "-k", "", "-c", "shared_buffers=4MB", "-c", &format!("hba_file={ACCESS}")])
            .dir(FOLDER)
            .file(ACCESS, "host all all all trust");
        base.executable = Some(postgres.clone());

        let reason = "A crash during the start can leave a damaged lock file, which an operator must remove.";
        let lock_file = KnownFailure::new("stopped", reason)
            .output("lock file \"postmaster.pid\" is empty")
            .output("bogus data in lock file");

        let mut group = Group::executable(name, 1..=1, postgres);
        group.preset =
            Preset { base, without: vec![FaultKind::TornWrite], known: vec![("postgres_lock_file", lock_file)] };
        // Its own set-up keeps that of the program away.
        group.setup(|_| Setup::new()).init(init).ready("ready to accept connections").survival(AllReturn)
    }
}

/// Returns the folder with the programs.
#[expect(clippy::disallowed_methods, reason = "each case records the fingerprints of the programs")]
fn installed() -> Option<PathBuf> {
    let mut versions: Vec<(u32, PathBuf)> = Vec::new();
    for (parent, prefix) in PACKAGES {
        for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
            let version = entry.file_name().to_str().and_then(|name| name.strip_prefix(prefix)?.parse().ok());
            versions.extend(version.map(|version| (version, entry.path().join("bin"))));
        }
    }
    let is_complete =
        |folder: &Path| folder.is_absolute() && ["initdb", "postgres"].iter().all(|name| folder.join(name).is_file());
    let newest = versions.into_iter().filter(|(_, folder)| is_complete(folder)).max().map(|(_, folder)| folder);
    env::split_paths(&env::var_os("PATH").unwrap_or_default()).find(|folder| is_complete(folder)).or(newest)
}
