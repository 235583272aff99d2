//! Gives each stock database of a project what `squall init` would write for it. Otherwise the first failure of most projects would be a
//! known weakness of their database.

use std::sync::Arc;

use programs::stock::{DiskAssumption, POSTGRES, REDIS, StockDatabase};
use programs::supervision::known::KnownFailureRule;

use super::definition::ServiceDefinition;
use crate::image::Image;
use crate::keys::faults::FaultKeys;
use crate::model::ScenarioDescription;

/// With a restart policy, a refusal to start is a crash loop.
const PROPERTIES: [&str; 2] = ["stopped", "recovery"];

/// Returns the database that a service runs, if any.
pub(super) fn of(service: &ServiceDefinition, image: &Image) -> Option<&'static StockDatabase> {
    let own = service.command.as_deref().filter(|words| words.first().is_some_and(|first| !first.starts_with('-')));
    // The entrypoint of an official image puts its server before options.
    let runs_image = own.is_none() && service.entrypoint.is_none();
    let command = own.or(image.defaults.cmd.as_deref().filter(|_| runs_image)).unwrap_or_default();
    let entrypoint = service.entrypoint.as_deref().or(image.defaults.entrypoint.as_deref()).unwrap_or_default();
    let whole = [entrypoint, command].concat();
    let programs = [program(&whole), program(command)];
    let name = service.image.rsplit('/').next()?.split([':', '@']).next()?.rsplit(['-', '_']).next()?;
    // A project may build an image such as `shop-redis` for any purpose.
    let is_named =
        |stock: &StockDatabase| runs_image && service.build_context.is_none() && stock.images.contains(&name);
    [&POSTGRES, &REDIS]
        .into_iter()
        .find(|it| is_named(it) || programs.iter().flatten().any(|own| it.programs.contains(own)))
}

/// Returns the name of the program that some words start, also through `sh -c`.
fn program(words: &[String]) -> Option<&str> {
    let first = match words {
        [shell, option, script, ..] if shell.ends_with("sh") && option == "-c" => {
            script.split_whitespace().find(|word| *word != "exec")?
        }
        _ => words.first()?,
    };
    first.rsplit('/').next()
}

/// Adds the assumptions and the known failure of the database in a group, as far as the file has no setting of its own.
pub(super) fn apply(
    stock: &'static StockDatabase,
    group: usize,
    faults: &FaultKeys,
    description: &mut ScenarioDescription,
) {
    description.nodes[group].stock = Some(stock);
    let mut applied = Vec::new();
    let (is_set, effect) = match stock.disk {
        DiskAssumption::Ext4 => (faults.crash_model.is_given, "its disk has the crash model of ext4"),
        DiskAssumption::AtomicSectors => (faults.names(sim::FaultKind::TornWrite), "its disk has no torn writes"),
    };
    if !is_set {
        description.nodes[group].service.iter_mut().for_each(|service| service.disk = Some(stock.disk));
        applied.push(effect.to_owned());
    }
    let service = description.nodes[group].name.clone();
    let is_known = |name: &str| description.known.iter().any(|known| known.name == name);
    if let Some(refusal) = stock.refusal.as_ref().filter(|refusal| !is_known(refusal.name)) {
        let (name, nodes) = (format!("{service}_{}", refusal.name), Vec::from_iter(description.layout.members(group)));
        let known =
            |property| KnownFailureRule { name: name.clone(), nodes: Some(nodes.clone()), ..refusal.of(property) };
        description.known = Arc::from_iter(description.known.iter().cloned().chain(PROPERTIES.map(known)));
        applied.push(format!("its known failure `{}` is accepted", refusal.name));
    }
    if !applied.is_empty() {
        description.notes.push(format!("{service} is a stock {}, so {}", stock.name, applied.join(", and ")));
    }
}
