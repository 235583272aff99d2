//! A test that drives its run from top to bottom.

mod calls;
mod driver;
mod messages;

use std::cell::{Cell, OnceCell};
use std::marker::PhantomData;
use std::panic::Location;
use std::time::Duration;

pub use self::calls::ScriptedCall;
pub use self::driver::place_of;
use self::driver::{Driver, Scripted};
pub use self::messages::InFlight;
use super::clock::Clock;
use super::process::script::ScriptStep;
use super::process::{MessageOf, Process};
use super::world::State;
use crate::judge::finding::Class;
use crate::vocabulary::{NodeId, Time};

/// The run of one seed, in the hands of a script. `N` is the type of the nodes.
///
/// If a property is violated while time passes, the method does not return, and the script ends there.
pub struct Script<'a, N> {
    /// The nodes boot at the first use of the run. So `inject` can precede the boot, and `node` can still be the first line.
    before_boot: Cell<Option<Driver<'a>>>,
    after_boot: OnceCell<Driver<'a>>,
    ids: Vec<NodeId>,
    nodes: PhantomData<fn() -> N>,
}

impl<'a, N: Process> Script<'a, N> {
    /// The time of the run.
    pub fn now(&self) -> Time {
        self.after_boot.get().map_or(Time::ZERO, |driver| driver.world().now())
    }

    /// The ids of all nodes, in order.
    pub fn node_ids(&self) -> Vec<NodeId> {
        self.ids.clone()
    }

    /// The states of the nodes that are up, in the order of their ids.
    pub fn nodes(&self) -> Vec<&N> {
        self.running().map(|(_, node)| node).collect()
    }

    /// The state of a node.
    ///
    /// # Panics
    /// If the node is down, or the run has no such node.
    #[track_caller]
    pub fn node(&self, id: NodeId) -> &N {
        if !self.ids.contains(&id) {
            driver::refuse(Location::caller(), &format!("this seed has no node {id}"));
        }
        self.boot().named.borrow_mut().push(id);
        let Some((_, node)) = self.running().find(|(running, _)| *running == id) else { panic!("{id} is down") };
        node
    }

    /// Lets this virtual time pass.
    pub fn run(&mut self, time: Duration) {
        let end = self.now() + time;
        while self.booted().step(end) {}
    }

    /// Fires the next event, such as an arrival or a timer. If there is none within `bound`, that time passes and the result is false.
    pub fn step(&mut self, bound: Duration) -> bool {
        let end = self.now() + bound;
        self.booted().step(end)
    }

    /// Runs until the closure holds for the [nodes that are up](Self::nodes). The run fails if `bound` passes first.
    #[track_caller]
    pub fn run_until(&mut self, bound: Duration, mut holds: impl FnMut(&[&N]) -> bool) {
        // An empty cluster agrees on everything.
        self.wait(bound, UNMET, |script| {
            Some(script.nodes()).filter(|nodes| !nodes.is_empty() && holds(nodes)).map(drop)
        });
    }

    /// Runs until the closure holds for a node, and returns the lowest such id. The run fails if `bound` passes first.
    #[track_caller]
    pub fn wait_for_node(&mut self, bound: Duration, mut holds: impl FnMut(&N) -> bool) -> NodeId {
        self.wait(bound, UNMET, |script| script.running().find(|(_, node)| holds(node)).map(|(id, _)| id))
    }

    /// Runs until a node or a client has called `reached` with this label. The run fails if `bound` passes first.
    ///
    /// Each such call counts since the last `inject`, `end_fault`, `restart` or `repair` began.
    #[track_caller]
    pub fn wait_for_label(&mut self, bound: Duration, label: &str) {
        self.wait(bound, &unreached(label), |script| script.boot().world().has_reached(label).then_some(()));
    }

    /// Runs until each client has finished: a program has returned, and a caller has no call left. The run fails if `bound` passes first.
    ///
    /// # Panics
    /// If the seed has no client. That is a mistake in the test.
    #[track_caller]
    pub fn wait_for_clients(&mut self, bound: Duration) {
        wait_for_clients_at(self, bound, Location::caller());
    }

    /// Sends a message over the network, as if `from` had sent it, even if `from` is down. No partition cuts a node off from itself.
    /// The message of an actor needs the wrapper [`Plain`](crate::Plain).
    #[track_caller]
    pub fn send(&mut self, from: NodeId, to: NodeId, message: MessageOf<N>) {
        if let Err(reason) = self.booted().send(from, to, Box::new(message)) {
            driver::refuse(Location::caller(), &reason);
        }
    }

