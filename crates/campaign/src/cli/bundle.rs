//! The command `campaign` writes the jobs of a sharded campaign for an engine.
//!
//! All engines run the same *bundle*: a folder with the program, the stored cases, and the scripts `shard` and `merge`. The templates are in
//! the folder `jobs` of this crate.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use super::args::{BUNDLE, Engine, Jobs};
use super::error::BundleError;
use super::{CommandResult, Context, Error, Exit, shell_line, shell_quoted};
use crate::corpus;
use crate::environment::{Base, date, file};
use crate::expected::Expected;

/// The name of a file, and its text with places such as `@SHARDS@`.
type Template = (&'static str, &'static str);

const SCRIPTS: &[Template] = &[
    ("shard", include_str!("../../jobs/shard")),
    ("merge", include_str!("../../jobs/merge")),
    ("common.sh", include_str!("../../jobs/common.sh")),
    (".gitignore", "*\n"),
];
const SLURM: &[Template] = &[
    ("submit", include_str!("../../jobs/slurm/submit")),
    ("shards.sbatch", include_str!("../../jobs/slurm/shards.sbatch")),
    ("merge.sbatch", include_str!("../../jobs/slurm/merge.sbatch")),
];
const KUBERNETES: &[Template] = &[
    ("submit", include_str!("../../jobs/kubernetes/submit")),
    ("Dockerfile", include_str!("../../jobs/kubernetes/Dockerfile")),
    ("volume.yaml", include_str!("../../jobs/kubernetes/volume.yaml")),
    ("shards.yaml", include_str!("../../jobs/kubernetes/shards.yaml")),
    ("merge.yaml", include_str!("../../jobs/kubernetes/merge.yaml")),
];
const WORKFLOW: Template = (".github/workflows/campaign.yml", include_str!("../../jobs/github/campaign.yml"));

/// The step of the workflow that installs `cargo squall`.
const INSTALL: &str = include_str!("../../jobs/github/install.yml");

/// GitHub refuses a larger matrix.
const MATRIX_MAX: u64 = 256;
/// The highest index of a job array with the highest `MaxArraySize` of Slurm. `submit` checks that of the cluster.
const ARRAY_MAX: u64 = 4_000_000;

impl Context<'_> {
    pub(super) fn write_jobs(&self, jobs: &Jobs) -> CommandResult {
        self.ignored(&jobs.definition.ignored, &self.select_for_campaign(&jobs.definition)?)?;
        if jobs.coverage {
            super::coverage::measure(&self.select_for_campaign(&jobs.definition)?)?;
        }
        check(jobs, &self.program.start())?;
        let (directory, shown) = (self.program.path(&jobs.dir), shell_quoted(&jobs.dir));
        let (own, next): (&[Template], String) = match jobs.engine {
            Engine::Github => {
                if has_edits(&self.place.root.join(WORKFLOW.0)) {
                    return Err(BundleError::Edited(WORKFLOW.0.into()).into());
                }
                self.write_template(&self.place.root, WORKFLOW, jobs)?;
                print_line!("wrote {}: commit it, and it runs each night", WORKFLOW.0);
                return Ok(Exit::Clean);
            }
            Engine::Slurm => (SLURM, format!("{shown}/submit [NIGHT]")),
            Engine::Kubernetes => {
                let image = jobs.image.as_deref().unwrap_or_default();
                (
                    KUBERNETES,
                    format!("docker build --tag {image} {shown}\n  docker push {image}\n  {shown}/submit [NIGHT]"),
                )
            }
            Engine::Scripts => {
                (&[], format!("{shown}/shard NIGHT I    # for I from 1 to {}\n  {shown}/merge NIGHT", jobs.shards))
            }
        };
        // The bundle replaces its `sim-seeds`. With `--dir .` that would be the corpus.
        let is_empty = fs::read_dir(&directory).map_or(true, |mut entries| entries.next().is_none());
        let is_bundle = directory.join("common.sh").is_file() && directory.join("shard").is_file();
        if !is_empty && !is_bundle {
            return Err(Error::expected(format!("--dir {shown}"), "a new directory, or that of an earlier `campaign`"));
        }
        let real = |path: &Path| fs::canonicalize(path).ok();
        if real(&self.place.corpus).zip(real(&directory)).is_some_and(|(corpus, bundle)| corpus.starts_with(bundle)) {
            return Err(BundleError::HasCorpus(jobs.dir.clone()).into());
        }
        if let Some((name, _)) = own.iter().find(|(name, _)| has_edits(&directory.join(name))) {
            return Err(BundleError::Edited(jobs.dir.join(name)).into());
        }
        // A bundle has the variables and the mounts of its scenario, and often lies on a file system that many users share.
        file::create_private_folder(&directory).map_err(|error| Error::io(&directory, error))?;
        SCRIPTS.iter().chain(own).try_for_each(|template| self.write_template(&directory, *template, jobs))?;
        self.copy_inputs(&directory).map_err(|error| Error::about(format!("--dir {shown}"), error))?;
        print_line!("wrote {shown}; to run the campaign:\n  {next}");
        Ok(Exit::Clean)
    }

    fn write_template(&self, directory: &Path, (name, template): Template, jobs: &Jobs) -> Result<(), Error> {
        let numbers: Vec<String> = (1..=jobs.shards.get().min(MATRIX_MAX)).map(|number| number.to_string()).collect();
        let install = if self.program.host.is_some() { INSTALL } else { "" };
        let text = template
            .replace("@INSTALL@\n", install)
            .replace("@TODAY@", &date::text(date::today_s()?))
            .replace("@BUNDLE@", BUNDLE)
            .replace("@SHARDS@", &jobs.shards.to_string())
            .replace("@NUMBERS@", &numbers.join(", "))
            .replace("@IMAGE@", jobs.image.as_deref().unwrap_or_default())
            .replace("@COVERAGE@", if jobs.coverage { " --coverage" } else { "" })
            .replace("@PROGRAM@", &self.program.start())
            .replace("@ARGUMENTS@", &shell_line(&jobs.definition.words()));
        // The scripts belong to the program, and are replaced with it.
        let is_script = SCRIPTS.iter().any(|(script, _)| *script == name);
        let text = if is_script { text } else { with_checksum(&Vec::from_iter(text.lines())) };
        let path = directory.join(name);
        write(&path, &text).map_err(|error| Error::io(&path, error))
    }

    /// Replaces the program and the stored cases. The results of earlier nights stay.
    fn copy_inputs(&self, directory: &Path) -> io::Result<()> {
        let [programs, cases] = ["bin", "sim-seeds"].map(|name| directory.join(name));
        for folder in [&programs, &cases] {
            if folder.exists() {
                fs::remove_dir_all(folder)?;
            }
            fs::create_dir_all(folder)?;
        }
        // `cargo squall` adds its own programs.
        if self.program.host.is_none() {
            fs::copy(env::current_exe()?, programs.join("sim"))?;
        }
        for case in corpus::list_all(&self.place.corpus)? {
            let copy: PathBuf = cases.join(case.strip_prefix(&self.place.corpus).expect("it is in the corpus"));
            fs::create_dir_all(copy.parent().expect("it is in a folder"))?;
            fs::copy(case, copy)?;
        }
        Ok(())
    }
}

