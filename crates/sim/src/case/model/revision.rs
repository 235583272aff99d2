//! The revisions of the rules for hosted programs.
//!
//! A stricter rule could change the verdict or the digest of a stored case. So a case keeps the revision of its release, as a crate
//! keeps its edition. Code asks a named question of the table below, and never compares revisions.

/// A set of rules for hosted programs. Each revision builds on the earlier ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Revision {
    /// The rules up to commit 51900de0. State machines, classic seeds and crash tests of storage engines have them too.
    First,
    /// The rules of commit b6068290.
    Verdicts,
    /// The rules of commit 2b1b3309.
    Recovery,
    /// The rules of commit 605ddbae.
    Controls,
    /// The rules since then.
    Traffic,
}

/// Declares a method for each question, whose answer is yes from the named revision on.
macro_rules! questions {
    ($($(#[doc = $doc:literal])+ $question:ident: $since:ident,)*) => {
        impl Revision {
            $($(#[doc = $doc])+ pub fn $question(self) -> bool { self >= Revision::$since })*
        }
    };
}

questions! {
    /// Whether the engine restarts a node whose child a fault has killed. Until then, the kill excuses each end of the node.
    restarts_parents: Verdicts,
    /// Whether the restarts of a crash loop slow down, also in a run without a warm-up.
    backs_off_without_warm_up: Verdicts,
    /// Whether the heal includes all nodes if a cold start has not brought the cluster into service.
    heals_all_of_cold_start: Verdicts,
    /// Whether a later successful sync ends the excuse that a disk error gives for an exit.
    ends_disk_excuses: Verdicts,
    /// Whether a copied ELF file is executable, as a script is.
    runs_copied_binaries: Verdicts,
    /// Whether the output of a job can fail the run, by the report of a crash or by `fail_on`.
    judges_output_of_jobs: Verdicts,
    /// Whether a job that cannot start is an error of the scenario.
    refuses_missing_jobs: Verdicts,
    /// Whether a test command that starts before the heal must end.
    demands_end_of_commands: Verdicts,
    /// Whether a record of the assertion SDK without an end is reported.
    checks_assertion_records: Verdicts,
    /// Whether the engine learns that a client has waited for a response since the heal.
    tracks_unserved_clients: Verdicts,
    /// Whether some client must write successfully after the heal.
    demands_final_write: Verdicts,
    /// Whether a workload service starts only after the other services have opened their ports.
    delays_workloads: Verdicts,
    /// Whether a server of a scenario file must listen and stay up after the heal, and not only get ready.
    demands_stable_servers: Verdicts,

    /// Whether servers of files and of Rust programs have the same rules: what has worked without faults must work after the heal.
    unifies_supervision: Recovery,
    /// Whether each server of a built-in client that has served in the warm-up must serve again.
    visits_each_server: Recovery,
    /// Whether the write after the heal stays within the values that the clients have found.
    bounds_final_write: Recovery,
    /// Whether a URL that names a closed port or only standbys is an error of the scenario.
    refuses_wrong_urls: Recovery,
    /// Whether the built-in clients speak as in commit 2b1b3309, for example through proxies.
    has_revised_clients: Recovery,
    /// Whether the default traffic follows redirects, and compares each page with its behaviour without faults.
    judges_whole_pages: Recovery,
    /// Whether an element that was added once and is listed twice fails the run.
    refuses_repeated_elements: Recovery,
    /// Whether the keys of points name decoded messages and first syncs, and skip the further lines of an error.
    refines_points: Recovery,
    /// Whether a known server gets the disk that it needs, and a program gets the links to the files of its project.
    adapts_disks: Recovery,
    /// Whether DNS omits a container that waits, has completed or is down.
    hides_stopped_containers: Recovery,
    /// Whether a small write to an empty socket buffer is never short.
    keeps_small_writes_whole: Recovery,
    /// Whether a directory keeps its order during a boot.
    keeps_listing_order: Recovery,
    /// Whether a tmpfs has a size.
    limits_tmpfs: Recovery,
    /// Whether the pipes of a user have a limit of pages.
    limits_pipes: Recovery,
    /// Whether a thread that only polls begins to sleep.
    slows_polling: Recovery,

    /// Whether control runs decide why a test of a suite has failed.
    judges_by_controls: Controls,
    /// Whether the heal gives all machines the same wall clock.
    heals_wall_clocks: Controls,
    /// Whether a suite has the directory of its project, and reaches the servers on `localhost`.
    runs_suites_as_on_a_laptop: Controls,
    /// Whether the messages of a machine without faults are points.
    strikes_spared_connections: Controls,
    /// Whether the key of an undecoded message has its context, and whether the sweep has the faults of dependencies.
    knows_dependencies: Controls,
    /// Whether a fork takes time.
    charges_forks: Controls,
    /// Whether a scenario file with only graceful stops delays the heal, and stops no paused process.
    keeps_stops_graceful: Controls,
    /// Whether a live trace names the connection of each sent segment.
    names_connections: Controls,
    /// Whether a broken assertion without a location has none in its explanation, in place of `:0`.
    omits_unknown_locations: Controls,

    /// Whether a variant of a suite ends as soon as its traffic allows, and whether the calm run is the suite's first pass without faults.
    ends_variants_by_traffic: Traffic,
    /// Whether the sweep compares each disturbed operation with the same one without the fault.
    judges_operations: Traffic,
    /// Whether pytest reports the first try of a test, and not its rerun.
    counts_first_tries: Traffic,
    /// Whether a suite gets the variables by which a version manager such as rustup finds its tools.
    finds_toolchains: Traffic,
    /// Whether a command that names a file within `node_modules` or a virtual environment still gets the link to that directory.
    keeps_links_to_packages: Traffic,
    /// Whether an injected error for `HEAD` has no body, and whether the sweep lets only a replica of Redis say `LOADING`.
    injects_only_real_errors: Traffic,
    /// Whether seeds and the sweep have vanishing clients and graceful stops.
    has_everyday_faults: Traffic,
    /// Whether only the text of a message names it, and a binary message has a shape within a cluster too.
    names_only_by_text: Traffic,
    /// Whether Python writes no bytecode on a machine that can crash.
    writes_no_bytecode: Traffic,
    /// Whether `/etc/hosts` is an ordinary file for a node that runs as root.
    lets_root_edit_hosts: Traffic,
    /// Whether a spin loop that may be a limit of the harness is an incident, and no failure.
    doubts_spin_loops: Traffic,
}
