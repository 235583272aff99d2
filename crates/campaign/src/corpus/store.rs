//! Stores the case of a failure, first as found and then shrunk, and keeps only the best of several similar cases.

use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::{fs, io};

use sim::sweep::is_variant;
use sim::{CrashModel, is_hosted};

use super::known::{KnownCase, is_known};
use super::similar::similarity;
use super::{Earlier, is_same_run, list, path, read, with_origin, write};
use crate::run::ext4::NotOnExt4;
use crate::run::shrinking::ShrinkLimits;
use crate::run::{Failure, Runs};
use crate::stored::StoredCase;
use crate::triage::Similarity;

/// Stores failures of one scenario.
#[derive(Clone, Copy)]
pub(crate) struct CaseStore<'a> {
    pub(crate) directory: &'a Path,
    /// The corpus with the known failures. It may be missing.
    pub(crate) corpus: &'a Path,
    pub(crate) runs: Runs<'a>,
    /// The finder: `fuzz`, or a test.
    pub(crate) by: &'a str,
    /// The file for the case, if its seed does not name it.
    pub(crate) file: Option<&'a Path>,
}

/// The file of the case before shrinking.
struct FirstFile {
    path: PathBuf,
    /// The default path for this case; `path` differs if that one was taken.
    default: PathBuf,
}

/// A failure with its stored case.
pub(crate) struct StoredFailure {
    /// The file of the case.
    pub(crate) path: PathBuf,
    /// The failure of this case: the new one, or an equal one from an earlier case.
    pub(crate) failure: Failure,
    /// The origin of the earlier case, if that one was better.
    pub(crate) earlier: Option<Earlier>,
    /// What was tried in vain after the shrinking.
    pub(crate) tried: Option<NotOnExt4>,
}

/// A failure whose case could not be written.
pub(crate) struct StoreError {
    pub(crate) failure: Failure,
    pub(crate) error: io::Error,
}