fn check(Jobs { engine, definition, shards, dir, image, .. }: &Jobs, program: &str) -> Result<(), Error> {
    let seeds = definition.seeds.map_or(0, |seeds| seeds.get());
    let shards_max = match engine {
        Engine::Github => seeds.min(MATRIX_MAX),
        Engine::Slurm => seeds.min(ARRAY_MAX),
        Engine::Kubernetes | Engine::Scripts => seeds,
    };
    let is_in_image = |character: char| character.is_ascii_alphanumeric() || "./:@_-[]".contains(character);
    // GitHub evaluates an expression before the shell sees the quotes around it.
    let command = format!("{program} {}", shell_line(&definition.words()));
    let breaks_workflow = command.contains("${{") || command.contains(char::is_control);
    let at_most = |max, number| Expected::new(format!("at most {max}")).received_value(number);
    if seeds > Base::NIGHT_SEEDS {
        Err(Error::about("--seeds", at_most(Base::NIGHT_SEEDS, seeds)))
    } else if shards.get() > shards_max {
        Err(Error::about("--shards", at_most(shards_max, shards.get())))
    } else if *engine == Engine::Github && dir != Path::new(BUNDLE) {
        Err(BundleError::WorkflowElsewhere(BUNDLE).into())
    } else if *engine == Engine::Github && breaks_workflow {
        let expected = Expected::new("a command without `${{` and line breaks for the workflow");
        Err(expected.received_value(format_args!("{command:?}")).into())
    } else if let Some(image) = image.as_ref().filter(|image| image.is_empty() || !image.chars().all(is_in_image)) {
        let expected = Expected::new("a name such as example.org/sim:1");
        Err(Error::about("--image", expected.received_value(format_args!("{image:?}"))))
    } else {
        Ok(())
    }
}

/// Appends the line by which [`has_edits`] recognises a job file. Git may change the line endings.
fn with_checksum(lines: &[&str]) -> String {
    let text = lines.join("\n");
    format!(
        "{text}\n# Checksum {:016x}: `campaign` replaces this file only while it has no edits.\n",
        sim::content_hash(&text)
    )
}

/// Whether a job file is not as `campaign` has written it. Users adapt these files to their machines, and git ignores a bundle.
fn has_edits(path: &Path) -> bool {
    let Ok(bytes) = fs::read(path) else { return false };
    let text = String::from_utf8_lossy(&bytes);
    let lines = Vec::from_iter(text.lines());
    lines.split_last().is_some_and(|(_, above)| !with_checksum(above).lines().eq(text.lines()))
}

/// Writes a file, and makes it executable if it is a script.
fn write(path: &Path, text: &str) -> io::Result<()> {
    fs::create_dir_all(path.parent().expect("a file is in a folder"))?;
    fs::write(path, text)?;
    #[cfg(unix)]
    if text.starts_with("#!") {
        fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(0o755))?;
    }
    Ok(())
}
