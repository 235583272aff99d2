//! Builds the scenario of a description: its groups, knobs, goals, plans and properties.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use applications::flaky;
use applications::suite::{self, SuiteRecorder};
use campaign::{Scenario, default_arrange, with_notes};
use clients::Protocol;
use programs::builder::group::{Group, cluster_in, idle_group};
use programs::builder::program::with_supervisors;
use programs::builder::version::idle_version;
use programs::context::{ProgramContext, group_position};
use programs::host::Hosted;
use programs::host::blueprint::{Setups, SupervisedProcesses, take_calls};
use programs::launch::setup::BootSettings;
use programs::stock::DiskAssumption;
use programs::supervision::known;
use programs::vocabulary::Vocabulary;
use sim::knobs::{
    BULK_BYTES, BULK_BYTES_MAX, DATE_S, FIXED_LOAD_MS, KEY_SUFFIX, MAP_KEYS, MAP_KEYS_MAX, OPERATION_MIX,
};
use sim::labels::RECOVERY;
use sim::{AllReturn, Case, DurableMajority, Io, LivenessProperty, MajorityReturns, Plans, StaticMajority};

use super::inputs::InputFiles;
use super::model::clients::Model;
use super::model::nodes::{NodeGroup, SurvivalBudget};
use super::model::template::SCRIPT_INTERVAL_MS;
use super::model::{OperatorAction, ScenarioDescription};
use super::runtime::group::ServerGroup;
use super::runtime::progress::RecoveryProperty;
use super::runtime::{built_in, client, gaps, operator, properties, traffic};
use super::workload::{self, load};
use super::{INTERVAL_MS, KEY_SET_INTERVALS};

/// The seeds within which a campaign must reach the goals of its clients and its output.
const GOAL_SEEDS: u64 = 50;

/// The knobs that matter only after the warm-up, so that seeds with one boot can differ in them.
const LOAD_KNOBS: [&str; 5] = [INTERVAL_MS, KEY_SET_INTERVALS, OPERATION_MIX, MAP_KEYS, BULK_BYTES];

/// The numbers of different mixes of operations, and of suffixes for keys.
const MIXES: u64 = 999;
const KEY_SUFFIXES: u64 = 99;

/// The usual time of a check suffices for a run of this length, the longest of the default `duration`.
const USUAL_RUN: Duration = Duration::from_secs(20);

