//! The order of test commands, by the rules of Antithesis.
//!
//! The plan only asks for commands. It cannot keep these rules: nobody knows how long a command takes, and the shrinker moves and removes items.

use sim::{Case, NodeId, Operator, Prefix, interned};

/// The most commands with one prefix that run at once.
const RUNNING_MAX: usize = 8;

/// One run of a test command.
#[derive(Clone, Copy)]
pub(crate) struct TestCommandRun {
    pub(crate) number: u32,
    /// `TEMPLATE/FILE`.
    pub(crate) name: &'static str,
    pub(crate) prefix: Prefix,
    node: NodeId,
}

/// How far the services have come.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ServicePhase {
    Starting,
    SetUp,
    /// The faults have ended, and all services are ready.
    Recovered,
}

#[derive(Clone, Default)]
pub(crate) struct TestCommandScheduler {
    is_rehearsal: bool,
    /// The item of the last command is lost if its node is down. The heal then asks for it.
    planned_last: Option<TestCommandRun>,
    template: String,
    has_drivers: bool,
    count: u32,
    waiting: Vec<TestCommandRun>,
    running: Vec<TestCommandRun>,
    /// The prefix of the first driver that the plan has asked for.
    driver: Option<Prefix>,
    /// Whether a driver has started. In a template without one, an `anytime_` command counts.
    has_worked: bool,
    /// Whether a command has not ended by itself.
    is_cut_short: bool,
    /// The prefix of the last command, once the plan has asked for it.
    last: Option<Prefix>,
}

impl TestCommandScheduler {
    /// The first item selects the template. One `first_` command runs even if the shrinker has removed its item.
    pub(crate) fn new(case: &Case, operator: &Operator, is_rehearsal: bool) -> TestCommandScheduler {
        let planned = case.plan.items.iter().filter_map(|item| operator.test_of(item));
        let Some((_, chosen)) = planned.clone().next() else { return TestCommandScheduler::default() };
        let all =
            operator.commands.iter().enumerate().filter_map(|(position, (_, site))| Some((position, site.test()?)));
        let last = planned.clone().find(|(_, test)| test.prefix.is_last());
        let planned_last = last.map(|(position, test)| TestCommandRun {
            number: 0,
            name: interned(&operator.commands[position].0),
            prefix: test.prefix,
            node: test.nodes[0],
        });
        let mut own = planned.chain(all).filter(|(_, test)| test.template == chosen.template);
        let has_drivers = own.clone().any(|(_, test)| test.prefix.is_driver());
        let mut turns = TestCommandScheduler {
            template: chosen.template.clone(),
            has_drivers,
            planned_last,
            is_rehearsal,
            ..TestCommandScheduler::default()
        };
        if let Some((position, test)) = own.find(|(_, test)| test.prefix == Prefix::First) {
            turns.enqueue(&operator.commands[position].0, Prefix::First, test.nodes[0]);
        }
        turns
    }

