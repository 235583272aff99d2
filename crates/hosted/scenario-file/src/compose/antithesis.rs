//! What a container finds at Antithesis, and the test templates that it brings.

use std::collections::BTreeMap;
use std::io;

use os::image::{Content, Entry};
use programs::checks::assertions::{DEVICE, VARIABLE};
use programs::launch::layout::ClusterLayout;
use sim::{Prefix, TestCommand};

use super::definition::ServiceDefinition;
use crate::image::{Image, MountLayer};
use crate::keys::tree::SyntaxNode;
use crate::mistake::{Mistake, Problem};
use crate::model::TEMPLATES;

pub(super) const OUTPUT: &str = "/.squall/output";
const STOP_FAULTS: &str = "/.squall/stop_faults";
const EXCLUSIONS: [&str; 2] = ["com.antithesis.exclude_from_faults", "com.antithesis.exclude.faults"];

pub(super) fn add_files(layer: &mut MountLayer<'_>) -> io::Result<()> {
    let script = layer
        .text(&format!("#!/bin/sh\nprintf '{{\"squall_stop_faults\":\"%s\"}}\\n' \"${{1:?}}\" > {DEVICE}\n"), 0o755);
    let folder = layer.folder(0o1777, [0; 2]);
    layer.mount(STOP_FAULTS, script)?;
    layer.mount(OUTPUT, folder)?;
    layer.mount(
        &format!("{OUTPUT}/sdk.jsonl"),
        Entry { content: Content::Link(DEVICE.into()), permissions: 0o777, ..Entry::ROOT },
    )
}

/// A path that is meant for a run on a laptop would hide all assertions, so only `/dev/null` stays.
pub(super) fn add_variables(image: &Image, env: &mut BTreeMap<String, String>) {
    let stop_faults = image.find("/bin/sh").map(|_| ("ANTITHESIS_STOP_FAULTS", STOP_FAULTS));
    for (name, value) in [(VARIABLE, DEVICE), ("ANTITHESIS_OUTPUT_DIR", OUTPUT)].into_iter().chain(stop_faults) {
        if env.get(name).is_none_or(|own| own != "/dev/null") {
            env.insert(name.to_owned(), value.to_owned());
        }
    }
}

/// Whether a service has one of the marks that keep the faults of Antithesis away.
pub(super) fn is_excluded(service: &ServiceDefinition) -> bool {
    service.labels.iter().any(|label| EXCLUSIONS.contains(&label.as_str()))
        || service.attachment.address.is_some_and(|address| matches!(address.octets(), [10, 20, 20, 130..=255]))
}

/// Finds the commands in the images of these groups, by their names `TEMPLATE/FILE`. `wanted` can list templates.
pub(super) fn commands<'a>(
    groups: impl Iterator<Item = (usize, &'a ServiceDefinition, &'a Image)>,
    wanted: &SyntaxNode,
    layout: &ClusterLayout,
) -> Result<BTreeMap<String, TestCommand>, Mistake> {
    let (names, mut commands, mut owners) = (wanted.clone().texts()?, BTreeMap::new(), BTreeMap::new());
    let is_wanted = |name: &String| !name.starts_with("helper_") && (wanted.is_null() || names.contains(name));
    for (group, service, image) in groups {
        for template in image.list(TEMPLATES).into_iter().filter(is_wanted) {
            for file in image.list(&format!("{TEMPLATES}/{template}")) {
                let (Some(prefix), name) = (Prefix::of(&file), format!("{template}/{file}")) else { continue };
                let path = format!("{TEMPLATES}/{name}");
                match image.find(&path) {
                    Some(Entry { content: Content::Folder(_), .. }) => continue,
                    // A check that never runs would leave a campaign green.
                    Some(entry) if entry.permissions & 0o111 != 0 && !name.contains(char::is_control) => {}
                    _ => return Err(service.image.at.refuse(Problem::NotExecutable(path))),
                }
                commands
                    .entry(name)
                    .or_insert_with(|| TestCommand::new(template.clone(), prefix))
                    .nodes
                    .extend(layout.members(group));
                owners.insert(template.clone(), service);
            }
        }
    }
    if let Some(name) = names.iter().find(|name| !owners.contains_key(*name)) {
        return Err(wanted.at.refuse(Problem::NoTestCommands(format!("{TEMPLATES}/{name}"))));
    }
    let works = |it: &&TestCommand| it.prefix.is_driver() || it.prefix == Prefix::Anytime;
    match owners.iter().find(|(name, _)| commands.values().filter(works).all(|it| it.template != **name)) {
        Some((name, service)) => Err(service.image.at.refuse(Problem::NoDriver(name.clone()))),
        None => Ok(commands),
    }
}
