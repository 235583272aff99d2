//! How the data of a disturbed run differ from those of a reference run, apart from what varies anyway.

use databases::compare::DifferenceKind::{Missing, Repeated, Similar, Unusual};
use databases::compare::{Difference, Evidence, Noise};
use fault_sweep::tally::Doubt;
use programs::host::transcript::Call;

use super::operation::Damage;
use super::snapshot::{Baseline, Snapshot};
use super::traffic::Certainty;
use super::trials::Horizon::{self, Late, Now, Soon};
use super::trials::Reference::{self, Later, NoRequest, Once, Restart, Twice};
use super::trials::Trials;
use super::writes::Writes;

pub(super) struct Comparison {
    /// The differences that count.
    pub(super) lasting: Vec<Difference>,
    /// Whether a key that expires has something that it usually lacks.
    pub(super) has_passing_news: bool,
    /// The reason why a further difference proves nothing.
    pub(super) doubt: Option<Doubt>,
    pub(super) noise: Noise,
}

/// The reference run that shows some noise, and the one from which it then differs.
const LESSONS: [(Evidence, Reference, Reference); 5] = [
    (Evidence::WorkUnderWay, NoRequest, NoRequest),
    (Evidence::Circumstances, Later, Once),
    (Evidence::Circumstances, Restart, NoRequest),
    (Evidence::SecondRequest, Twice, Once),
    (Evidence::Background, NoRequest, NoRequest),
];

impl Comparison {
    pub(super) fn is_empty(&self) -> bool {
        self.lasting.is_empty() && self.doubt.is_none()
    }
}

impl Trials<'_> {
    /// Compares with a reference run. It makes the further ones that show the noise only as long as anything differs.
    pub(super) fn comparison(
        &self,
        reference: Reference,
        found: &Snapshot,
        horizon: Horizon,
    ) -> Result<Comparison, Doubt> {
        let mut noise = Noise::default();
        let mut all = self.differences(reference, found, horizon, &noise)?;
        for (evidence, other, usual) in LESSONS {
            let applies = match other {
                _ if evidence == Evidence::WorkUnderWay => all.iter().any(is_stray_cell),
                Later => true,
                Restart => self.experiments.run.fault.damage == Damage::Kill,
                _ => horizon == Late,
            };
            if !applies || all.iter().all(is_excused) {
                continue;
            }
            let earlier = match evidence {
                Evidence::WorkUnderWay => Now,
                Evidence::Background => Soon,
                Evidence::Circumstances | Evidence::SecondRequest => horizon,
            };
            let (before, usual) = (self.reference(NoRequest, earlier)?, self.reference(usual, earlier)?);
            let other = self.reference(other, horizon)?;
            // A token may have expired before the later request.
            let status = |it: &Snapshot| it.request.as_ref().map(Call::status);
            if evidence == Evidence::SecondRequest || status(&usual) == status(&other) {
                noise.learn(&self.baseline(&before).compare(&usual, &other, &Noise::default())?, evidence);
                all = self.differences(reference, found, horizon, &noise)?;
            }
        }
        // Only the write whose response was lost is surely the same one. A log has a similar line for each try.
        let run = self.experiments.run;
        let struck = Writes::of(&[(run.fault.call, run.struck())]).retain(|_| !run.fault.damage.precedes_effect());
        for it in all.iter_mut().filter(|it| it.kind == Similar) {
            it.kind = if struck.names_table_of(it) { Repeated } else { Unusual };
        }
        let has_passing_news = all.iter().any(|it| it.expires() && it.kind != Missing);
        let (mut lasting, mut doubts) = (Vec::new(), Vec::new());
        for it in all.into_iter().filter(|it| !is_excused(it)) {
            match (self.baseline(found).certainty(&it.row().table), it.kind) {
                (Some(Certainty::Unknown | Certainty::OfWorker), Unusual) => doubts.push(Doubt::OtherWrite),
                (Some(Certainty::Unknown), _) | (Some(Certainty::Unnamed), Repeated) => {
                    doubts.push(Doubt::UnknownEffect)
                }
                _ if it.column.is_none() && noise.is_busy(&it.row().table) => doubts.push(Doubt::Background),
                _ => lasting.push(it),
            }
        }
        Ok(Comparison { lasting, has_passing_news, doubt: doubts.into_iter().min(), noise })
    }

    /// Returns the lasting differences from the run with the request twice.
    pub(super) fn beside_twice(&self, found: &Snapshot, noise: &Noise) -> Result<Vec<Difference>, Doubt> {
        let further = self.differences(Once, &*self.reference(Twice, Late)?, Late, &Noise::default())?;
        let mut all = self.differences(Twice, found, Late, &noise.for_further_rows(&further))?;
        all.retain(|it| !it.expires());
        Ok(all)
    }

    pub(super) fn differences(
        &self,
        reference: Reference,
        found: &Snapshot,
        horizon: Horizon,
        noise: &Noise,
    ) -> Result<Vec<Difference>, Doubt> {
        let (before, usual) = (self.reference(NoRequest, horizon)?, self.reference(reference, horizon)?);
        self.baseline(&before).compare(&usual, found, noise)
    }

    fn baseline<'s>(&'s self, snapshot: &'s Snapshot) -> Baseline<'s> {
        Baseline { snapshot, needed: &self.needed }
    }
}

fn is_stray_cell(difference: &Difference) -> bool {
    difference.kind == Unusual && difference.column.is_some() && !is_excused(difference)
}

/// A key that expires may be lost or left over. What has happened twice to it counts, if it outlasts the wait.
pub(super) fn is_excused(difference: &Difference) -> bool {
    difference.expires() && !matches!(difference.kind, Repeated | Similar)
}