pub(super) fn build(name: &str, description: Arc<ScenarioDescription>, inputs: InputFiles) -> Scenario {
    for name in description.layout.names().chain([name]) {
        campaign::note_public(name);
    }
    let operator = operator::of(&description);
    let ScenarioDescription { layout, faults, .. } = &*description;
    let spared = description.nodes.iter().enumerate().filter(|(_, nodes)| nodes.is_spared);
    let spared = spared.flat_map(|(group, _)| layout.members(group)).collect();
    let recovered = RecoveryProperty::new(Arc::clone(&description), properties::ledger(&description), operator.clone());
    let recovery =
        LivenessProperty::new(RECOVERY, description.recover_within + description.time_for_operator(), recovered);
    let groups = description.nodes.iter().map(group).collect();
    let program = cluster_in(layout.clone(), name, groups).plans(plans(&description)).scenario(|mut builder| {
        for (name, values) in &description.knobs {
            builder = builder.knob(name, values.clone());
        }
        let arrange = match description.nodes.iter().any(NodeGroup::awaits_ports) {
            _ if description.test_runner.is_some() => flaky::arrange,
            true => plan_with_ports,
            false => plan_load,
        };
        // A stop that kills a child has no SIGTERM, and ends with a kill of the parent.
        if description.heal_delay().is_some() {
            builder = builder.default_knob(sim::KILL_CHILD_PPM, 0..=0);
        }
        for switch in &faults.switches {
            builder = builder.knob(switch, 1..=1);
        }
        if let Some(date_s) = description.date_s {
            builder = builder.knob(DATE_S, date_s..=date_s);
        }
        if let Some(level) = description.processor {
            builder = builder.knob(sim::PROCESSOR_LEVEL, level as u64..=level as u64);
        }
        if let Some(interval_ms) = description.clients.as_ref().and_then(|clients| clients.interval_ms.clone()) {
            let knob = if description.workload().is_some() { INTERVAL_MS } else { SCRIPT_INTERVAL_MS };
            builder = builder.knob_octaves(knob, interval_ms);
        }
        if description.workload().is_some_and(|workload| workload.model.has_transactions()) {
            builder = builder.knob_octaves(KEY_SET_INTERVALS, 1..=255);
        }
        for (name, values) in workload_knobs(&description) {
            builder = if name == OPERATION_MIX || name == KEY_SUFFIX {
                builder.knob(name, values)
            } else {
                builder.knob_octaves(name, values)
            };
        }
        if let Some((suite, _)) = &description.suite {
            let ms = suite.duration().map_or(0, |duration| duration.as_millis() as u64).max(1);
            builder = builder.knob(FIXED_LOAD_MS, ms..=ms);
        }
        for (goal, seeds) in goals(&description) {
            builder = builder.rare_goal(goal, seeds);
        }
        if let Some(model) = faults.crash_model {
            builder = builder.crash_model(model);
        }
        default_arrange(builder, arrange)
            .clients::<Hosted>(description.client_machines.clone())
            .operations(1..=1)
            .keep_going(description.test_runner.is_some())
            .safety(description.duration.clone())
            .faults(faults.kinds.clone().with_spared(spared).with_operator(operator.clone()))
            .checks(properties::of(&description))
            .checks(known::listener(&description.known))
            .checks((gaps::of(&description), SuiteRecorder::new(description.suite.is_some())))
            .checks(recovery.extended_by(time_for_check(&description)))
    });

    let servers = |group| ServerGroup::new(&description, group);
    let groups = Vec::from_iter((0..description.nodes.len()).map(servers));
    let commands = groups.iter().flat_map(ServerGroup::commands).chain(client::commands(&description));
    let commands = Vec::from_iter(commands.chain(description.suite.as_ref().map(|(_, command)| command)));
    let of_tests = description.test_runner.iter().map(|(_, runner)| runner.executable().to_owned());
    let executables = commands.iter().filter_map(|command| command.executable()).chain(of_tests).collect();
    let from_path =
        commands.iter().filter(|it| !it.executable.contains('/')).filter_map(|it| it.executable()).collect();
    let (known, fail_on) = (Arc::clone(&description.known), description.fail_on_incidents.clone());
    let limits = description.suite.iter().flat_map(|(suite, _)| suite.limits());
    let (notes, links) = (description.notes.iter().cloned().chain(limits).collect(), inputs.links());
    // The report of an interrupted campaign has no run from which it could learn the names.
    let hosts = description.wording();
    let application = Arc::new(description.application());
    let start = move |place: &mut ProgramContext, _: &Setups, io: &mut Io<'_, Vocabulary>| {
        take_calls(place, io);
        let (mut setup, supervisor) = match group_position(place) {
            Some(group) => groups[group].boot(place, io),
            None => client::boot(&description, &application, place, io),
        };

        match group_position(place).and_then(|group| description.nodes[group].service.as_ref()?.disk) {
            Some(DiskAssumption::Ext4) => sim::assume_ext4(io),
            Some(DiskAssumption::AtomicSectors) => sim::assume_atomic_sectors(io),
            None => {}
        }
        // A machine in the project has only the link to it.
        let boot = BootSettings::of(&mut setup);
        let has_copies = boot.container.image.is_none() && boot.keys.program.is_some() && boot.links.is_empty();
        if has_copies {
            boot.links.clone_from(&links);
        }
        (setup, supervisor)
    };
    let supervised = SupervisedProcesses {
        start: Box::new(start),
        executables,
        from_path,
        copies: inputs.fingerprints(),
        folders: Some(inputs.local_files.folders),
        local_data: inputs.local_data,
    };
    let scenario = with_notes(known::accept(with_supervisors(program, supervised).build(), &known, fail_on), notes);
    scenario
        .with_context(|context| context.wording = Arc::new(hosts))
        .with_code_coverage(programs::code::report::measure)
}

/// Returns the knobs by which seeds vary their workload, unless the file sets them. A client of the user and a template of HTTP know only
/// three keys, and get no bulk data.
fn workload_knobs(description: &ScenarioDescription) -> Vec<(&'static str, RangeInclusive<u64>)> {
    let Some(model) =
        description.workload().filter(|_| !description.turn_rules.is_rehearsal).map(|workload| workload.model)
    else {
        return Vec::new();
    };
    let (keys, bulk_bytes, has_shards) = match description.built_in().map(|client| &client.protocol) {
        // Its data must fit into memory.
        Some(Protocol::Redis(_)) => (MAP_KEYS_MAX, Some(BULK_BYTES_MAX / 4), model != Model::Replicated),
        Some(Protocol::Postgres(_)) => (MAP_KEYS_MAX, Some(BULK_BYTES_MAX), false),
        _ => (adapters::KEYS.len() as u64, None, false),
    };
    let all = [
        model.has_mix().then_some((OPERATION_MIX, 1..=MIXES)),
        (model == Model::Map).then_some((MAP_KEYS, 1..=keys)),
        bulk_bytes.map(|most| (BULK_BYTES, 1..=most)),
        has_shards.then_some((KEY_SUFFIX, 1..=KEY_SUFFIXES)),
    ];
    all.into_iter().flatten().filter(|(name, _)| !description.knobs.contains_key(*name)).collect()
}

