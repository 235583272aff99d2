//! Plan items that wait for disk requests, and their share in fresh seeds.

use std::ops::RangeInclusive;
use std::time::Duration;

use sim::file_system::{Kind, ROOT, Scope};
use sim::{
    AllReturn, Case, Cue, Event, Expansion, Fault, FaultKind, Faults, Hex, Idle, Io, Item, ItemOutcome, NodeId,
    ON_RECOVERY, ON_RENAME, ON_RESIZE, ON_SYNC, ON_WRITE, Point, Process, Refusal, Request, Spec, System, Target, Time,
    Trigger, When,
};

use crate::rig::{
    Actor, MS, Number, Numbers, Refit, Report, at, calm, expanded, ms, n, rig, run, traced, transcript, with_items,
    with_knob,
};

/// Replaces a file at each boot, in two steps: it creates, writes and syncs, and then it renames and syncs.
struct Replaces {
    syncs: u32,
}

impl Actor for Replaces {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Replaces, Refusal> {
        let file = io.open(&format!("new{}", io.incarnation()));
        io.write(file, 0, &[1]);
        io.sync(file);
        Ok(Replaces { syncs: 0 })
    }

    fn on_sync(&mut self, _: Request, io: &mut Io<'_, Numbers>) {
        self.syncs += 1;
        if self.syncs == 1 {
            io.rename(&format!("new{}", io.incarnation()), "file");
            io.sync_directory();
        }
    }
}

fn on(label: &str, nth: u32, point: Point, fault: Fault) -> Item {
    let when = When::on(Trigger { cue: Cue::labelled(label), node: Some(n(1)), nth, point }, Time::ZERO);
    Item::new(when, fault, Target::Subject).lasting_ns(5 * MS).with_id(1)
}

/// Returns a letter for each request (create, write, sync, rename), completed sync (`.`), death (`!`) and pause (`-`).
fn course(items: impl IntoIterator<Item = Item>) -> String {
    use sim::{DiskEvent, NameChange, ProcessEvent};
    let case = with_items(with_knob(calm(1), "sim.sync_ns", MS), items);
    let (_, records) = traced(&rig::<Replaces>().survival(AllReturn), &case);
    let letter = |record: &sim::Record| match &record.what {
        Event::Disk(DiskEvent::Renamed { change: NameChange::Create { .. }, .. }) => Some('c'),
        Event::Disk(DiskEvent::Renamed { .. }) => Some('r'),
        Event::Disk(DiskEvent::Wrote { .. }) => Some('w'),
        Event::Disk(DiskEvent::Syncing { .. }) => Some('s'),
        Event::Disk(DiskEvent::Synced { .. }) => Some('.'),
        Event::Process(ProcessEvent::Died(_)) => Some('!'),
        Event::Process(ProcessEvent::Paused) => Some('-'),
        _ => None,
    };
    records.iter().filter_map(letter).collect()
}

#[test]
fn a_crash_strikes_before_and_after_each_kind_of_request() {
    for (label, nth, point, before) in [
        (ON_WRITE, 1, Point::Effects(0), "c"),
        (ON_WRITE, 1, Point::Effects(1), "cw"),
        (ON_WRITE, 1, Point::AfterNs(0), "cws"),
        (ON_WRITE, 1, Point::Effects(3), "cws.r"),
        (ON_SYNC, 1, Point::Effects(0), "cw"),
        (ON_SYNC, 1, Point::Effects(1), "cws"),
        (ON_SYNC, 2, Point::Effects(1), "cws.rs"),
        (ON_SYNC, 2, Point::AfterNs(2 * MS), "cws.rs."),
        (ON_RENAME, 1, Point::Effects(0), "cws."),
        (ON_RENAME, 1, Point::Effects(1), "cws.r"),
    ] {
        let item = on(label, nth, point, Fault::Crash);
        assert_eq!(course([item.clone()]), format!("{before}!cws.rs."), "{item}");
    }
}

