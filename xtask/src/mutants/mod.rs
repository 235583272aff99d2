//! The command `mutants` plants known bugs in a copy of the sources, and measures how fast campaigns find them.
//!
//! Each mutant is a file `tests/mutants/SUITE/ID.toml` with a replacement in one source file. The command applies it to
//! a copy in `target/mutants/source`, and builds and runs this copy. So the original sources need no switches for bugs.
//!
//! # Map
//!
//! | module | content |
//! |---|---|
//! | `args` | the command line |
//! | `mutant`, `catalogue` | one mutant; all mutants, and their selection |
//! | `place`, `sources` | the directories; the sources, their hash and their copy |
//! | `fuzzer` | a campaign with the built program |
//! | `measure`, `control` | five campaigns with one mutant; campaigns without a mutant |
//! | `cache` | the results of earlier runs |
//! | `median` | medians with missing values |
//! | `sample` | random changes to the cores, and the reviews of the survivors |
//! | `score` | the number of found mutants |
//! | `table`, `document`, `markdown` | the results on stdout, as JSON, and as `tests/mutants/RESULTS.md` |
//! | `rules` | the safety rules with their mutants, as `tests/mutants/RULES.md` |
//! | `summary` | the method and the totals, as `docs/results/mutants.md` |

mod args;
mod cache;
mod catalogue;
mod control;
mod document;
mod fuzzer;
mod markdown;
mod measure;
mod median;
mod mutant;
mod place;
mod rules;
mod sample;
mod score;
mod sources;
mod summary;
mod table;

use std::fs;
use std::io::{self, Write};
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use campaign::cli::{Exit, interruption};
use campaign::{Scenario, file};

pub(crate) use self::args::Arguments;
use self::cache::Cache;
pub use self::catalogue::{CONTROL, Catalogue};
use self::control::Control;
use self::fuzzer::{Fuzzer, Halt};
use self::measure::{BASES, Measured, Row};
pub use self::mutant::Mutant;
use self::place::Place;
use self::sample::{Outcome, Reviews, Tried};
use self::sources::Sources;
use crate::builder::{self, BuildError};
use crate::print_status;

/// Runs `mutants`. It measures each selected mutant, unless there is a result for the
/// same sources.
///
/// | exit code | meaning |
/// |---|---|
/// | 0 | all mutants were found |
/// | 1 | a mutant was missed, or the control failed |
/// | 64 | the command line or the file of a mutant is invalid |
/// | 70 | a build or a campaign failed for another reason |
/// | 130 | the command was interrupted |
///
/// With `--run`, the command decides the exit code.
pub(crate) fn main(scenarios: &[Scenario], arguments: Arguments) -> ExitCode {
    match run(scenarios, &arguments) {
        Ok(exit) => exit.into(),
        Err(line) => {
            print_status(&line);
            Exit::Usage.into()
        }
    }
}

fn run(scenarios: &[Scenario], arguments: &Arguments) -> Result<Exit, String> {
    let root = campaign::Place::find(None).map_err(|error| error.to_string())?.root;
    let catalogue = Catalogue::read(&root, scenarios)?;
    let to_run = arguments.run.as_ref().map(|id| catalogue.mutant(id)).transpose()?;
    let mut selected = catalogue.select(&arguments.names)?;
    if arguments.tuning {
        selected.remove_held_out()?;
    }
    if let Some(path) = &arguments.json {
        document::probe(path)?;
    }
    let place = Place::claim(&root)?;
    let sources = Sources::read(&root).map_err(|error| format!("{}: {error}", root.display()))?;
    let mut runner = Runner {
        arguments,
        cache: Cache::new(&place, &sources),
        place: &place,
        sources,
        interrupted: interruption(),
        exit: Exit::Clean,
    };
    if let Some(mutant) = to_run {
        return Ok(runner.run_command(mutant));
    }
    if let Some(list) = &arguments.sample {
        return runner.sample(&catalogue, list);
    }
    let rows: Vec<Row<'_>> = selected.mutants.iter().filter_map(|mutant| runner.row(mutant)).collect();
    let control = if selected.control { runner.control(&catalogue) } else { None };
    runner.finish(&catalogue, &rows, control.as_ref())
}

/// Measures the mutants one after the other.
struct Runner<'a> {
    arguments: &'a Arguments,
    place: &'a Place,
    sources: Sources,
    cache: Cache<'a>,
    interrupted: Arc<AtomicBool>,
    exit: Exit,
}