fn plan_load(case: &mut Case) {
    load::plan(case);
    suite::plan(case);
}

/// The wait for a port that never opens takes `recover_within`, and the set-up must still have its time after that.
fn plan_with_ports(case: &mut Case) {
    plan_load(case);
    case.settings.warm_up_ns.iter_mut().for_each(|bound_ns| *bound_ns = bound_ns.saturating_mul(2));
}

fn group(nodes: &NodeGroup) -> Group {
    let versions = nodes.versions.iter().map(|name| idle_version(name));
    let group = match nodes.versions.is_empty() {
        true => idle_group(&nodes.name, nodes.count.clone()),
        false => Group::with_versions(&nodes.name, nodes.count.clone(), versions).rollback(nodes.rollback),
    };
    match nodes.survival {
        _ if nodes.is_spared => group.survival(AllReturn),
        SurvivalBudget::Majority => group.survival(StaticMajority),
        SurvivalBudget::DurableMajority => group.survival(DurableMajority),
        SurvivalBudget::MajorityReturns => group.survival(MajorityReturns),
        SurvivalBudget::AllReturn => group.survival(AllReturn),
    }
}

fn plans(description: &ScenarioDescription) -> Plans {
    let ScenarioDescription { faults, clients, .. } = description;
    let plans = faults.restarts_max.into_iter().fold(faults.styles, Plans::max_restarts);
    let plans = description.longest_timeout.into_iter().fold(plans, Plans::longest_timeout);
    let plans = description.heal_delay().into_iter().fold(plans, sim::with_graceful_stops);
    // Without clients and faults, the boot is the whole test.
    let shares_boots = description.shares_boots.unwrap_or(clients.is_some() || !faults.are_off);
    let plans = if shares_boots { plans.with_boot_seeds(&LOAD_KNOBS) } else { plans };
    // A cold start must be ready by the end of its recovery, so a warm-up gets the same time.
    let time_to_start = *description.duration.end() + description.recover_within;
    plans
        .with_faults_at_lines(faults.at_lines)
        .with_faults_at_answers(faults.at_answers)
        .with_warm_up(time_to_start + traffic::time_to_learn(description) + built_in::time_to_judge(description))
        .with_open_end(description.is_open_ended)
        .with_heavy_load(clients.as_ref().map(|clients| clients.heavy))
        .with_client_pauses(clients.as_ref().is_some_and(|clients| clients.are_paused))
}

/// Returns each coverage goal, with the seeds within which a campaign must reach it.
fn goals(description: &ScenarioDescription) -> Vec<(&'static str, u64)> {
    let ScenarioDescription { clients, goals, nodes, tests, .. } = description;
    let of_operator =
        nodes.iter().flat_map(|nodes| nodes.roles.goals()).chain(description.actions.iter().map(OperatorAction::goal));
    let usual = clients.iter().flat_map(workload::goals).chain(goals.labels()).chain(of_operator);
    // A seed has one template, and one of its first and last commands.
    let of_tests = tests.keys().map(|name| (operator::goal_of_test(name), GOAL_SEEDS * tests.len().div_ceil(4) as u64));
    // Only half of the seeds try a change, and faults prevent many.
    let of_members = sim::MEMBER_GOALS.into_iter().filter(|_| nodes.iter().any(|nodes| nodes.members.is_some()));
    usual.map(|goal| (goal, GOAL_SEEDS)).chain(of_tests).chain(of_members.map(|goal| (goal, 4 * GOAL_SEEDS))).collect()
}

/// Longer runs write more data, so the check gets more time.
fn time_for_check(description: &ScenarioDescription) -> fn(&Case) -> Duration {
    if !description.has_check() || !description.is_open_ended {
        return |_| Duration::ZERO;
    }
    |case| {
        let beyond = case.plan.heal.at_ns.as_duration().saturating_sub(USUAL_RUN);
        case.warm_up().map_or(Duration::ZERO, |_| Duration::from_secs(beyond.as_secs()))
    }
}