#[test]
fn a_crash_strikes_at_each_request_of_a_recovery_and_never_in_the_first_boot() {
    assert_eq!(course([on(ON_RECOVERY, 1, Point::Effects(0), Fault::Crash)]), "cws.rs.");
    let first = || at(100 * MS, Target::Node(n(1)), Fault::Crash, Some(MS));
    for (count, before) in (0..).zip(["", "c", "cw", "cws", "cws.r", "cws.rs"]) {
        let second = on(ON_RECOVERY, 1, Point::Effects(count), Fault::Crash);
        assert_eq!(course([first(), second]), format!("cws.rs.!{before}!cws.rs."));
    }
    let [second, third] = [1, 2].map(|nth| on(ON_RECOVERY, nth, Point::Effects(nth), Fault::Crash));
    assert_eq!(course([first(), second, third]), "cws.rs.!c!cw!cws.rs.");
}

#[test]
fn an_item_does_not_follow_its_process_through_a_restart() {
    let items = [on(ON_SYNC, 1, Point::Effects(1), Fault::Crash), on(ON_WRITE, 1, Point::Effects(3), Fault::Crash)];
    assert_eq!(course(items), "cws!cws.rs.");
}

#[test]
fn a_request_that_a_pause_holds_counts_once() {
    let items = [on(ON_SYNC, 1, Point::Effects(0), Fault::Pause), on(ON_SYNC, 2, Point::Effects(1), Fault::Crash)];
    assert_eq!(course(items), "cw-s.rs!cws.rs.");
}

#[test]
fn only_requests_of_the_named_node_and_from_the_given_time_count() {
    let subject = |node, from_ns| {
        let when = When::on(Trigger { cue: Cue::labelled(ON_SYNC), node, nth: 2, point: Point::Effects(1) }, from_ns);
        let item = on(ON_SYNC, 1, Point::Effects(1), Fault::Crash).with_when(when);
        run(&rig::<Replaces>(), &with_items(calm(3), [item])).subjects[0]
    };
    assert_eq!(subject(None, Time::ZERO), Some(n(2)));
    assert_eq!(subject(Some(n(3)), Time::ZERO), Some(n(3)));
    assert_eq!(subject(None, ms(1)), None);
}

#[test]
fn an_item_that_is_never_due_leaves_the_digest_and_the_facts() {
    let [plain, waiting] = [None, Some(on(ON_SYNC, 3, Point::Effects(0), Fault::Crash))]
        .map(|item| run(&rig::<Replaces>(), &with_items(calm(3), item)));
    assert_eq!(waiting.items, [ItemOutcome::Never]);
    assert_eq!((plain.digest, plain.counts), (waiting.digest, waiting.counts));
}

/// Makes each kind of request of a tree of folders in its first boot. Later boots begin with a call that fails.
struct Tree;

impl Actor for Tree {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Tree, Refusal> {
        let is_first = io.incarnation() == 1;
        let mut disk = io.file_system();
        if !is_first {
            disk.failed(ROOT, sim::DiskError::Io);
            return Ok(Tree);
        }
        let [folder, file] = [Kind::Folder, Kind::Regular].map(|kind| disk.create(kind, Vec::new()));
        disk.link(ROOT, "folder", folder);
        disk.link(folder, "a", file);
        disk.link(folder, "b", file);
        disk.write(file, 0, &[1]);
        disk.resize(file, 10);
        disk.punch(file, 0..5);
        disk.rename((folder, "a"), (folder, "c"));
        disk.exchange((folder, "b"), (folder, "c"));
        disk.remove(folder, "b");
        disk.sync(file, Scope::Data, None);
        disk.sync(folder, Scope::All, None);
        Ok(Tree)
    }
}

#[test]
fn requests_to_a_tree_of_folders_have_their_labels() {
    let count = |label| {
        let is_due = |nth: &u32| {
            let items = [
                on(label, *nth, Point::Effects(0), Fault::Crash),
                at(100 * MS, Target::Node(n(1)), Fault::Stop, Some(MS)),
            ];
            run(&rig::<Tree>().survival(AllReturn), &with_items(calm(1), items)).items[0] != ItemOutcome::Never
        };
        (1..).take_while(is_due).count()
    };
    assert_eq!([ON_WRITE, ON_RESIZE, ON_RENAME, ON_SYNC, ON_RECOVERY].map(count), [3, 1, 3, 2, 1]);
}

