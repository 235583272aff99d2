//! Executables as nodes. The guests are small programs in C, which the tests compile.

use std::path::{Path, PathBuf};
use std::process::{self, Command};
use std::{env, fs, thread};

use sim::{End, Expansion, Faults, Hex, Record, RunOptions};
use squall_async::{AllReturn, Fault, Group, Item, Program, Setup, Target, Time, cluster, executable};

use crate::run::{self, Run, calmly};

/// Returns the path of a file for this test. Its copy for the nodes has the same one.
pub fn scratch(name: &str) -> PathBuf {
    let test = thread::current().name().unwrap_or_default().replace("::", "-");
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("executables").join(test);
    fs::create_dir_all(&folder).expect("a folder for the test");
    folder.join(name)
}

/// Compiles a guest. A node may be running the last build, so the new one replaces it by a rename.
pub fn guest(name: &str, flags: &[&str]) -> PathBuf {
    let (path, new) = (scratch(name), scratch(&format!("{name}.{}", process::id())));
    // The copy for the nodes repeats the test, which has compiled the guest by then.
    if env::var_os("SQUALL_PROGRAM").is_some() {
        return path;
    }
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("it/guests/{name}.c"));
    let mut cc = Command::new("cc");
    let status = cc.args(["-O1", "-Wall", "-Wextra"]).args(flags).arg(source).arg("-o").arg(&new).status();
    assert!(status.expect("a C compiler").success());
    fs::rename(new, &path).expect("a rename within a folder");
    path
}

fn probe(path: &Path, function: &'static str) -> Program {
    executable(function, path).nodes(1..=1).without_choices().setup(move |_| Setup::new().args([function, "waits"]))
}

fn run_probe(function: &'static str) -> Run {
    calmly(probe(&guest("probe", &["-pthread"]), function))
}

/// Asserts that a function prints the same as on the real kernel.
#[track_caller]
fn acts_as_on_linux(name: &str, function: &'static str) {
    let run = calmly(probe(&guest(name, &["-pthread"]), function));
    run.assert_passed();
    let real = Command::new(scratch(name)).arg(function).output().expect("the guest runs");
    let real: Vec<String> = String::from_utf8_lossy(&real.stdout).lines().map(|line| format!("n1 {line}")).collect();
    assert!(real.len() > 3 && real.ends_with(&["n1 done".into()]), "{real:?}");
    assert_eq!(run.lines, real);
}

/// Returns the text of a run that the harness has ended.
#[track_caller]
fn refusal(run: &Run) -> String {
    assert_eq!(run.violation().signature, "sim::not_simulated", "{:?}", run.violation());
    run.violation().message()
}

#[test]
fn a_static_program_at_a_fixed_address_gets_its_arguments() {
    let path = guest("bare", &["-static", "-nostdlib", "-no-pie", "-fno-stack-protector", "-fno-builtin"]);
    let run =
        calmly(executable("bare", path).nodes(2..=2).setup(|node| Setup::new().args(["--name", &node.host().name])));
    run.assert_passed();
    assert_eq!(run.lines, ["n1 n1", "n2 n2"]);
}

#[test]
fn threads_keep_their_registers_and_thread_locals() {
    acts_as_on_linux("probe", "threads");
}

#[test]
fn a_wait_for_a_mutex_can_be_a_deadlock_and_the_join_of_an_idle_thread_is_none() {
    run_probe("joins").assert_passed();
    let run = run_probe("deadlocks");
    assert!(run.violation().message().contains("thread 2 waits for the mutex at"), "{:?}", run.violation());
}

#[test]
fn handlers_get_their_stacks_and_masks_and_restart_calls() {
    acts_as_on_linux("probe", "signals");
}

#[test]
fn a_handler_can_change_the_registers_of_a_fault_or_jump_away() {
    acts_as_on_linux("probe", "faults");
}

#[test]
fn frequent_calls_are_rewritten_and_act_as_before() {
    acts_as_on_linux("rewritten", "calls");
    let run = calmly(probe(&scratch("rewritten"), "code"));
    assert_eq!(run.lines, ["n1 changed: plain 1, prefixed 0, stored 0, like Go 1, of libc 1", "n1 done"]);
}

#[test]
fn a_busy_process_moves_to_the_process_of_its_node_and_keeps_its_memory() {
    acts_as_on_linux("moved", "moved");

    let name = format!("moved{}", process::id());
    let words = [name.clone(), "waits".into()];
    let program = executable("moved", scratch("moved")).nodes(1..=1).setup(move |_| Setup::new().args(&words));
    let scenario = program.without_choices().build().with_context(|context| context.is_live = true);
    let mut threads = Vec::new();
    let mut look = |record: &Record| {
        if format!("{:?}", record.what).contains("hidden 1") {
            threads.push(real_threads_beside(&name));
        }
    };
    let mut options = RunOptions { trace: Some(&mut look), ..RunOptions::default() };
    scenario.run(&run::calm_case(&scenario), &mut options).expect("the case belongs to the scenario");
    assert_eq!(threads, [Some(2); 4], "a stub has only one");
}