impl CaseStore<'_> {
    /// Stores the case, shrinks it if `shrinking` is set, and stores the result. A file that `is_provisional` can be replaced.
    ///
    /// # Errors
    /// Returns a [`StoreError`] if the case cannot be written. It is not shrunk in this case, so its seed can replay
    /// it.
    pub(crate) fn shrink_and_store(
        &self,
        failure: Failure,
        shrinking: Option<&ShrinkLimits>,
        stop: &AtomicBool,
        is_provisional: &dyn Fn(&Path) -> bool,
    ) -> Result<StoredFailure, Box<StoreError>> {
        let store_error = |failure: &Failure| {
            let failure = failure.clone();
            move |error| Box::new(StoreError { failure, error })
        };
        // From here on a failing case exists on disk, even if the process is killed.
        let first = self.store_first(&failure, is_provisional).map_err(store_error(&failure))?;
        let (failure, tried) = match shrinking {
            // Hosted programs get no variations, and `is_known` would cost them a slow run.
            Some(shrinking) if !is_hosted(self.runs.scenario.spec()) && is_known(&failure, self.corpus, &self.runs) => {
                shrinking.beside_known().shrink(&self.runs, failure, stop)
            }
            Some(shrinking) => shrinking.shrink(&self.runs, failure, stop),
            None => (failure, None),
        };
        self.replace_first(&failure, &first, tried).map_err(store_error(&failure))
    }

    fn default_path(&self, failure: &Failure) -> PathBuf {
        self.file.map_or_else(|| path(self.directory, failure), Path::to_owned)
    }

    fn store_first(&self, failure: &Failure, is_provisional: &dyn Fn(&Path) -> bool) -> io::Result<FirstFile> {
        let default = self.default_path(failure);
        let path = if is_provisional(&default) { default.clone() } else { unused(&default) };
        write(&path, &with_origin(failure, self.by))?;
        Ok(FirstFile { path, default })
    }

    /// Replaces the unshrunk file by the shrunk case. If similar cases with the same failure exist, only the one with
    /// the best [rank] stays.
    fn replace_first(
        &self,
        failure: &Failure,
        first: &FirstFile,
        tried: Option<NotOnExt4>,
    ) -> io::Result<StoredFailure> {
        let mut stored = with_origin(failure, self.by);
        let default = self.default_path(failure);
        if let Some(KnownCase { path, stored, failure }) = KnownCase::of(failure, &stored, self.corpus, &self.runs)? {
            remove(&first.path)?;
            return Ok(StoredFailure { path, failure, earlier: Earlier::of(stored), tried });
        }
        let mut known = self.similar(failure, &stored, &default, &first.path)?;
        // A finding can shrink to a case of another class. An equal copy must not rename that case in each campaign.
        let stays = |best: &SimilarCase| match self.file {
            Some(own) if best.path != own => rank(&best.stored) <= rank(&stored),
            _ => rank(&best.stored) < rank(&stored),
        };
        if known.first().is_some_and(stays) {
            let SimilarCase { path, stored, failure } = known.swap_remove(0);
            remove(&first.path)?;
            return Ok(StoredFailure { path, failure, earlier: Earlier::of(stored), tried });
        }
        let mut failure = failure.clone();
        let path = match known.iter().find(|known| known.path == default) {
            Some(own) => {
                stored.note.clone_from(&own.stored.note);
                if own.stored.expect.finding().is_some() {
                    stored.expect.clone_from(&own.stored.expect);
                    failure.stored.expect.clone_from(&own.stored.expect);
                }
                default
            }
            None if first.default == default => first.path.clone(),
            None => unused(&default),
        };
        write(&path, &stored)?;
        if first.path != path {
            remove(&first.path)?;
        }
        // Cases with a note stay.
        let worse = known.iter().filter(|known| known.path != path && known.stored.note.is_empty());
        worse.map(|known| &known.path).try_for_each(|path| remove(path))?;
        Ok(StoredFailure { path, failure, earlier: None, tried })
    }

    /// Returns the file for a case shrunk by the command `shrink`. This is the file of `named` if it is in the corpus,
    /// or else the default path. A file with another failure, or with a passing case, is not overwritten.
    #[cfg(feature = "cli")]
    pub(crate) fn file(&self, failure: &Failure, named: Option<PathBuf>) -> PathBuf {
        let default = path(self.directory, failure);
        let is_same = |file: &Path| {
            let today = read(file).ok().and_then(|stored| self.runs.today(&stored));
            today.is_some_and(|today| today.compare(&failure.key()) == Similarity::Same)
        };
        let stored = named.filter(|named| is_beside(named, &default));
        stored.into_iter().chain([default.clone()]).find(|file| is_same(file)).unwrap_or_else(|| unused(&default))
    }

    /// Returns the similar stored cases with the same failure today, best first. The file at `own` only needs the same
    /// failure, and `first` is that of this failure.
    fn similar(
        &self,
        failure: &Failure,
        stored: &StoredCase,
        own: &Path,
        first: &Path,
    ) -> io::Result<Vec<SimilarCase>> {
        let failure_key = failure.key();
        let key = similarity(stored);
        let mut similar = Vec::new();
        for path in list(self.directory, &stored.case.scenario)? {
            // `corpus check` reports unreadable files.
            let Ok(other) = read(&path) else { continue };
            // The case of another command may show another bug with that command.
            let has_other_command = other.command.is_some() && other.command != stored.command;
            // All races of a campaign have one key. To run each of them for each other would take quadratic time.
            let is_other_incident = failure_key.incident().is_some() && have_other_symptoms(&other, stored);
            if path == first || path != own && (has_other_command || is_other_incident || similarity(&other) != key) {
                continue;
            }
            // Similar cases can still have different failures: one log lost an entry, another has it twice.
            let today = if is_same_run(&other, stored) { Some(failure.clone()) } else { self.runs.today(&other) };
            let is_rival = |today: &Failure| match self.file {
                // The first finding with a message has one name, whatever its class is.
                Some(_) => !today.suspects().overlap(&failure.suspects()),
                // The variants of one seed have its file name, whatever their faults are.
                None => {
                    (is_variant(&other.case) || is_variant(&stored.case))
                        && failure_key.symptom().is_some()
                        && today.suspects() != failure.suspects()
                }
            };
            let equal = today
                .filter(|today| today.compare(&failure_key) == Similarity::Same && !(path == own && is_rival(today)));
            similar.extend(equal.map(|failure| SimilarCase { path, stored: other, failure }));
        }
        similar.sort_by_key(|similar| (rank(&similar.stored), similar.path.clone()));
        Ok(similar)
    }
}

/// A stored case with the same failure as another one.
struct SimilarCase {
    path: PathBuf,
    stored: StoredCase,
    failure: Failure,
}

/// Whether both cases have recorded a symptom, and these differ.
fn have_other_symptoms(one: &StoredCase, other: &StoredCase) -> bool {
    let [one, other] = [one, other].map(|stored| Some(stored.found.as_ref()?.causes.as_ref()?.symptom));
    one.zip(other).is_some_and(|(one, other)| one != other)
}

#[cfg(feature = "cli")]
fn is_beside(one: &Path, other: &Path) -> bool {
    let [one, other] = [one, other].map(|path| path.parent().and_then(|directory| directory.canonicalize().ok()));
    one.is_some() && one == other
}