/// Writes, and then says so.
struct Tells<const IS_SEQUENTIAL: bool>;

impl<const IS_SEQUENTIAL: bool> Process for Tells<IS_SEQUENTIAL> {
    type Protocol = Numbers;

    const IS_SEQUENTIAL: bool = IS_SEQUENTIAL;

    fn boot(io: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        let file = io.open("file");
        io.write(file, 0, &[1]);
        io.fact(Report("wrote", io.incarnation().into()));
        Ok(Tells)
    }

    fn on_message(&mut self, _: NodeId, _: Number, _: &mut Io<'_, Numbers>) {}

    fn on_deadline(&mut self, _: &mut Io<'_, Numbers>) {}

    fn next_deadline(&self) -> Option<Time> {
        None
    }
}

#[test]
fn a_sequential_process_states_no_fact_behind_a_dropped_write() {
    fn facts<N: Process<Protocol = Numbers>>() -> usize {
        let system = System::<(N, Idle<Numbers>, _, _)> { spec: Spec::new("rig"), checks: (), survival: AllReturn };
        transcript(&system, &with_items(calm(1), [on(ON_WRITE, 1, Point::Effects(0), Fault::Stop)])).len()
    }
    assert_eq!((facts::<Tells<true>>(), facts::<Tells<false>>()), (1, 2));
}

#[test]
fn items_are_printed_without_their_labels() {
    for (label, nth, point, text) in [
        (ON_SYNC, 3, Point::Effects(1), "in the 3rd sync"),
        (ON_SYNC, 11, Point::Effects(0), "before the 11th sync"),
        (ON_SYNC, 1, Point::AfterNs(5_000), "5us after the start of the 1st sync"),
        (ON_WRITE, 22, Point::Effects(2), "1 disk request after the 22nd write"),
        (ON_RENAME, 1, Point::AfterNs(0), "after the 1st rename or removal"),
        (ON_RECOVERY, 4, Point::Effects(2), "2 disk requests into the 4th recovery"),
    ] {
        assert_eq!(on(label, nth, point, Fault::Crash).to_string(), format!("{text} of n1 crash it for 5ms"));
    }
}

pub fn is_aimed(item: &Item) -> bool {
    matches!(item.when.trigger, Some(Trigger { cue: Cue::Moment(_), .. }))
}

/// Returns the percentage of seeds with an aimed item that matches.
fn percent(spec: &Spec, without: &[FaultKind], matches: impl Fn(&Item) -> bool) -> usize {
    let expansion = Expansion { without: without.to_vec() };
    let has_one = |case: &Case| case.plan.items.iter().any(|item| is_aimed(item) && matches(item));
    (0..500).map(|seed| spec.expand(Hex(seed), &expansion)).filter(has_one).count() / 5
}

fn spec(nodes: RangeInclusive<u16>) -> Spec {
    Spec { nodes, clients: 0..=0, ..Spec::new("rig") }
}

#[test]
fn most_seeds_of_a_single_node_and_some_of_a_cluster_have_aimed_crashes() {
    let [lone, cluster] =
        [1..=1, 3..=5].map(|nodes| percent(&spec(nodes), &[], |item| item.fault() == Some(Fault::Crash)));
    assert!((55..75).contains(&lone) && (20..40).contains(&cluster), "{lone} % and {cluster} %");
}

#[test]
fn seeds_aim_only_the_allowed_kinds() {
    let lone = spec(1..=1);
    assert_eq!(percent(&lone, &[FaultKind::Crash], |item| item.fault() != Some(Fault::Stop)), 0);
    assert_eq!(percent(&lone, &[FaultKind::Stop], |item| item.fault() != Some(Fault::Crash)), 0);
    assert_eq!(percent(&lone, &[FaultKind::Crash, FaultKind::Stop], |_| true), 0);
    let full = Spec { faults: Faults::none().with(FaultKind::NoSpace), ..spec(1..=1) };
    assert!(percent(&full, &[], |item| item.fault() == Some(Fault::NoSpace)) > 50);
}

#[test]
fn seeds_cut_only_the_steps_of_sequential_nodes() {
    let cuts = |item: &Item| matches!(item.when.trigger, Some(Trigger { point: Point::Effects(_), .. }));
    assert_eq!(percent(&spec(1..=1), &[], cuts), 0);
    assert!(percent(&Spec { faults: Faults::swarm().with_sequential_nodes(true), ..spec(1..=1) }, &[], cuts) > 50);
}

#[test]
fn in_most_seeds_a_part_of_the_unsynced_data_survives() {
    let kept: Vec<u64> =
        (0..300).map(|seed| expanded(&rig::<Replaces>(), seed).knobs["sim.unsynced_kept_ppm"]).collect();
    let [none, all] = [0, 1_000_000].map(|ppm| kept.iter().filter(|kept| **kept == ppm).count());
    assert!(none > 50 && all > 30 && none + all < 150, "{none} and {all} of 300 seeds");
}

/// Has no disk.
struct Forgetful;

impl Actor for Forgetful {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Forgetful, Refusal> {
        Ok(Forgetful)
    }
}

#[test]
fn aimed_items_leave_the_runs_of_a_system_without_a_disk_as_they_are() {
    for seed in 0..50 {
        let case = expanded(&rig::<Forgetful>(), seed);
        let mut plain = case.clone();
        plain.plan.items.retain(|item| !is_aimed(item));
        assert_eq!(case.fault_kinds(), plain.fault_kinds());
        assert_eq!(run(&rig::<Forgetful>(), &case).digest, run(&rig::<Forgetful>(), &plain).digest);
    }
}

/// Syncs `SYNCS` times in about `MILLIS` milliseconds, whatever its restarts, and reports each.
struct Works<const SYNCS: u64, const MILLIS: u64> {
    file: sim::File,
    done: u64,
    next: Time,
}

impl<const SYNCS: u64, const MILLIS: u64> Actor for Works<SYNCS, MILLIS> {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        let done = io.surviving("log").len() as u64;
        let file = io.open("log");
        io.sync_directory();
        Ok(Works { file, done, next: Time::from_nanos(MILLIS * MS / SYNCS) })
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        io.write(self.file, self.done, &[1]);
        io.sync(self.file);
        self.done += 1;
        self.next = io.now() + Duration::from_nanos(MILLIS * MS / SYNCS);
    }

    fn next_deadline(&self) -> Option<Time> {
        (self.done < SYNCS).then_some(self.next)
    }
}

#[test]
fn aimed_crashes_cover_the_whole_life_of_any_workload() {
    /// Returns the number of crashes in each quarter of the work, in 60 seeds.
    fn quarters<const SYNCS: u64, const MILLIS: u64>() -> [usize; 4] {
        let mut rig = rig::<Works<SYNCS, MILLIS>>().survival(AllReturn);
        rig.spec = Spec { safety: Duration::from_secs(10)..=Duration::from_secs(10), ..spec(1..=1) };
        let mut quarters = [0; 4];
        for seed in 0..60 {
            let mut case = with_knob(with_knob(expanded(&rig, seed), "sim.sync_ns", 1_000), "sim.service_ns", 0);
            case.plan.items.retain(is_aimed);
            case.plan.items.iter_mut().for_each(|item| item.lasts_ns = Some(1));
            case.disks.delay_ppm = 0;
            for outcome in run(&rig, &case).items {
                let ItemOutcome::Fired(time) = outcome else { continue };
                quarters[(time.as_nanos() * 4 / (MILLIS * MS + 1)).min(3) as usize] += 1;
            }
        }
        quarters
    }
    for quarters in
        [quarters::<5, 100>(), quarters::<5, 9_000>(), quarters::<5_000, 100>(), quarters::<5_000, 10_000>()]
    {
        assert!(quarters.iter().all(|crashes| *crashes > 0), "{quarters:?}");
    }
}