/// Counts the threads of the real process in which one has this name.
fn real_threads_beside(name: &str) -> Option<usize> {
    let entries = |folder: PathBuf| fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let has_name = |thread: &PathBuf| fs::read_to_string(thread.join("comm")).is_ok_and(|it| it.trim_end() == name);
    let mut processes = entries("/proc".into()).map(|process| Vec::from_iter(entries(process.join("task"))));
    processes.find(|threads| threads.iter().any(has_name)).map(|threads| threads.len())
}

#[test]
fn the_vdso_and_the_call_show_the_same_clocks() {
    acts_as_on_linux("probe", "clocks");
}

#[test]
fn maps_and_the_heap_grow_and_shrink() {
    acts_as_on_linux("probe", "memory");
}

#[test]
fn addresses_times_random_numbers_and_the_order_of_threads_depend_only_on_the_seed() {
    let scenario =
        probe(&guest("probe", &["-pthread"]), "chance").scenario(|builder| builder.faults(Faults::none())).build();
    let lines = |seed| run::case(&scenario, &scenario.spec().expand(Hex(seed), &Expansion::default())).lines;
    let (first, other) = (lines(1), lines(2));
    assert_eq!((&first, first.len()), (&lines(1), 8));
    assert_eq!(first[5], other[5], "the loader chooses each address");
    let differing = first[6].split(' ').zip(other[6].split(' ')).filter(|(one, other)| one != other);
    assert_eq!(differing.count(), 5, "{first:?} {other:?}");
}

#[test]
fn a_script_in_the_path_runs_its_interpreter_without_the_variables_of_the_shell() {
    let path = guest("probe", &["-pthread"]);
    let script = format!("#!{} itself\n", path.display());
    let setup = move |_: &_| {
        Setup::new().file("/opt/bin/script", script.as_str()).env("PATH", "/nowhere:/opt/bin").env("RUST_LOG", "info")
    };
    let run = calmly(executable("script", "script").nodes(1..=1).setup(setup));
    run.assert_passed();
    assert_eq!(run.lines[0], format!("n1 {}", fs::canonicalize(path).expect("it exists").display()));
    assert!(run.lines.contains(&"n1 LSAN_OPTIONS=detect_leaks=0".into()), "{:?}", run.lines);
    assert!(
        run.lines.contains(&"n1 RUST_LOG=info".into()) && !run.lines.iter().any(|line| line.contains(" CARGO_")),
        "{:?}",
        run.lines
    );
}

#[test]
fn a_crash_loses_what_an_executable_has_not_synced() {
    let path = guest("probe", &["-pthread"]);
    let group = |name, variable: &'static str| {
        let setup = move |_: &_| Setup::new().args(["boots", "waits"]).env(variable, "yes");
        Group::executable(name, 1..=1, &path).setup(setup).survival(AllReturn)
    };
    let scenario = cluster("boots", [group("careful", "SYNC"), group("careless", "OTHER")]).build();
    let mut case = run::calm_case(&scenario);
    case.plan.items.extend((0..).zip(case.nodes.clone()).map(|(id, node)| {
        Item::at(Time::from_nanos(case.plan.heal.at_ns.as_nanos() / 2), Fault::Crash, Target::Node(node))
            .lasting_ns(1_000_000)
            .with_id(id)
    }));
    let last_boots = |seed| {
        case.seed = Hex(seed);
        case.knobs.insert("sim.unsynced_kept_ppm".into(), 0);
        let run = run::case(&scenario, &case);
        ["n1 boot", "n2 boot"]
            .map(|start| run.lines.iter().rfind(|line| line.starts_with(start)).cloned().unwrap_or_default())
    };
    let all: Vec<[String; 2]> = (0..10).map(last_boots).collect();
    assert!(
        all.iter().all(|[careful, _]| careful == "n1 boot 2")
            && all.iter().any(|[_, careless]| careless == "n2 boot 1"),
        "{all:?}"
    );
}

#[test]
fn an_exit_and_a_fatal_signal_fail_the_run() {
    let path = guest("probe", &["-pthread"]);
    for (function, reason) in [("exits", "called exit(3)"), ("crashes", "killed by signal 11 (SIGSEGV)")] {
        let run = calmly(probe(&path, function));
        assert!(run.violation().message().contains(reason), "{:?}", run.violation());
    }
}