impl Runner<'_> {
    /// Runs only the command of `--run`, with this mutant.
    fn run_command(mut self, mutant: &Mutant) -> Exit {
        match self.build(Some(mutant)).and_then(|fuzzer| fuzzer.run_any(&mutant.id, &self.arguments.command)) {
            Ok(exit) => exit,
            Err(halt) => {
                self.halted::<()>(&mutant.id, halt);
                self.exit
            }
        }
    }

    /// Returns the result of a mutant. If the measurement fails, it prints the reason and returns `None`.
    fn row<'m>(&mut self, mutant: &'m Mutant) -> Option<Row<'m>> {
        if mutant.impossible.is_some() {
            return Some(Row { mutant, measured: None });
        }
        let events = self.arguments.events.get();
        if let Some(measured) = self.cache.result(mutant, events).filter(|_| !self.arguments.fresh) {
            return Some(self.judged(mutant, measured));
        }
        let outcome = self
            .build(Some(mutant))
            .and_then(|fuzzer| measure::measure(&fuzzer, mutant, events, &|| self.is_interrupted()));
        match outcome {
            Ok(measured) => {
                self.cache.store_result(mutant, events, &measured);
                print_status(&format!("{}: {}", mutant.id, measured.summary(mutant)));
                Some(self.judged(mutant, measured))
            }
            Err(halt) => self.halted(&mutant.id, halt),
        }
    }

    /// Runs one campaign for each change of a random sample, and writes the results.
    fn sample(mut self, catalogue: &Catalogue, list: &Path) -> Result<Exit, String> {
        let reviews = Reviews::read(&self.place.root)?;
        let text = fs::read_to_string(list).map_err(|error| format!("--sample {}: {error}", list.display()))?;
        let Arguments { skip, changes, .. } = *self.arguments;
        let mutants = sample::draw(&text, skip..skip.saturating_add(changes), &self.sources)
            .map_err(|reason| format!("--sample {}: {reason}", list.display()))?;
        let outcomes = mutants.iter().map_while(|mutant| Some(Tried { mutant, outcome: self.outcome(mutant)? }));
        let tried: Vec<Tried<'_>> = outcomes.collect();
        let (events, commit) = (self.arguments.events.get(), document::commit(&self.place.root));
        let section = sample::render(&tried, skip..skip + mutants.len(), events, &reviews, &commit);
        self.write(sample::PATH, &sample::update(&self.read(sample::PATH)?, &section))?;
        self.write_summaries(catalogue)?;
        let is_open = |tried: &Tried<'_>| tried.outcome.survived() && !reviews.excuse(&tried.mutant.breaks);
        Ok(if tried.iter().any(is_open) { self.exit.and(MISSED) } else { self.exit })
    }

    /// Returns the result of a random change. If an error prevents it, it prints the reason and returns `None`.
    fn outcome(&mut self, mutant: &Mutant) -> Option<Outcome> {
        let events = self.arguments.events.get();
        if let Some(outcome) = self.cache.result(mutant, events).filter(|_| !self.arguments.fresh) {
            return Some(outcome);
        }
        let campaign = self
            .build(Some(mutant))
            .and_then(|fuzzer| measure::campaign(&fuzzer.without_shrinking(), mutant, BASES[0], events));
        let outcome = match campaign {
            Ok(campaign) => Outcome::Reported(campaign),
            Err(Halt::Unusable(_)) => Outcome::Unbuildable,
            Err(Halt::Crashed(_)) if !self.is_interrupted() => Outcome::Crashed,
            Err(halt) => return self.halted(&mutant.id, halt),
        };
        self.cache.store_result(mutant, events, &outcome);
        print_status(&format!("{}: {outcome}", mutant.breaks));
        Some(outcome)
    }

    fn judged<'m>(&mut self, mutant: &'m Mutant, measured: Measured) -> Row<'m> {
        if !measured.is_found(mutant) {
            self.exit = self.exit.and(MISSED);
        }
        Row { mutant, measured: Some(measured) }
    }

    /// Runs the control in all scenarios that found a mutant.
    fn control(&mut self, catalogue: &Catalogue) -> Option<Control> {
        let known: Vec<Measured> = catalogue.mutants().iter().filter_map(|mutant| self.cache.any(mutant)).collect();
        let wanted = control::wanted(&known);
        if wanted.is_empty() {
            print_status("control: nothing is measured yet that it could be compared with");
            self.exit = self.exit.and(Exit::Usage);
            return None;
        }
        let control = match self.cache.control(&wanted).filter(|_| !self.arguments.fresh) {
            Some(control) => control,
            None => match self.build(None).and_then(|fuzzer| control::run(&fuzzer, &wanted)) {
                Ok(control) => {
                    self.cache.store_control(&control);
                    print_status(&format!("control: {}", control.summary()));
                    control
                }
                Err(halt) => return self.halted(CONTROL, halt),
            },
        };
        if !control.is_silent() {
            self.exit = self.exit.and(MISSED);
        }
        Some(control)
    }

    /// Builds the program with this mutant, or without one.
    fn build(&self, mutant: Option<&Mutant>) -> Result<Fuzzer<'_>, Halt> {
        if self.is_interrupted() {
            return Err(Halt::Interrupted);
        }
        let name = mutant.map_or(CONTROL, |mutant| &mutant.id);
        print_status(&format!("{name}: building"));
        self.sources.copy_to(&self.place.copy, mutant).map_err(|error| Halt::Trouble(error.to_string()))?;
        let built = builder::build(&self.place.copy, &self.place.target);
        if self.is_interrupted() {
            return Err(Halt::Interrupted);
        }
        match (built, mutant) {
            (Ok(program), _) => Ok(Fuzzer::new(program, self.place, name, self.arguments.jobs)),
            (Err(BuildError::Cargo(error)), _) => Err(Halt::Trouble(format!("cargo: {error}"))),
            (Err(BuildError::Compiler(text)), None) => Err(Halt::Trouble(format!("the sources do not build\n{text}"))),
            (Err(BuildError::Compiler(text)), Some(_)) => match self.build(None) {
                // The sources build without the mutant, so the mutant causes the error.
                Ok(_) => Err(Halt::Unusable(format!("the mutant does not compile\n{text}"))),
                Err(halt) => Err(halt),
            },
        }
    }

    fn halted<T>(&mut self, what: &str, halt: Halt) -> Option<T> {
        let (exit, line) = match halt {
            Halt::Interrupted => (Exit::Interrupted, None),
            Halt::Unusable(line) => (Exit::Usage, Some(line)),
            Halt::Crashed(_) if self.is_interrupted() => (Exit::Interrupted, None),
            Halt::Crashed(line) | Halt::Trouble(line) => (Exit::Bug, Some(line)),
        };
        line.iter().for_each(|line| print_status(&format!("{what}: {line}")));
        self.exit = self.exit.and(exit);
        None
    }

    /// Writes the results in all requested formats.
    fn finish(mut self, catalogue: &Catalogue, rows: &[Row<'_>], control: Option<&Control>) -> Result<Exit, String> {
        // Remove the last mutant from the copy.
        if let Err(error) = self.sources.copy_to(&self.place.copy, None) {
            print_status(&format!("{}: {error}", self.place.copy.display()));
            self.exit = self.exit.and(Exit::Bug);
        }
        let mut out = io::stdout().lock();
        // Ignore a closed pipe, such as that of `head`.
        let _ = table::print(&mut out, rows, control).and_then(|()| out.flush());
        if let Some(path) = &self.arguments.json {
            document::write(path, &self.place.root, rows, control)?;
        }
        if let Some(control) = control.filter(|_| self.arguments.events.get() == args::EVENTS) {
            let earlier = self.read(markdown::PATH)?;
            let commit = document::commit(&self.place.root);
            self.write(markdown::PATH, &markdown::update(&earlier, catalogue.mutants(), rows, control, &commit))?;
            self.write_summaries(catalogue)?;
        }
        Ok(self.exit)
    }

    /// Writes the documents that follow from the results.
    fn write_summaries(&self, Catalogue { rules, .. }: &Catalogue) -> Result<(), String> {
        let results = self.read(markdown::PATH)?;
        self.write(rules::PATH, &rules.render(&results))?;
        self.write(summary::PATH, &summary::render(rules, &results, &self.read(sample::PATH)?))
    }

    /// Reads a document of the repository. A missing one is empty.
    fn read(&self, path: &str) -> Result<String, String> {
        match fs::read_to_string(self.place.root.join(path)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(String::new()),
            text => text.map_err(|error| format!("{path}: {error}")),
        }
    }

    /// Writes a document of the repository.
    fn write(&self, path: &str, text: &str) -> Result<(), String> {
        file::write(&self.place.root.join(path), text).map_err(|error| format!("{path}: {error}"))
    }

    fn is_interrupted(&self) -> bool {
        self.interrupted.load(Ordering::Relaxed)
    }
}

/// The exit code after a missed mutant or a failed control.
const MISSED: Exit = Exit::Safety;
