//! The key `suite`.

use std::sync::Arc;
use std::time::Duration;

use applications::runners::go;
use applications::suite::Suite;
use campaign::{Origin, note_variable};
use sim::NodeId;

use super::limits::LimitKeys;
use super::machine::{MachineKeys, MachineSettings, PlaceholderScope};
use super::splitting;
use super::table::{KeyTable, Located, ValueParser, tables};
use super::tree::{SyntaxNode, SyntaxValue};
use super::values::{CommandLine, CommandWord};
use crate::inputs::InputFiles;
use crate::inputs::is_recording;
use crate::mistake::{KeyPosition, Mistake};
use crate::model::command::{Command, FOLDER};
use crate::model::template::Template;

/// This variable replaces the key `suite`. The option `--suite` of `squall` sets it.
pub const VARIABLE: &str = "SIM_SUITE";

tables! {
    struct SuiteKeys {
        /// The command that runs the tests, and exits with 0 if they pass; or the name of a HAR file. `suite = [...]` is short for this key.
        command: Option<CommandLine>,
        /// The Compose service that runs the tests. Beside a `command`, the service only lends its image, variables and mounts. `suite: NAME`
        /// is short for this key.
        service: Option<String>,
        /// The longest time of the suite without faults.
        timeout: Duration = "10m",
        /// The [limits](scenario-files.md#limits) of the suite's machine.
        limits: LimitKeys,
    }
}

/// A command, or a table.
pub(crate) struct SuiteValue;

impl ValueParser for SuiteValue {
    type Value = (SuiteKeys, MachineKeys);

    fn read(node: &SyntaxNode) -> Result<Self::Value, Mistake> {
        match node.value {
            SyntaxValue::Map(_) => <(SuiteKeys, MachineKeys)>::read(node),
            SyntaxValue::List(_) => SuiteValue::read(&SyntaxNode {
                at: node.at.clone(),
                value: SyntaxValue::Map([("command".into(), node.clone())].into()),
            }),
            _ => Err(node.instead_of("a command such as [\"pytest\", \"tests\"], or a table")),
        }
    }
}

/// Puts the text of `--suite` in place of the key `suite` and of the clients. Returns its node, if the option is given.
pub(crate) fn apply_option<'a>(settings: &'a mut SyntaxNode, inputs: &mut InputFiles) -> Option<&'a mut SyntaxNode> {
    let SyntaxValue::Map(entries) = &mut settings.value else { return None };
    let value = SyntaxValue::Quoted(inputs.suite.clone()?);
    entries.insert("suite".into(), SyntaxNode { at: KeyPosition::of_option("--suite"), value });
    if entries.remove("clients").is_some() {
        inputs.warn("--suite replaces the clients of the file".into());
    }
    entries.get_mut("suite")
}

/// Splits the text of a suite into the words of its command.
pub(crate) fn split(suite: &SyntaxNode, text: &str) -> Result<SyntaxValue, Mistake> {
    let words = splitting::split(text).ok_or_else(|| suite.instead_of("quotes and parentheses in pairs"))?;
    Ok(SyntaxValue::List(
        words.into_iter().map(|word| SyntaxNode { at: suite.at.clone(), value: SyntaxValue::Quoted(word) }).collect(),
    ))
}

/// The container of a Compose service, as `docker compose run` would start it.
pub(crate) struct SuiteContainer {
    pub(crate) service: String,
    /// Whether the service is a stock database, whose image has no test runner.
    pub(crate) is_stock: bool,
    pub(crate) machine: MachineSettings,
    pub(crate) entrypoint: Option<Vec<CommandWord>>,
    pub(crate) command: Option<Vec<CommandWord>>,
}