#[test]
fn memory_ends_at_its_limit() {
    let setup = |_: &_| Setup::new().arg("allocates").memory_limit_bytes(32 << 20);
    let run = calmly(executable("allocates", guest("probe", &["-pthread"])).nodes(1..=1).setup(setup));
    assert!(refusal(&run).starts_with("n1 uses more memory than its limit of 32 MiB"), "{}", refusal(&run));
}

#[test]
fn a_child_has_a_copy_of_private_memory_and_shares_maps_and_files() {
    acts_as_on_linux("family", "memory");
}

#[test]
fn proc_shows_another_process_with_its_own_folder_and_descriptors() {
    acts_as_on_linux("family", "procfs");
}

#[test]
fn pipes_connect_processes_and_close_with_them() {
    acts_as_on_linux("family", "pipes");
}

#[test]
fn processes_signal_each_other_and_wait_for_their_children() {
    acts_as_on_linux("family", "signals");
}

#[test]
fn a_process_replaces_its_program_and_a_shell_runs_tools() {
    acts_as_on_linux("family", "programs");
}

#[test]
fn a_kill_leaves_no_survivor_and_ends_the_wait_of_vfork() {
    acts_as_on_linux("family", "races");
}

#[test]
fn semaphores_limits_clocks_and_subreapers_know_other_processes() {
    acts_as_on_linux("family", "relatives");
}

#[test]
fn shared_segments_count_their_attachments_and_end_with_the_last_one() {
    acts_as_on_linux("family", "segments");
}

#[test]
fn a_bad_pointer_gives_efault_in_each_process() {
    acts_as_on_linux("family", "pointers");
}

#[test]
fn forks_end_at_their_limit() {
    let run = calmly(probe(&guest("family", &["-pthread"]), "bomb"));
    assert_eq!(run.outcome.end, End::Passed);
    assert_eq!(run.lines, ["n1 128 processes, error 11", "n1 done"]);
}

#[test]
fn a_stop_can_end_only_a_child() {
    for (chance, lines) in [(1_000_000, vec!["n1 status 9"]), (0, vec![])] {
        let run = after_stop("parent", chance);
        run.assert_passed();
        assert_eq!(run.lines, lines);
    }
}

#[test]
fn a_program_may_give_up_after_the_kill_of_its_child() {
    after_stop("quitter", 1_000_000).assert_passed();
}

#[test]
fn the_kill_of_a_child_excuses_a_late_exit() {
    after_stop("straggler", 1_000_000).assert_passed();
}

/// Runs a function with one stop, and this chance that it ends only a child.
fn after_stop(function: &'static str, chance: u64) -> Run {
    let scenario = probe(&guest("family", &["-pthread"]), function).survival(AllReturn).build();
    let mut case = run::calm_case(&scenario);
    case.plan.heal.at_ns = Time::from_nanos(10_000_000_000);
    case.plan.items.push(
        Item::at(Time::from_nanos(case.plan.heal.at_ns.as_nanos() / 2), Fault::Stop, Target::Node(case.nodes[0]))
            .lasting_ns(1_000_000),
    );
    case.knobs.insert(sim::KILL_CHILD_PPM.into(), chance);
    run::case(&scenario, &case)
}

#[test]
fn a_file_that_is_no_program_for_this_machine_gets_one_line() {
    let program = fs::read(guest("probe", &["-pthread"])).expect("the guest");
    let changed = |at: usize, byte: u8| [&program[..at], &[byte], &program[at + 1..]].concat();
    let linker = program.windows(4).position(|bytes| bytes == b"/lib").expect("the path of the dynamic linker");
    let cases = [
        ("missing", None, "No such file or directory"),
        ("text", Some(b"hello".to_vec()), "expected an ELF file or a script"),
        ("arm", Some(changed(18, 183)), "expected a program for x86-64, received one for the ELF machine 183"),
        ("cut", Some(program[..2_000].to_vec()), "expected segments within the file"),
        ("unlinked", Some(changed(linker + 1, b'?')), "its dynamic linker: No such file or directory"),
    ];
    // The copy of this test for a scenario would run all before it.
    let scenarios = cases.map(|(name, content, cause)| {
        let setup =
            move |_: &_| content.iter().fold(Setup::new(), |setup, content| setup.file("/server", content.clone()));
        (name, executable(name, "/server").nodes(1..=1).setup(setup).build(), cause)
    });
    for (name, scenario, cause) in scenarios {
        let run = run::case(&scenario, &run::calm_case(&scenario));
        assert!(refusal(&run).contains(&format!("cannot run \"/server\": {cause}")), "{name}: {}", refusal(&run));
    }
}
