//! Checks and survival budgets as trait objects.
//!
//! The engine is compiled again for each combination of types. Systems that differ only in these two can share one copy.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::case::model::Case;
use crate::judge::caveats::Caveats;
use crate::judge::check::{Observed, WarmUp};
use crate::judge::property::{BrokenProperty, Checks, Evaluated, Recovery};
use crate::judge::shared::Shared;
use crate::judge::survival::{Damage, Permission, Recoverable, Strike, Survival};
use crate::vocabulary::{NodeId, Protocol};

/// Any [`Checks`]. An event costs one dynamic call, however many properties they have.
pub struct BoxedChecks<P>(Box<dyn DynChecks<P>>);

/// Any [`Survival`].
pub struct BoxedSurvival<P>(Box<dyn DynSurvival<P>>);

impl<P: Protocol> BoxedChecks<P> {
    /// Hides the type of these checks.
    pub fn new(checks: impl Checks<P>) -> BoxedChecks<P> {
        BoxedChecks(Box::new(Unboxed(checks)))
    }
}

impl<P: Protocol> BoxedSurvival<P> {
    /// Hides the type of this budget.
    pub fn new(survival: impl Survival<P>) -> BoxedSurvival<P> {
        BoxedSurvival(Box::new(Unboxed(survival)))
    }
}

/// Without this wrapper, each method would have two meanings for each `Checks`.
struct Unboxed<T>(T);

/// Declares a dyn-compatible twin of a trait, and forwards these methods from the box through the twin to the original.
macro_rules! forward {
    (
        $boxed:ident: $original:ident as $twin:ident;
        $(mut fn $changes:ident($($input:ident: $input_type:ty),*);)*
        $(fn $reads:ident($($argument:ident: $argument_type:ty),*) $(-> $result:ty)?;)*
    ) => {
        trait $twin<P: Protocol>: Send + Sync {
            fn clone_boxed(&self) -> $boxed<P>;
            $(fn $changes(&mut self, $($input: $input_type),*);)*
            $(fn $reads(&self, $($argument: $argument_type),*) $(-> $result)?;)*
        }

        impl<P: Protocol, T: $original<P>> $twin<P> for Unboxed<T> {
            fn clone_boxed(&self) -> $boxed<P> {
                $boxed::new(self.0.clone())
            }
            $(fn $changes(&mut self, $($input: $input_type),*) {
                self.0.$changes($($input),*);
            })*
            $(fn $reads(&self, $($argument: $argument_type),*) $(-> $result)? {
                self.0.$reads($($argument),*)
            })*
        }

        impl<P: Protocol> Clone for $boxed<P> {
            fn clone(&self) -> Self {
                self.0.clone_boxed()
            }
        }

        // A forgotten method would silently get the default of the trait.
        #[deny(clippy::missing_trait_methods)]
        impl<P: Protocol> $original<P> for $boxed<P> {
            $(#[inline] fn $changes(&mut self, $($input: $input_type),*) {
                self.0.$changes($($input),*);
            })*
            $(#[inline] fn $reads(&self, $($argument: $argument_type),*) $(-> $result)? {
                self.0.$reads($($argument),*)
            })*
        }
    };
}

forward! {
    BoxedChecks: Checks as DynChecks;
    mut fn begin(case: &Case);
    mut fn observe(observed: &Observed<'_, P>, found: &mut Vec<BrokenProperty>);
    fn met() -> bool;
    fn bounds(bounds: &mut Vec<Duration>);
    fn overdue(since_heal: Duration, found: &mut Vec<BrokenProperty>);
    fn recoveries(recoveries: &mut Vec<Recovery>);
    fn properties(properties: &mut Vec<Evaluated>);
    fn reached(goals: &mut BTreeMap<&'static str, u64>);
    fn add_caveats(caveats: &mut Caveats);
    fn readiness() -> WarmUp;
    fn share_state(shared: &mut Shared);
}

forward! {
    BoxedSurvival: Survival as DynSurvival;
    mut fn begin(case: &Case);
    mut fn observe(observed: &Observed<'_, P>);
    fn allows(damage: &Damage, strike: &Strike<'_>) -> Permission;
    fn core(damage: &Damage, draw: u64) -> Vec<NodeId>;
    fn recoverable(damage: &Damage) -> Recoverable;
}