    /// Injects a fault, in the words of a printed plan: `cut off n1`, `part n1 from n2+n3` or `at 3s crash n2 for 50ms`.
    ///
    /// Without a time the fault begins now. Without a duration it lasts until [`end_fault`](Self::end_fault), [`repair`](Self::repair)
    /// or the heal. The survival budget and the fault kinds of the scenario do not limit it.
    ///
    /// # Panics
    /// If the words are wrong, if the seed lacks their target, or after the heal. That is a mistake in the test, and stores no case.
    #[track_caller]
    pub fn inject(&mut self, fault: impl AsRef<str>) {
        let driver = self.before_boot.get_mut().as_mut().or(self.after_boot.get_mut());
        driver.expect(ONE_DRIVER).take(&ScriptStep::Inject(fault.as_ref().to_owned()));
    }

    /// Ends one fault, named by the words that have [injected](Self::inject) it.
    ///
    /// # Panics
    /// If no such fault is in force. That is a mistake in the test.
    #[track_caller]
    pub fn end_fault(&mut self, fault: impl AsRef<str>) {
        self.booted().take(&ScriptStep::EndFault(fault.as_ref().to_owned()));
    }

    /// Boots one node now. A node that is not down crashes first, which ends its pause. All other faults stay in force.
    ///
    /// # Panics
    /// If the seed has no such node, or if its crash would follow the heal. That is a mistake in the test.
    #[track_caller]
    pub fn restart(&mut self, node: NodeId) {
        self.booted().take(&ScriptStep::Restart(node));
    }

    /// Ends all faults in force: links work again, and nodes restart or resume. Further faults may follow.
    pub fn repair(&mut self) {
        self.booted().take(&ScriptStep::Repair);
    }

    /// Ends the faults for good, on all nodes. Callers then make only their final calls.
    /// The bounds of liveness properties count from here. A script that returns without this
    /// call heals at its end.
    ///
    /// A fault that is still to come, or has just begun, first gets its duration and another second. A message that the script has
    /// just sent gets a second too.
    pub fn heal(&mut self) {
        if let Some(end) = self.boot().world().effects_end() {
            while self.booted().step(end) {}
        }
        self.booted().act(|world| world.heal_now());
    }

    #[track_caller]
    fn wait<T>(&mut self, bound: Duration, missing: &str, mut find: impl FnMut(&Self) -> Option<T>) -> T {
        let end = self.now() + bound;
        loop {
            if let Some(found) = find(self) {
                return found;
            }
            if !self.booted().step(end) {
                driver::fail(Class::Liveness, Location::caller(), format!("{missing} within {bound:?}"));
            }
        }
    }

    fn running(&self) -> impl Iterator<Item = (NodeId, &N)> {
        let running = self.boot().world().running().into_iter();
        running.map(|node| (node.last_step.node, node.state.downcast_ref().expect("the builder ties the types")))
    }

    fn boot(&self) -> &Driver<'a> {
        self.after_boot.get_or_init(|| self.before_boot.take().expect(ONE_DRIVER).booted())
    }

    fn booted(&mut self) -> &mut Driver<'a> {
        self.boot();
        self.after_boot.get_mut().expect(ONE_DRIVER)
    }
}

/// Like [`Script::wait_for_clients`], for a script that a builder writes for the user's call at this place.
pub fn wait_for_clients_at<N: Process>(script: &mut Script<'_, N>, bound: Duration, at: &Location<'_>) {
    let (end, driver) = (script.now() + bound, script.booted());
    if !driver.world().has_clients() {
        driver::refuse(at, "this seed has no client to wait for");
    }
    while let Some(client) = driver.world().working_client() {
        if !driver.step(end) {
            driver::fail(Class::Liveness, at, format!("{client} did not end within {bound:?}"));
        }
    }
}

/// Says what a wait for this label has missed.
pub fn unreached(label: &str) -> String {
    format!("no process reached `{label}`")
}

const UNMET: &str = "the condition did not hold";
const ONE_DRIVER: &str = "one of the two cells has the driver";

/// The script of a scenario.
pub struct ScriptFn(Box<dyn Fn(Driver<'_>) + Send + Sync>);

impl ScriptFn {
    /// Hides the type of the nodes.
    pub fn new<N: Process>(steps: impl Fn(&mut Script<'_, N>) + Send + Sync + 'static) -> ScriptFn {
        ScriptFn(Box::new(move |driver| {
            let has_warm_up = driver.world().is_warming_up();
            let (ids, before_boot) = (driver.world().node_ids().to_vec(), Cell::new(Some(driver)));
            let mut script = Script { before_boot, after_boot: OnceCell::new(), ids, nodes: PhantomData };
            // No fault may strike the warm-up, because many seeds share it.
            if has_warm_up {
                script.boot();
            }
            steps(&mut script);
            script.heal();
        }))
    }

    /// Runs the script to its end, or to the first violation. `after_step` serves the trace and the watchdog.
    pub(crate) fn run(
        &self,
        world: &mut (dyn Scripted + 'static),
        clock: Clock,
        after_step: &mut dyn FnMut(&mut State),
    ) {
        Driver::run(&self.0, world, clock, after_step);
    }
}