/// Returns `path`, or a numbered variant if the file exists. The existing case may guard against another bug.
pub(crate) fn unused(path: &Path) -> PathBuf {
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    let beside = (2..).map(|number: u32| path.with_file_name(format!("{stem}-{number}.json")));
    let mut candidates = std::iter::once(path.to_owned()).chain(beside);
    candidates.find(|candidate| !candidate.exists()).expect("there are more numbers than files")
}

/// Whether a file is `path`, or one of its [numbered variants](unused).
pub(crate) fn is_numbered(file: &Path, path: &Path) -> bool {
    let [own, stem] = [file, path].map(|it| it.file_stem().unwrap_or_default().as_encoded_bytes());
    file.parent() == path.parent() && matches!(own.strip_prefix(stem), Some([] | [b'-', ..]))
}

/// The rank of a case; lower is better. Shrunk cases come first, then those on ext4, then cases with few events.
pub(super) fn rank(stored: &StoredCase) -> (bool, bool, u64) {
    let is_on_ext4 = stored.case.settings.crash_model == Some(CrashModel::Ext4);
    (stored.shrunk.is_none(), !is_on_ext4, stored.found.as_ref().map_or(u64::MAX, |found| found.event))
}

/// Removes a case and the report beside it.
///
/// # Errors
/// Returns the error of the file system.
pub(crate) fn remove(case: &Path) -> io::Result<()> {
    fs::remove_file(case)?;
    match fs::remove_file(case.with_extension("txt")) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroUsize;
    use std::time::Duration;

    use sim::{
        Checker, Expansion, Faults, Flaw, Hex, Io, Judgement, NodeId, Observed, Process, Protocol, Refusal, Time,
    };

    use super::*;
    use crate::environment::Watchdog;
    use crate::run::Shrinking;

    struct Ways;

    impl Protocol for Ways {
        type Message = Way;
        type Fact = Way;
        type Operation = ();
        type Reply = ();
    }

    #[derive(Clone, Debug, Hash)]
    struct Way(&'static str);

    impl sim::Payload for Way {}

    impl sim::Fact for Way {
        fn label(&self) -> &'static str {
            "went"
        }
    }

    /// Goes left or right, depending on the seed.
    struct Walker;

    impl Process for Walker {
        type Protocol = Ways;

        fn boot(io: &mut Io<'_, Ways>) -> Result<Walker, Refusal> {
            let way = if io.draw("way").is_multiple_of(2) { "left" } else { "right" };
            io.fact(Way(way));
            Ok(Walker)
        }

        fn on_message(&mut self, _: NodeId, _: Way, _: &mut Io<'_, Ways>) {}

        fn on_deadline(&mut self, _: &mut Io<'_, Ways>) {}

        fn next_deadline(&self) -> Option<Time> {
            None
        }
    }

    /// Rejects both directions.
    #[derive(Clone)]
    struct Stays;

    impl Checker<Ways> for Stays {
        fn observe(&mut self, observed: &Observed<'_, Ways>) -> Judgement {
            let Some(Way(way)) = observed.fact() else { return Judgement::Irrelevant };
            let explanation = format!("{} went {way}", observed.node);
            Judgement::Violated(Box::new(Flaw { explanation, witnesses: vec![observed.witness(0)] }))
        }
    }

    #[test]
    fn two_failures_of_one_signature_are_each_stored_once() {
        let scenario = crate::scenario::<Walker>("ways").nodes(1..=1).faults(Faults::none()).checker("stays", Stays);
        let scenario = scenario.build();
        let directory = std::env::temp_dir().join(format!("campaign-keep-{}", std::process::id()));
        let watchdog = Watchdog::new(Duration::from_secs(60));
        let runs = Runs::new(&scenario, &watchdog);
        let store = CaseStore { directory: &directory, corpus: &directory, runs, by: "a test", file: None };
        let shrinking = Shrinking::new(NonZeroUsize::MIN).into();
        let mut shown = Vec::new();
        for seed in 0..8 {
            let case = scenario.spec().expand(Hex(seed), &Expansion::default());
            let outcome = runs.run(&case).expect("the case fits");
            let failure = Failure::of(&scenario, &case.into(), &outcome).expect("it fails");
            let sentence = failure.finding.message();
            let kept = store.shrink_and_store(failure, Some(&shrinking), &AtomicBool::new(false), &|_| false);
            let kept = kept.unwrap_or_else(|store_error| panic!("{}", store_error.error));
            assert_eq!(kept.failure.finding.message(), sentence, "the stored failure is the one found");
            shown.push(sentence);
        }
        let files = list(&directory, "ways").expect("the corpus can be read");
        fs::remove_dir_all(&directory).expect("the folder can be removed");
        shown.sort_unstable();
        shown.dedup();
        assert_eq!((shown, files.len()), (vec!["n1 went left".to_owned(), "n1 went right".to_owned()], 2));
    }
}
