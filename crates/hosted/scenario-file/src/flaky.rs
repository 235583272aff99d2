//! The scenario of `squall test`: one machine with the command, alone or beside the servers of a file.

use std::collections::BTreeMap;
use std::sync::Arc;

use applications::flaky::{self, TestRunner};
use campaign::{Scenario, default_arrange};
use programs::builder::group::{cluster_in, idle_group};
use programs::builder::program::with_supervisors;
use programs::host::blueprint::SupervisedProcesses;
use programs::launch::layout::ClusterLayout;
use programs::supervision::startup::RECOVER_WITHIN;
use sim::NodeId;
use sim::knobs::DATE_S;

use crate::file::ScenarioFile;
use crate::inputs::local_data;
use crate::model::FaultSettings;
use crate::scenario;

/// The name of the scenario without a file, and of its only group.
const NAME: &str = "tests";

/// Returns the scenario of a command, which still needs [its judge](flaky::with_judge). A copy of this program never returns from this call.
///
/// `today_s` is the date of its runs. A certificate among the fixtures is valid today, and perhaps not at the default date.
pub fn scenario_of_tests(runner: &Arc<TestRunner>, file: Option<ScenarioFile>, today_s: u64) -> Scenario {
    match file {
        Some(file) => beside_servers(runner, file, today_s),
        None => alone(runner, today_s),
    }
}

/// Returns the name of that scenario, beside the servers of the scenario with this name.
pub fn name_of_tests(servers: Option<&str>) -> String {
    servers.map_or_else(|| NAME.to_owned(), |servers| format!("{servers}-{NAME}"))
}

fn alone(runner: &Arc<TestRunner>, today_s: u64) -> Scenario {
    let layout = ClusterLayout::new(vec![(NAME.to_owned(), 1..=1)]).expect("the name is valid");
    let FaultSettings { kinds, styles, .. } = FaultSettings::none();
    let plans = styles.with_boot_seeds(&[]).with_warm_up(RECOVER_WITHIN);
    let program = cluster_in(layout, NAME, vec![idle_group(NAME, 1..=1)]).plans(plans).scenario(|builder| {
        let builder = runner.knobs().fold(builder, |builder, (name, values)| builder.knob(name, values));
        default_arrange(builder, flaky::arrange).knob(DATE_S, today_s..=today_s).faults(kinds).keep_going(true)
    });
    let local_data = local_data::of_project(runner.folder(), &runner.named_paths());
    let (executables, runner) = (vec![runner.executable().to_owned()], Arc::clone(runner));
    let supervised = SupervisedProcesses {
        start: Box::new(move |_, _, io| flaky::boot(&runner, io)),
        executables,
        from_path: Vec::new(),
        copies: BTreeMap::new(),
        folders: Some(Vec::new()),
        local_data,
    };
    with_supervisors(program, supervised).build().with_code_coverage(programs::code::report::measure)
}

/// The command takes the place of the file's clients, checks and faults. Its `setup` stays.
fn beside_servers(runner: &Arc<TestRunner>, file: ScenarioFile, today_s: u64) -> Scenario {
    let ScenarioFile { mut source, mut description } = file;
    source.inputs.add_tests(runner.folder(), runner.named_paths());
    let machines = 1 + u16::from(description.setup.is_some());
    description.test_runner = Some((NodeId::client(machines), Arc::clone(runner)));
    description.client_machines = machines..=machines;
    (description.clients, description.traffic, description.suite) = (None, None, None);
    (description.check, description.node_check) = (None, None);
    (description.actions, description.tests) = (Vec::new(), BTreeMap::new());
    (description.faults, description.shares_boots) = (FaultSettings::none(), Some(true));
    (description.is_open_ended, description.longest_timeout) = (false, None);
    description.date_s = description.date_s.or(Some(today_s));
    description.knobs.extend(runner.knobs().map(|(name, values)| (name.to_owned(), values)));
    description.notes.clear();
    scenario::build(&name_of_tests(Some(&source.name)), Arc::new(description), source.inputs)
}
