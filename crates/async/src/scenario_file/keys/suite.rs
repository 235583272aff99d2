//! The key `suite`.

use std::time::Duration;

use sim::NodeId;

use super::limits::LimitKeys;
use super::machine::{Machine, MachineKeys, Scope};
use super::table::{Kind, Located, Table, tables};
use super::tree::{Node, Value};
use super::values::{Exec, Word};
use crate::scenario_file::mistake::{Mistake, Position};
use crate::scenario_file::model::suite::Suite;

tables! {
    struct SuiteKeys {
        /// The command that runs the tests, and exits with 0 if they pass. `suite = [...]` is short for this key.
        command: Option<Exec>,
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

impl Kind for SuiteValue {
    type Value = (SuiteKeys, MachineKeys);

    fn read(node: &Node) -> Result<Self::Value, Mistake> {
        match node.value {
            Value::Map(_) => <(SuiteKeys, MachineKeys)>::read(node),
            Value::List(_) => SuiteValue::read(&Node {
                at: node.at.clone(),
                value: Value::Map([("command".into(), node.clone())].into()),
            }),
            _ => Err(node.instead_of("a command such as [\"pytest\", \"tests\"], or a table")),
        }
    }
}

/// The container of a Compose service, as `docker compose run` would start it.
pub(crate) struct Container {
    pub(crate) machine: Machine,
    pub(crate) entrypoint: Option<Vec<Word>>,
    pub(crate) command: Option<Vec<Word>>,
}

/// Returns the suite on the machine of this client. Without an image of its own it runs in the `container`, or else on the `usual` machine.
pub(super) fn resolve(
    at: &Position,
    (keys, own): &(SuiteKeys, MachineKeys),
    container: Option<Container>,
    usual: &Machine,
    client: NodeId,
    scope: &mut Scope<'_>,
) -> Result<Suite, Mistake> {
    at.require(keys.command.is_given || keys.service.is_given, "a `command`, or in a Compose file a `service`")?;
    keys.service.only_if(container.is_some(), "a `command`, because only a Compose file has services")?;
    own.image.only_if(!keys.service.is_given, "an `image` or a `service`, but not both")?;
    own.entrypoint.only_if(false, "no `entrypoint`, because `command` replaces it")?;
    let (plain, container) = (own.machine(&keys.limits)?, container.filter(|_| !own.image.is_given));
    let machine = match &container {
        None => Machine { image: plain.image.clone().or(usual.image.clone()), ..plain },
        Some(Container { machine, .. }) => {
            let mut machine = Machine { files: plain.files, is_service: !keys.command.is_given, ..machine.clone() };
            machine.env.extend(plain.env);
            machine.container.user = plain.container.user.or(machine.container.user);
            machine.container.memory_bytes = plain.container.memory_bytes.or(machine.container.memory_bytes);
            machine
        }
    };
    let command = match (&*keys.command, container) {
        (Some(words), _) => scope.exec_with_folders(&machine, words)?,
        (None, container) => {
            let Container { entrypoint, command, .. } = container.expect("the suite has a service");
            scope.main(&machine, entrypoint.as_deref(), command.as_deref(), at)?
        }
    };
    Ok(Suite { key: at.to_string(), machine: client, command, timeout: *keys.timeout, trial: Default::default() })
}
