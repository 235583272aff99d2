//! Compares the reader with `docker-compose config`.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use std::{env, fs};

use serde_json::{Value, json};

use super::definition::{Definition, condition};
use super::project::Project;
use super::variables::Variables;
use crate::scenario_file::inputs::Inputs;

fn compare(path: &Path, config: &str) -> Project {
    let mut inputs = Inputs::in_folder(path.parent().unwrap().into());
    let project = Project::read(&fs::read_to_string(path).unwrap(), &mut Variables::new(&mut inputs).unwrap()).unwrap();
    let config: Value = serde_json::from_str(&config.replace("$$", "$")).unwrap();
    assert!(project.services.keys().eq(config["services"].as_object().unwrap().keys()));
    for (name, service) in &project.services {
        let mut theirs = config["services"][name].clone();
        theirs
            .as_object_mut()
            .unwrap()
            .entry("image")
            .or_insert(format!("{}-{name}", config["name"].as_str().unwrap()).into());
        compare_service(service, &theirs);
    }
    project
}

fn compare_service(ours: &Definition, theirs: &Value) {
    let entries = |key: &str| theirs[key].as_object().into_iter().flatten();
    let plain = json!({
    "image": *ours.image,
    "command": *ours.command,
    "entrypoint": *ours.entrypoint,
    "environment": Some(&ours.environment).filter(|all| !all.is_empty()),
    "user": *ours.user,
    "group_add": Some(&*ours.groups).filter(|all| !all.is_empty()),
    "hostname": ours.attachment.hostname,
    "init": ours.has_init.then_some(true),
    });
    plain.as_object().unwrap().iter().for_each(|(key, value)| assert_eq!(*value, theirs[key], "{key}"));
    assert_eq!(json!(ours.health.as_ref().map(|check| &check.test)), theirs["healthcheck"]["test"]);
    assert_eq!(u64::from(ours.replicas), theirs["deploy"]["replicas"].as_u64().unwrap_or(1));
    let memory = theirs["mem_limit"].as_str().or(theirs["deploy"]["resources"]["limits"]["memory"].as_str());
    assert_eq!(*ours.memory_bytes, memory.map(|bytes| bytes.parse().unwrap()));
    assert!(ours.labels.iter().eq(entries("labels").chain(entries("annotations")).map(|(name, _)| name)));

    let conditions =
        entries("depends_on").map(|(name, it)| (name, condition(it["condition"].as_str().unwrap()).unwrap()));
    assert_eq!(
        Vec::from_iter(ours.dependencies.iter().map(|(name, it)| (name, it.condition))),
        Vec::from_iter(conditions)
    );

    assert!(ours.attachment.names.keys().eq(entries("networks").map(|(name, _)| name)));
    for (name, network) in entries("networks") {
        assert_eq!(json!(ours.attachment.address), network["ipv4_address"]);
        let names = [&theirs["container_name"], &theirs["hostname"]]
            .into_iter()
            .chain(network["aliases"].as_array().into_iter().flatten());
        assert_eq!(ours.attachment.names[name][1..], Vec::from_iter(names.filter_map(Value::as_str)));
    }

    let list = |key: &str| theirs[key].as_array().into_iter().flatten();
    let published = list("ports").map(|it| format!("{}/{}", it["target"], it["protocol"].as_str().unwrap()));
    let ports = published.chain(list("expose").map(|it| it.as_str().unwrap().to_owned()));
    assert_eq!(ours.ports, ports.flat_map(|text| super::ports::parse(&text)).collect());

    let volumes = list("volumes").map(|it| (it["target"].as_str(), (it["source"].as_str(), it["read_only"] == true)));
    let mounts = ours.mounts.iter().map(|it| (Some(&*it.target), (it.source.shared_path(), it.is_read_only)));
    assert_eq!(
        BTreeMap::from_iter(mounts),
        BTreeMap::from_iter(volumes.chain(list("tmpfs").map(|it| (it.as_str(), (None, false)))))
    );
}

#[test]
fn corners_of_the_syntax_read_as_in_docker() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/compose");
    compare(&folder.join("compose.yaml"), &fs::read_to_string(folder.join("config.json")).unwrap());
}

#[test]
#[ignore = "it needs docker-compose, and the files of other projects in SQUALL_COMPOSE_FILES"]
#[expect(clippy::disallowed_methods, reason = "the variable names the files")]
fn public_files_read_as_in_docker() {
    let paths = fs::read_dir(env::var("SQUALL_COMPOSE_FILES").unwrap()).unwrap().map(|entry| entry.unwrap().path());
    let mut accepted = Vec::new();
    for path in paths.filter(|path| path.extension().is_some_and(|end| end == "yaml")) {
        let config = Command::new("docker-compose")
            .arg("--file")
            .arg(&path)
            .args(["config", "--format", "json"])
            .output()
            .unwrap();
        let project = compare(&path, &String::from_utf8(config.stdout).unwrap());
        super::layout(&project, 0).unwrap();
        accepted.extend(path.file_stem().map(ToOwned::to_owned));
    }
    assert_eq!(accepted.len(), 7, "{accepted:?}");
}

#[test]
fn each_form_of_a_port_names_that_of_the_container() {
    let text =
        "[80, '8080:81', '[::1]:9000-9001:82-83/udp', { target: 84, protocol: udp }, { target: 85 }, '', 86/sctp]";
    let entries = super::yaml::parse(text, &mut |text| Ok(text.into())).unwrap().one_or_more();
    let ports = Vec::from_iter(super::ports::read(&entries).into_iter().map(|port| (port.number, port.is_tcp)));
    assert_eq!(ports, [(80, true), (81, true), (82, false), (83, false), (84, false), (85, true)]);
}

#[test]
fn file_that_is_cut_anywhere_is_read_or_refused_with_a_line() {
    let text = include_str!("../../../tests/compose/compose.yaml");
    for end in (0..text.len()).step_by(5) {
        let mistake = super::yaml::parse(&text[..end], &mut |text| Ok(text.into())).err();
        assert!(
            mistake.is_none_or(|mistake| (1..=text[..end].lines().count() + 1).contains(&mistake.at.line)),
            "{end}"
        );
    }
}
