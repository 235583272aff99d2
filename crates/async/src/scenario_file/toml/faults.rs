//! The table `faults` of a scenario file.

use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use sim::{CrashModel, FaultClass, FaultKind, Faults, PlanStyle, Plans};

/// A seed with short faults restarts its servers dozens of times. With these weights, such seeds take about a third of the CPU time.
const WEIGHTS: Weights = Weights { long: 4, storm: 1, cold: 1, heavy: 0 };
/// A heavy seed costs as much as a dozen others.
const WITH_HEAVY: Weights = Weights { long: 32, storm: 8, cold: 8, heavy: 1 };

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct FaultSettings {
    only: Option<Vec<FaultKind>>,
    #[serde(default)]
    with: Vec<FaultKind>,
    #[serde(default)]
    without: Vec<FaultKind>,
    crash_model: Option<FileSystem>,
    styles: Option<Styles>,
    at_lines: Option<bool>,
    pub(crate) at_answers: Option<bool>,
    max_restarts: Option<u32>,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum FileSystem {
    Ext4,
    Posix,
}

impl FaultSettings {
    /// A short run with a warm-up.
    #[cfg(feature = "cli")]
    pub(crate) fn none() -> FaultSettings {
        let styles = Some(Weights { storm: 1, ..Weights::default() }.into());
        FaultSettings { only: Some(Vec::new()), styles, ..FaultSettings::default() }
    }

    pub(crate) fn are_off(&self) -> bool {
        self.only.as_ref().is_some_and(Vec::is_empty) && self.with.is_empty()
    }

    pub(crate) fn kinds(&self) -> Faults {
        let base = if self.only.is_some() { Faults::none() } else { Faults::swarm() };
        let with = self.only.iter().flatten().chain(&self.with).copied().fold(base, Faults::with);
        self.without.iter().copied().fold(with, Faults::without)
    }

    /// Lets the faults of each seed wait for the warm-up, and keeps each disk. An error names what it expects.
    pub(crate) fn spare_the_start(&mut self) -> Result<(), &'static str> {
        if self.plans().is_classic() {
            return Err("other `faults.styles` than \"classic\"");
        }
        if self.kinds().class(FaultKind::Wipe) != FaultClass::Excluded {
            return Err("no fault `wipe`");
        }
        let [long, storm, cold, heavy] =
            [PlanStyle::Long, PlanStyle::Storm, PlanStyle::Cold, PlanStyle::Heavy].map(|it| self.plans().weight(it));
        self.styles = Some(Weights { long, storm: storm.saturating_add(cold), cold: 0, heavy }.into());
        Ok(())
    }

    pub(crate) fn plans(&self) -> Plans {
        self.max_restarts
            .into_iter()
            .fold(self.styles.unwrap_or_default().0, Plans::max_restarts)
            .with_faults_at_lines(self.at_lines != Some(false))
            .with_faults_at_answers(self.at_answers == Some(true))
    }

    /// Makes a few seeds heavy, unless the file has weights of its own.
    pub(crate) fn add_heavy_seeds(&mut self) {
        self.styles.get_or_insert(WITH_HEAVY.into());
    }

    pub(crate) fn has_warm_ups(&self) -> bool {
        [PlanStyle::Long, PlanStyle::Storm, PlanStyle::Heavy].into_iter().any(|style| self.plans().weight(style) > 0)
    }

    pub(crate) fn crash_model(&self) -> Option<CrashModel> {
        self.crash_model.map(|model| match model {
            FileSystem::Ext4 => CrashModel::Ext4,
            FileSystem::Posix => CrashModel::Posix,
        })
    }
}

/// The word `"classic"`, or a table of weights.
#[derive(Clone, Copy)]
struct Styles(Plans);

#[derive(Default, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Weights {
    long: u32,
    storm: u32,
    cold: u32,
    heavy: u32,
}

impl From<Weights> for Styles {
    fn from(Weights { long, storm, cold, heavy }: Weights) -> Styles {
        Styles(Plans::weighted([
            (PlanStyle::Long, long),
            (PlanStyle::Storm, storm),
            (PlanStyle::Cold, cold),
            (PlanStyle::Heavy, heavy),
        ]))
    }
}

impl Default for Styles {
    fn default() -> Styles {
        WEIGHTS.into()
    }
}

impl<'de> Deserialize<'de> for Styles {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Styles, D::Error> {
        match toml::Value::deserialize(deserializer)? {
            toml::Value::String(word) if word == "classic" => Ok(Styles(Plans::classic())),
            table @ toml::Value::Table(_) => match Weights::deserialize(table) {
                Ok(weights) if weights == Weights::default() => Err(D::Error::custom("expected a weight above 0")),
                Ok(weights) => Ok(weights.into()),
                Err(error) => Err(D::Error::custom(error.message())),
            },
            _ => Err(D::Error::custom("expected weights such as { long = 2, storm = 1, cold = 1 }, or \"classic\"")),
        }
    }
}