/// Returns the suite on the machine of this client, and what it finds there. Without an image of its own it runs in the `container`, or
/// else on the `usual` machine.
pub(super) fn resolve(
    at: &KeyPosition,
    (keys, own): &(SuiteKeys, MachineKeys),
    container: Option<SuiteContainer>,
    usual: &MachineSettings,
    client: NodeId,
    scope: &mut PlaceholderScope<'_>,
) -> Result<((Suite, Command), MachineSettings), Mistake> {
    at.require(keys.command.is_given || keys.service.is_given, "a `command`, or in a Compose file a `service`")?;
    keys.service.only_if(container.is_some(), "a `command`, because only a Compose file has services")?;
    own.image.only_if(!keys.service.is_given, "an `image` or a `service`, but not both")?;
    own.entrypoint.only_if(false, "no `entrypoint`, because `command` replaces it")?;
    let (plain, container) = (own.machine(&keys.limits)?, container.filter(|_| !own.image.is_given));
    let mut in_project = plain.clone();
    in_project.container.is_in_project = true;
    let machine = match &container {
        None => MachineSettings { image: plain.image.clone().or(usual.image.clone()), ..plain },
        Some(SuiteContainer { machine, .. }) => {
            let mut machine =
                MachineSettings { files: plain.files, is_service: !keys.command.is_given, ..machine.clone() };
            machine.env.extend(plain.env);
            machine.container.user = plain.container.user.or(machine.container.user);
            machine.container.memory_bytes = plain.container.memory_bytes.or(machine.container.memory_bytes);
            machine
        }
    };
    let chosen = container.as_ref().filter(|_| !keys.service.is_given);
    // The image of a database keeps a program that it has, such as `redis-cli`, or the `sh` that calls it.
    let leaves_image = |words: &[CommandWord], scope: &mut PlaceholderScope<'_>| {
        chosen.is_some_and(|it| it.is_stock)
            && !scope.has_program(&machine, words)
            && scope.has_program(&in_project, words)
    };
    let (mut command, machine) = match &*keys.command {
        Some(words) if let Some(command) = recording(words, scope.inputs)? => {
            (command, if machine.image.is_none() { in_project } else { machine })
        }
        Some(words) if machine.image.is_none() || leaves_image(words, scope) => {
            if chosen.is_some() {
                let reason = "all services are databases, so the suite runs with the programs of this machine";
                scope.inputs.warn(format!("{reason}, and gets no service's variables"));
            }
            (scope.exec(&in_project, words)?, in_project)
        }
        Some(words) => {
            if let Some(SuiteContainer { service, .. }) = chosen {
                let choice = format!("the suite gets the image, variables and mounts of the service {service}");
                scope.inputs.warn(format!("{choice}; the key `suite.service` chooses another one"));
            }
            (scope.exec_with_folders(&machine, words)?, machine)
        }
        None => {
            let SuiteContainer { entrypoint, command, .. } = container.expect("the suite has a service");
            (scope.main(&machine, entrypoint.as_deref(), command.as_deref(), at)?, machine)
        }
    };
    for (name, value) in variables_for_go(&command) {
        command.env.insert(name.to_owned(), Template::literal(&value));
    }
    Ok(((Suite::new(at.to_string(), client, *keys.timeout), command), machine))
}

/// Returns the replay, if a command is the name of a HAR file.
fn recording(words: &[CommandWord], inputs: &mut InputFiles) -> Result<Option<Command>, Mistake> {
    let [word] = words else { return Ok(None) };
    let Some(name) = word.plain().filter(|name| is_recording(name)) else { return Ok(None) };
    let recording = inputs.recording(name).map_err(|problem| word.at.refuse(problem.in_file(name)))?;
    recording.fields().for_each(|(name, value)| note_variable(name, value, Origin::Scenario));
    recording.values().iter().for_each(|(name, value)| campaign::note_recorded(name, value));
    Ok(Some(Command { recording: Some(Arc::new(recording)), working_folder: FOLDER.into(), ..Command::default() }))
}

/// A value with a placeholder stays as it is.
fn variables_for_go(command: &Command) -> Vec<(&'static str, String)> {
    let variable = |name: &str| command.env.get(name)?.plain().map(str::to_owned);
    let all = go::variables(go::UNCACHED, variable, |path| command.image.as_ref()?.text(path));
    all.into_iter().filter(|(name, _)| command.env.get(*name).is_none_or(|own| own.plain().is_some())).collect()
}

/// Returns the `setup` beside a suite. A migration needs what the tests need, but a program such as `psql` may be only on the `usual` machine.
pub(super) fn setup(
    words: &[CommandWord],
    of_suite: &MachineSettings,
    usual: &MachineSettings,
    scope: &mut PlaceholderScope<'_>,
) -> Result<Command, Mistake> {
    match scope.has_program(of_suite, words) {
        true => scope.exec(of_suite, words),
        false => scope.exec(&MachineSettings { env: of_suite.env.clone(), ..usual.clone() }, words),
    }
}
