//! The table `faults`.

use sim::knobs::{TABLE, WITHOUT_PREFIX};
use sim::{CrashModel, FaultClass, FaultKind, PlanStyle, Plans};

use super::ParsedCluster;
use super::table::{KeyTable, Located, ValueParser, tables, values};
use super::tree::{SyntaxNode, SyntaxValue};
use super::values::{Keyword, KeywordEnum, U32, words};
use crate::mistake::Mistake;
use crate::model::FaultSettings;

const STYLES: [PlanStyle; 4] = [PlanStyle::Long, PlanStyle::Storm, PlanStyle::Cold, PlanStyle::Heavy];
/// A seed with short faults restarts its servers dozens of times. With these weights, such seeds take about a third of the CPU time.
const WEIGHTS: [u32; 4] = [4, 1, 1, 0];
/// A heavy seed costs as much as a dozen others.
const WITH_HEAVY: [u32; 4] = [32, 8, 8, 1];

tables! {
    struct FaultKeys {
        /// The only [kinds of fault](faults.md). By default there are all tolerated ones.
        only: Option<Vec<Keyword<FaultKind>>>,
        /// Kinds to add, such as `"io_error"`.
        with: Vec<Keyword<FaultKind>>,
        /// Kinds to remove, and [further faults of the sweep](faults.md#faults-of-dependencies) such as `"error_response"`.
        without: Vec<Keyword<RemovableFault>>,
        /// A replacement for the default [crash model](crash-models.md).
        crash_model: Option<Keyword<CrashModel>>,
        /// The weights of the [styles of plans](plans.md), or `"classic"` for many short faults without a warm-up or a sweep. The default is
        /// `{ long = 4, storm = 1, cold = 1 }`, with [a few heavy seeds](plans.md#heavy-seeds).
        styles: Option<PlanStyles>,
        /// Whether some faults [wait for a line of output](plans.md#faults-at-log-lines).
        at_lines: bool = true,
        /// Whether some faults [are injected between a request and its response](plans.md#faults-at-answers). The default is `true` only in a
        /// Compose file.
        at_answers: Option<bool>,
        /// The most crashes and stops in a seed.
        max_restarts: Option<U32>,
    }

    struct WeightKeys {
        /// The weight of seeds with a few long faults.
        long: U32 = 0,
        /// The weight of seeds with many short faults after a warm-up.
        storm: U32 = 0,
        /// The weight of seeds with many short faults from the first boot on.
        cold: U32 = 0,
        /// The weight of seeds with a heavy load.
        heavy: U32 = 0,
    }
}

words! {
    CrashModel { "ext4" = Ext4, "posix" = Posix }
}

/// A word of `without`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RemovableFault {
    Kind(FaultKind),
    /// The name of a knob.
    OfSweep(&'static str),
}

impl FaultKeys {
    /// Whether the file turns a kind of fault on or off by its name.
    pub(crate) fn names(&self, kind: FaultKind) -> bool {
        self.only.iter().flatten().chain(self.with.iter()).any(|it| it.value == kind)
            || values(&self.without).contains(&RemovableFault::Kind(kind))
    }

    pub(super) fn resolve(
        &self,
        cluster: &ParsedCluster<'_>,
        suits_heavy_seeds: bool,
    ) -> Result<FaultSettings, Mistake> {
        let added = Vec::from_iter(self.only.iter().flatten().chain(self.with.iter()));
        let base = if self.only.is_given { sim::Faults::none() } else { sim::Faults::swarm() };
        let (mut kinds, mut switches) = (added.iter().fold(base, |kinds, kind| kinds.with(kind.value)), Vec::new());
        for removed in values(&self.without) {
            match removed {
                RemovableFault::Kind(kind) => kinds = kinds.without(kind),
                RemovableFault::OfSweep(knob) if !switches.contains(&knob) => switches.push(knob),
                RemovableFault::OfSweep(_) => {}
            }
        }
        let mut styles = self.styles.unwrap_or_else(|| weighted(if suits_heavy_seeds { WITH_HEAVY } else { WEIGHTS }));
        if let Some(reason) = cluster.calm_start {
            self.styles.at.require(!styles.is_classic(), format_args!("weights, because {reason}"))?;
            if let Some(wipe) = added.iter().find(|kind| kind.value == FaultKind::Wipe) {
                let is_removed = kinds.class(FaultKind::Wipe) == FaultClass::Excluded;
                wipe.at.require(is_removed, format_args!("no fault `wipe`, because {reason}"))?;
            }
            let [long, storm, cold, heavy] = STYLES.map(|style| styles.weight(style));
            styles = weighted([long, storm.saturating_add(cold), 0, heavy]);
        }
        Ok(FaultSettings {
            kinds,
            switches,
            are_off: self.only.is_given && added.is_empty(),
            styles,
            at_lines: *self.at_lines,
            at_answers: self.at_answers.unwrap_or(cluster.at_answers),
            restarts_max: *self.max_restarts,
            crash_model: *self.crash_model,
        })
    }
}

/// The word `"classic"`, or a table of weights.
pub(crate) struct PlanStyles;

impl ValueParser for PlanStyles {
    type Value = Plans;

    fn read(node: &SyntaxNode) -> Result<Plans, Mistake> {
        match &node.value {
            SyntaxValue::Map(_) => {
                let WeightKeys { long, storm, cold, heavy } = WeightKeys::read(node)?;
                let weights = [*long, *storm, *cold, *heavy];
                node.at.require(weights != [0; 4], "a weight above 0")?;
                Ok(weighted(weights))
            }
            _ if node.string() == Some("classic") => Ok(Plans::classic()),
            _ => Err(node.instead_of("weights such as { long = 2, storm = 1, cold = 1 }, or \"classic\"")),
        }
    }
}

fn weighted(weights: [u32; 4]) -> Plans {
    Plans::weighted(STYLES.into_iter().zip(weights))
}

impl KeywordEnum for FaultKind {
    fn words() -> Vec<(&'static str, FaultKind)> {
        FaultKind::ALL.map(|kind| (kind.name(), kind)).into()
    }
}

impl KeywordEnum for RemovableFault {
    fn words() -> Vec<(&'static str, RemovableFault)> {
        let kinds = FaultKind::ALL.map(|kind| (kind.name(), RemovableFault::Kind(kind)));
        let of_sweep = |knob: &'static str| Some((knob.strip_prefix(WITHOUT_PREFIX)?, RemovableFault::OfSweep(knob)));
        kinds.into_iter().chain(TABLE.iter().filter_map(|row| of_sweep(row.name))).collect()
    }
}
