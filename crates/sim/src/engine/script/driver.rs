//! The boundary between a script and the engine.
//!
//! A script is an ordinary function that calls the engine. So only unwinding can end it early, and the payload tells why.

use std::any::Any;
use std::cell::RefCell;
use std::panic::{self, AssertUnwindSafe, Location};

use intercept::VirtualTime;

use crate::case::labels::SCRIPT;
use crate::engine::clock::Clock;
use crate::engine::panics::{self, Panicked};
use crate::engine::process::script::ScriptStep;
use crate::engine::system::Types;
use crate::engine::world::{Envelope, Pending, Shell, State, World};
use crate::judge::claim::Claim;
use crate::judge::finding::Class;
use crate::judge::property::BrokenProperty;
use crate::vocabulary::{NodeId, Time};

/// Drives a world for a script.
pub(super) struct Driver<'a> {
    world: &'a mut (dyn Scripted + 'static),
    after_step: &'a mut dyn FnMut(&mut State),
    /// The clocks of the script, which no fault changes.
    clock: Clock,
    /// Whether the engine runs on virtual time. The script always does.
    is_engine_virtual: bool,
    /// The nodes that the script has asked for by id since the last step. They are the evidence of its failure.
    pub(super) named: &'a RefCell<Vec<NodeId>>,
}

/// The operations of a script that need the types of its system.
pub(crate) trait Scripted: Shell {
    fn fire(&mut self, pending: Pending);
    fn send(&mut self, from: NodeId, to: NodeId, message: Box<dyn Any>) -> Result<(), String>;
    fn in_flight(&self) -> Vec<(Envelope, &dyn Any)>;
}

impl<S: Types> Scripted for World<S> {
    fn fire(&mut self, pending: Pending) {
        World::fire(self, pending);
    }

    fn send(&mut self, from: NodeId, to: NodeId, message: Box<dyn Any>) -> Result<(), String> {
        self.send_as(from, to, *message.downcast().expect("the builder ties the types"))
    }

    fn in_flight(&self) -> Vec<(Envelope, &dyn Any)> {
        World::in_flight(self).map(|(envelope, message)| (envelope, message as &dyn Any)).collect()
    }
}

/// The reason for the early end of a script.
enum Exit {
    /// The run has a violation of another property.
    Violated,
    Failed {
        class: Class,
        place: String,
        message: String,
    },
    Mistake {
        place: String,
        reason: String,
    },
    /// The engine or a checker has panicked. That says nothing about the tested system.
    Bug(Box<dyn Any + Send>),
}

/// Ends the script with a violation.
pub(super) fn fail(class: Class, at: &Location<'_>, message: String) -> ! {
    exit(Exit::Failed { class, place: place_of(at), message })
}

/// Ends the script because of a mistake in it.
pub(super) fn refuse(at: &Location<'_>, reason: &str) -> ! {
    exit(Exit::Mistake { place: place_of(at), reason: reason.to_owned() })
}

/// Returns the file and the line of a call, as reports name them.
pub fn place_of(call: &Location<'_>) -> String {
    format!("{}:{}", call.file(), call.line())
}

fn exit(reason: Exit) -> ! {
    panic::resume_unwind(Box::new(reason))
}

impl Driver<'_> {
    /// Runs a script, and turns its early end into the verdict of the run.
    pub(super) fn run(
        script: &dyn Fn(Driver<'_>),
        world: &mut (dyn Scripted + 'static),
        clock: Clock,
        after_step: &mut dyn FnMut(&mut State),
    ) {
        let named = &RefCell::default();
        let result = panics::catch_payload(|| {
            let time = VirtualTime::enabled(true);
            script(Driver { world, after_step, clock, is_engine_virtual: time.was_enabled(), named });
        });
        let Err(payload) = result else { return };
        let exit = payload.downcast().map(|exit| *exit).unwrap_or_else(|payload| {
            let Panicked { file, line, message, .. } = panics::panicked(payload.as_ref());
            Exit::Failed { class: Class::Safety, place: format!("{file}:{line}"), message }
        });
        let named = named.take();
        let last_steps = <dyn Shell>::running(world).into_iter().map(|node| node.last_step);
        let evidence = last_steps.filter(|step| named.is_empty() || named.contains(&step.node)).collect();
        let world: &mut dyn Shell = world;
        match exit {
            Exit::Violated => return,
            Exit::Bug(payload) => panic::resume_unwind(payload),
            Exit::Mistake { place, reason } => world.fail_by_mistake(&place, &reason),
            Exit::Failed { .. } if world.observer.ignores(SCRIPT) => world.heal_now(),
            Exit::Failed { class, place, message } => {
                // Missing progress has no event that proves it.
                let witnesses = if class == Class::Liveness { Vec::new() } else { evidence };
                let claim = Claim::ScriptFailed { place, message };
                let violation = world.observer.finding_of(class, BrokenProperty { property: SCRIPT, claim, witnesses });
                if class == Class::Liveness {
                    world.fail_with_threads(violation)
                } else {
                    world.observer.fail(violation)
                }
            }
        }
        after_step(world.state_mut());
    }

    pub(super) fn world(&self) -> &(dyn Shell + 'static) {
        self.world
    }

    pub(super) fn in_flight(&self) -> Vec<(Envelope, &dyn Any)> {
        self.world.in_flight()
    }

    /// Fires events while a condition holds that one of them will end.
    pub(super) fn step_while(&mut self, holds: impl Fn(&State) -> bool) {
        while holds(self.world.state()) && self.world.state_mut().earliest().is_some() {
            self.step(Time::MAX);
        }
    }

    /// Fires all events of time 0, and those of the warm-up.
    pub(super) fn booted(mut self) -> Self {
        while self.step(Time::ZERO) {}
        self.step_while(State::is_warming_up);
        self
    }

    /// Fires the next event until `limit`, and returns whether there was one.
    pub(super) fn step(&mut self, limit: Time) -> bool {
        self.enter(|world| world.state_mut().next_until(limit).map(|pending| world.fire(pending)).is_some())
    }

    pub(super) fn send(&mut self, from: NodeId, to: NodeId, message: Box<dyn Any>) -> Result<(), String> {
        self.enter(|world| world.send(from, to, message))
    }

    /// Takes a step. A mistake in it ends the script.
    #[track_caller]
    pub(super) fn take(&mut self, step: &ScriptStep) {
        if let Err(reason) = self.act(|world| world.take_script_step(step)) {
            refuse(Location::caller(), &reason);
        }
    }

    pub(super) fn act<T>(&mut self, action: impl FnOnce(&mut (dyn Shell + 'static)) -> T) -> T {
        self.enter(|world| action(world))
    }

    /// Calls the engine, and ends the script if that ends the run.
    fn enter<T>(&mut self, action: impl FnOnce(&mut (dyn Scripted + 'static)) -> T) -> T {
        self.named.borrow_mut().clear();
        let step = AssertUnwindSafe(|| {
            let _time = VirtualTime::enabled(self.is_engine_virtual);
            let result = action(self.world);
            (self.after_step)(self.world.state_mut());
            self.clock.publish(self.world().now());
            result
        });
        match panics::as_engine(|| panic::catch_unwind(step)) {
            Err(payload) => exit(Exit::Bug(payload)),
            Ok(_) if self.world().observer.violation.is_some() => exit(Exit::Violated),
            Ok(result) => result,
        }
    }
}
