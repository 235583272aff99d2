//! The scenario of `squall test`: one machine with the command, alone or beside the servers of a file.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

use campaign::{Scenario, default_arrange, resolve_date};
use programs::builder::group::{cluster_in, idle_group};
use programs::builder::program::with_supervisors;
use programs::host::blueprint::SupervisedProcesses;
use programs::host::choices;
use programs::launch::layout::ClusterLayout;
use programs::supervision::startup::RECOVER_WITHIN;
use sim::knobs::{DATE_S, MAX_STALL_NS, RARE_DELAYS};
use sim::{NodeId, THREAD_SCHEDULE, ThreadSchedule};

use crate::file::ScenarioFile;
use crate::model::FaultSettings;
use crate::model::test_runner::TestRunner;
use crate::runtime::flaky;
use crate::scenario;

/// The name of the scenario without a file, and of its only group.
const NAME: &str = "tests";

impl TestRunner {
    /// Returns the scenario, after one run without delays. A copy of this program never returns from this call.
    ///
    /// # Errors
    /// Returns a message if the command runs no test.
    pub fn build(self, file: Option<ScenarioFile>) -> Result<Scenario, String> {
        let runner = Arc::new(self);
        flaky::with_judge(unjudged(&runner, file)?, runner)
    }

    /// Returns the scenario without that run. It cannot run a case, but it has the name, and a copy of this program serves it.
    ///
    /// # Errors
    /// Returns a message if `SIM_TODAY` is no date.
    pub fn build_without_run(self, file: Option<ScenarioFile>) -> Result<Scenario, String> {
        unjudged(&Arc::new(self), file)
    }

    /// Returns the name of the scenario, beside the servers of the scenario with this name.
    pub fn scenario_name(servers: Option<&str>) -> String {
        servers.map_or_else(|| NAME.to_owned(), |servers| format!("{servers}-{NAME}"))
    }

    /// Each choice of Linux is off, because a case lists all that departs from the calm run.
    fn knobs(&self) -> impl Iterator<Item = (&'static str, RangeInclusive<u64>)> {
        let own = [
            (MAX_STALL_NS, self.max_stall.as_nanos() as u64),
            (RARE_DELAYS, self.has_rare.into()),
            (THREAD_SCHEDULE, ThreadSchedule::RandomWalk.to_knob()),
        ];
        choices::knobs().map(|(name, _)| (name, 0)).chain(own).map(|(name, value)| (name, value..=value))
    }
}

fn unjudged(runner: &Arc<TestRunner>, file: Option<ScenarioFile>) -> Result<Scenario, String> {
    // A certificate among the fixtures is valid today, and perhaps not at the default date.
    let today_s = resolve_date("today")?;
    Ok(match file {
        Some(file) => beside_servers(runner, file, today_s),
        None => alone(runner, today_s),
    })
}

fn alone(runner: &Arc<TestRunner>, today_s: u64) -> Scenario {
    let layout = ClusterLayout::new(vec![(NAME.to_owned(), 1..=1)]).expect("the name is valid");
    let FaultSettings { kinds, styles, .. } = FaultSettings::none();
    let plans = styles.with_boot_seeds(&[]).with_warm_up(RECOVER_WITHIN);
    let program = cluster_in(layout, NAME, vec![idle_group(NAME, 1..=1)]).plans(plans).scenario(|builder| {
        let builder = runner.knobs().fold(builder, |builder, (name, values)| builder.knob(name, values));
        default_arrange(builder, flaky::arrange).knob(DATE_S, today_s..=today_s).faults(kinds).keep_going(true)
    });
    let (executables, runner) = (vec![runner.executable.clone()], Arc::clone(runner));
    let supervised = SupervisedProcesses {
        start: Box::new(move |_, _, io| flaky::boot(&runner, io)),
        executables,
        from_path: Vec::new(),
        copies: BTreeMap::new(),
        folders: Some(Vec::new()),
    };
    with_supervisors(program, supervised).build().with_code_coverage(programs::code::report::measure)
}

/// The command takes the place of the file's clients, checks and faults. Its `setup` stays.
fn beside_servers(runner: &Arc<TestRunner>, file: ScenarioFile, today_s: u64) -> Scenario {
    let ScenarioFile { source, mut description } = file;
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
    scenario::build(&TestRunner::scenario_name(Some(&source.name)), Arc::new(description), source.inputs)
}
