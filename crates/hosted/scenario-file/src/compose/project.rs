//! A whole Compose file, and the rules between its services. Nothing here needs an image.

use std::collections::{BTreeMap, BTreeSet};

use super::definition::{DependsOnCondition, ServiceDefinition, refuse_other_files};
use super::mounts::{TopLevelDeclarations, absolute};
use super::network::{Networks, host_name};
use super::overrides::{self, ComposeFile};
use super::variables::{PROJECT, Variables};
use super::{merge, refusals, suite, yaml};
use crate::image::PullPolicy;
use crate::keys::order;
use crate::keys::table::Located;
use crate::keys::tree::{SyntaxNode, SyntaxValue};
use crate::mistake::{KeyPosition, Mistake};
use crate::model::COUNT_MAX;

pub(super) struct Project {
    /// That of the key `services`.
    pub(super) at: KeyPosition,
    pub(super) services: BTreeMap<String, ServiceDefinition>,
    /// The service that runs the suite. It is a client, and no group.
    pub(super) suite: Option<(String, ServiceDefinition)>,
    /// Each service comes after those on which it depends.
    pub(super) order: Vec<String>,
    pub(super) networks: Networks,
    /// Its `x-squall`.
    pub(super) settings: SyntaxNode,
}

impl Project {
    pub(super) fn read(file_name: &str, text: &str, variables: &mut Variables<'_>) -> Result<Project, Mistake> {
        let files = overrides::files(file_name, text, variables)?;
        let (name, is_named) = project_name(&files, variables)?;
        variables.defaults.entry(PROJECT.into()).or_insert(name);
        let tree = files.iter().try_fold(SyntaxNode::default(), |tree, file| {
            merge::merged(tree, yaml::parse(&file.text, &file.top, &mut |text| variables.substitute(text))?)
        })?;
        refusals::listed(tree, |tree| Project::of_tree(tree, is_named, variables))
    }

    fn of_tree(tree: SyntaxNode, is_named: bool, variables: &mut Variables<'_>) -> Result<Project, Mistake> {
        let mut top = tree.keys()?;
        refuse_other_files(&top.take("include"))?;
        let (declarations, networks) =
            (TopLevelDeclarations::take(&mut top)?, Networks::read(top.take("networks"), is_named, variables)?);
        let (listed, settings) = (top.take("services"), top.take("x-squall"));
        top.finish("name version")?;
        let mut settings = settings.keys()?.rest();
        let of_suite = suite::normalise(&mut settings, &listed, variables)?;
        let (at, mut services) = (listed.at.clone(), BTreeMap::new());
        for (name, node) in listed.entries()? {
            host_name(&name)
                .ok_or_else(|| node.at.expected("a name of at most 63 letters, digits, `-`, `_` and `.`"))?;
            // As with `docker compose run`, its profiles and its number of replicas do not count.
            let node = if of_suite.as_ref() == Some(&name) { without(node, ["profiles", "scale"]) } else { node };
            services.extend(
                ServiceDefinition::read(&name, node, &declarations, &networks, variables)?.map(|it| (name, it)),
            );
        }
        let mut suite = of_suite.and_then(|name| services.remove_entry(&name));
        let containers: usize = services.values().map(|service| usize::from(service.replicas)).sum();
        if !(1..=COUNT_MAX.into()).contains(&containers) {
            return Err(at.unexpected(containers, format!("1 to {COUNT_MAX} containers in the active profiles")));
        }
        let absent = BTreeMap::from_iter(services.extract_if(.., |_, service| service.replicas == 0));
        let names = BTreeSet::from_iter(services.keys().cloned());
        for service in services.values_mut().chain(suite.as_mut().map(|(_, service)| service)) {
            service.dependencies.retain(|name, dependency| {
                (dependency.is_required && !absent.contains_key(name)) || names.contains(name)
            });
            if let Some((name, dependency)) = service.dependencies.iter().find(|(name, _)| !names.contains(*name)) {
                return Err(dependency.at.unexpected(name, format!("one of the active services {names:?}")));
            }
        }
        let mut order = start_order(&services)?;
        order.extend(suite.as_ref().map(|(name, _)| name.clone()));
        Ok(Project { at, order, services, suite, networks, settings })
    }

    /// Returns the services in the order of their names, and then that of the suite.
    pub(super) fn all(&self) -> impl Iterator<Item = (&String, &ServiceDefinition)> {
        self.services.iter().chain(self.suite.as_ref().map(|(name, service)| (name, service)))
    }

    pub(super) fn definition(&self, name: &str) -> &ServiceDefinition {
        self.all().find_map(|(own, service)| (own == name).then_some(service)).expect("the project has this service")
    }

    /// Compose pulls a missing image if any of its services allows that.
    pub(super) fn pull_of(&self, image: &str) -> PullPolicy {
        let allows = |service: &ServiceDefinition| *service.image == image && service.pull == PullPolicy::IfMissing;
        if self.all().any(|(_, service)| allows(service)) { PullPolicy::IfMissing } else { PullPolicy::Never }
    }

    /// Whether any service waits for this state of another one.
    pub(super) fn awaits(&self, name: &str, condition: DependsOnCondition) -> bool {
        self.all().any(|(_, service)| service.awaits(name, condition))
    }

    /// Whether any service would not start after a failure of this one. With `required: false`, Compose only warns.
    pub(super) fn requires_completion(&self, name: &str) -> bool {
        let mut dependencies = self.all().filter_map(|(_, service)| service.dependencies.get(name));
        dependencies.any(|dependency| dependency.is_required && dependency.condition == DependsOnCondition::Completed)
    }
}

fn without(mut node: SyntaxNode, keys: [&str; 2]) -> SyntaxNode {
    if let SyntaxValue::Map(entries) = &mut node.value {
        entries.retain(|key, _| !keys.contains(&key.as_str()));
    }
    node
}

/// The other values of the file can refer to it. Also returns whether the user has chosen it.
fn project_name(files: &[ComposeFile], variables: &mut Variables<'_>) -> Result<(String, bool), Mistake> {
    let mut node = SyntaxNode::default();
    for file in files {
        let tree = yaml::parse(&file.text, &file.top, &mut |text| Ok(text.to_owned()))?;
        let own = merge::merged(SyntaxNode::default(), tree)?.keys()?.take("name");
        node = if own.is_null() { node } else { own };
    }
    let name = match node.optional_text()? {
        Some(name) => variables.substitute(&name).map_err(|problem| node.at.refuse(problem))?,
        None => absolute("/", &variables.inputs.origin).rsplit('/').next().unwrap_or_default().to_owned(),
    };
    let name =
        name.to_lowercase().replace(|letter: char| !letter.is_ascii_alphanumeric() && !"-_".contains(letter), "");
    Ok((name.trim_start_matches(['-', '_']).to_owned(), !node.is_null() || variables.get(PROJECT).is_some()))
}

fn start_order(services: &BTreeMap<String, ServiceDefinition>) -> Result<Vec<String>, Mistake> {
    let waits = services.iter().map(|(name, service)| {
        (name.as_str(), service.dependencies.iter().map(|(other, it)| Located::new(&it.at, other.as_str())).collect())
    });
    order::of(BTreeMap::from_iter(waits))
}