    /// Takes an item that is due. An error is the reason why its command will not run.
    pub(crate) fn ask(&mut self, name: &str, prefix: Prefix, node: NodeId) -> Result<(), &'static str> {
        match prefix {
            _ if name.split('/').next() != Some(&self.template) => return Err("this run has another template"),
            // It has run in the warm-up.
            Prefix::First => return Ok(()),
            _ if self.last.is_some() => return Err("the test is ending"),
            _ if prefix.is_last() && !self.has_worked => return Err("no driver has started"),
            Prefix::Finally if self.is_cut_short => return Err("a command did not end by itself"),
            _ if prefix.is_last() => {
                self.last = Some(prefix);
                self.drop_waiting();
            }
            _ if prefix.is_driver()
                && self.driver.is_some_and(|first| [first, prefix].contains(&Prefix::Singleton)) =>
            {
                return Err("a singleton driver is the only one of its run");
            }
            _ => self.driver = self.driver.or(prefix.is_driver().then_some(prefix)),
        }
        self.enqueue(name, prefix, node);
        Ok(())
    }

    /// Returns a command that a node must start now.
    pub(crate) fn start(&mut self, node: NodeId, phase: ServicePhase) -> Option<TestCommandRun> {
        let position = (0..self.waiting.len())
            .find(|position| self.waiting[*position].node == node && self.may_start(*position, phase))?;
        let turn = self.waiting.remove(position);
        self.has_worked |= turn.prefix.is_driver() || (turn.prefix == Prefix::Anytime && !self.has_drivers);
        self.running.push(turn);
        Some(turn)
    }

    fn may_start(&self, position: usize, phase: ServicePhase) -> bool {
        let mut drivers = self.running.iter().filter(|turn| turn.prefix.is_driver());
        match self.waiting[position].prefix {
            _ if phase == ServicePhase::Starting => false,
            prefix if prefix.is_last() => phase == ServicePhase::Recovered && self.running.is_empty(),
            Prefix::First => true,
            _ if self.first().is_some() => false,
            prefix if self.running.iter().filter(|turn| turn.prefix == prefix).count() == RUNNING_MAX => false,
            Prefix::Anytime => true,
            // Otherwise parallel drivers would starve a serial one.
            _ if self.waiting[..position].iter().any(|turn| turn.prefix.is_driver()) => false,
            prefix => drivers.all(|turn| [turn.prefix, prefix] == [Prefix::Parallel; 2]),
        }
    }

    pub(crate) fn end(&mut self, number: u32) {
        self.running.retain(|turn| turn.number != number);
    }

    /// Notes that a fault or the harness has ended a command.
    pub(crate) fn cut_short(&mut self) {
        self.is_cut_short = true;
        self.waiting.retain(|turn| turn.prefix != Prefix::Finally);
    }

    /// Notes the end of a node's program. A first or last command starts again: without it, the run would pass unchecked.
    pub(crate) fn lose(&mut self, node: NodeId) {
        let (again, killed): (Vec<_>, Vec<_>) =
            self.running.extract_if(.., |turn| turn.node == node).partition(TestCommandRun::is_alone);
        self.waiting.retain(|turn| turn.node != node || turn.is_alone());
        self.waiting.extend(again);
        if !killed.is_empty() {
            self.cut_short();
        }
    }

    pub(crate) fn heal(&mut self) {
        self.drop_waiting();
        if let Some(TestCommandRun { name, prefix, node, .. }) = self.planned_last.take() {
            _ = self.ask(name, prefix, node);
        }
    }

    fn drop_waiting(&mut self) {
        self.waiting.retain(|turn| turn.is_alone() || self.is_rehearsal);
    }

    /// Whether the running commands must give way to an `eventually_` command.
    pub(crate) fn are_cancelled(&self) -> bool {
        self.last == Some(Prefix::Eventually) && !self.is_rehearsal
    }

    /// Whether the heal can give a node a command.
    pub(crate) fn may_involve(&self, node: NodeId) -> bool {
        self.planned_last.is_some_and(|turn| turn.node == node)
    }

    pub(crate) fn involves(&self, node: NodeId) -> bool {
        self.open().any(|turn| turn.node == node)
    }

    /// The `first_` command, until it has ended.
    pub(crate) fn first(&self) -> Option<&TestCommandRun> {
        self.open().find(|turn| turn.prefix == Prefix::First)
    }

    /// The commands that run or wait.
    pub(crate) fn open(&self) -> impl Iterator<Item = &TestCommandRun> {
        self.running.iter().chain(&self.waiting)
    }

    fn enqueue(&mut self, name: &str, prefix: Prefix, node: NodeId) {
        self.count += 1;
        self.waiting.push(TestCommandRun { number: self.count, name: interned(name), prefix, node });
    }
}

impl TestCommandRun {
    /// Whether it runs without faults and other commands.
    pub(crate) fn is_alone(&self) -> bool {
        self.prefix == Prefix::First || self.prefix.is_last()
    }

    /// Returns its node, and a sentence that says that it has not ended.
    pub(crate) fn missing(&self) -> (NodeId, String) {
        (self.node, format!("{} did not finish `{}`", self.node, self.name))
    }
}
