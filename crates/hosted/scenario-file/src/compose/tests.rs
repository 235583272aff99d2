//! Compares the reader with `docker-compose config`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;
use std::{env, fs};

use serde_json::{Value, json};

use super::definition::{ServiceDefinition, condition};
use super::mounts::{MountSource, absolute};
use super::project::Project;
use super::variables::Variables;
use crate::inputs::InputFiles;
use crate::keys::image::signal_of;
use crate::mistake::{KeyPosition, Mistake, Problem};

fn read(path: &Path) -> Result<Project, Mistake> {
    let (mut inputs, name) = (InputFiles::in_folder(path.parent().unwrap().into()), path.file_name().unwrap());
    Project::read(name.to_str().unwrap(), &fs::read_to_string(path).unwrap(), &mut Variables::new(&mut inputs).unwrap())
}

fn compare(project: &Project, config: &str) {
    let config: Value = serde_json::from_str(&config.replace("$$", "$")).unwrap();
    let services = config["services"].as_object().unwrap().iter();
    let services = services.filter(|(_, it)| it["scale"] != 0 && it["deploy"]["replicas"] != 0);
    assert_eq!(Vec::from_iter(project.services.keys()), Vec::from_iter(services.map(|(name, _)| name)));
    for (name, service) in &project.services {
        let mut theirs = config["services"][name].clone();
        theirs
            .as_object_mut()
            .unwrap()
            .entry("image")
            .or_insert(format!("{}-{name}", config["name"].as_str().unwrap()).into());
        compare_service(service, &theirs);
        compare_mounts(service, &theirs, &config);
    }
}

fn compare_service(ours: &ServiceDefinition, theirs: &Value) {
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
    "read_only": ours.is_read_only.then_some(true),
    "working_dir": *ours.working_dir,
    "stop_signal": ours.stop_signal,
    });
    plain.as_object().unwrap().iter().for_each(|(key, value)| assert_eq!(*value, theirs[key], "{key}"));
    assert_eq!(ours.grace, theirs["stop_grace_period"].as_str().map(|it| humantime::parse_duration(it).unwrap()));
    assert_eq!(json!(ours.health.as_ref().map(|check| &check.test)), theirs["healthcheck"]["test"]);
    assert_eq!(
        u64::from(ours.replicas),
        theirs["scale"].as_u64().or(theirs["deploy"]["replicas"].as_u64()).unwrap_or(1)
    );
    let memory = theirs["mem_limit"].as_str().or(theirs["deploy"]["resources"]["limits"]["memory"].as_str());
    assert_eq!(*ours.memory_bytes, memory.map(|bytes| bytes.parse().unwrap()));
    let labels = entries("labels").chain(entries("annotations")).filter(|(_, value)| *value != "");
    assert_eq!(BTreeSet::from_iter(&ours.labels), labels.map(|(name, _)| name).collect());

    let conditions =
        entries("depends_on").map(|(name, it)| (name, condition(it["condition"].as_str().unwrap()).unwrap()));
    assert_eq!(
        Vec::from_iter(ours.dependencies.iter().map(|(name, it)| (name, it.condition))),
        Vec::from_iter(conditions)
    );

    assert!(ours.attachment.names.keys().eq(entries("networks").map(|(name, _)| name)));
    let address = entries("networks").find_map(|(_, network)| network.get("ipv4_address"));
    assert_eq!(json!(ours.attachment.address), json!(address));
    for (name, network) in entries("networks") {
        let names = [&theirs["container_name"], &theirs["hostname"]]
            .into_iter()
            .chain(network["aliases"].as_array().into_iter().flatten());
        assert_eq!(ours.attachment.names[name][1..], Vec::from_iter(names.filter_map(Value::as_str)));
    }

    let list = |key: &str| theirs[key].as_array().into_iter().flatten();
    let published = list("ports").map(|it| format!("{}/{}", it["target"], it["protocol"].as_str().unwrap()));
    let ports = published.chain(list("expose").map(|it| it.as_str().unwrap().to_owned()));
    assert_eq!(ours.ports, ports.flat_map(|text| super::ports::parse(&text)).collect());
}

fn compare_mounts(ours: &ServiceDefinition, theirs: &Value, config: &Value) {
    let list = |key: &str| theirs[key].as_array().into_iter().flatten();
    let mut expected = BTreeMap::new();
    for it in list("volumes") {
        let volume = &config["volumes"][it["source"].as_str().unwrap_or_default()];
        // We know a volume by its `name`, or else by its key.
        let sources = [&it["source"], &volume["name"]].map(Value::as_str);
        expected.insert(absolute("/", it["target"].as_str().unwrap()), (sources, it["read_only"] == true));
    }
    for target in list("tmpfs").map(|it| it.as_str().unwrap().split(':').next().unwrap()) {
        expected.insert(absolute("/", target), ([None; 2], false));
    }
    for (key, folder) in [("configs", "/"), ("secrets", "/run/secrets")] {
        for it in list(key) {
            let source = it["source"].as_str().unwrap();
            let (target, file) = (it["target"].as_str().unwrap_or(source), config[key][source]["file"].as_str());
            expected.insert(absolute(folder, target), ([file; 2], file.is_some()));
        }
    }
    // Each node has this one.
    expected.remove("/dev/shm");
    assert_eq!(Vec::from_iter(ours.mounts.iter().map(|it| &it.target)), Vec::from_iter(expected.keys()));
    for mount in ours.mounts.iter().filter(|it| !matches!(*it.source, MountSource::Text { .. })) {
        let (sources, is_read_only) = expected[&mount.target];
        // We resolve the links of a path, such as `/etc/localtime`.
        let real = |path: &str| InputFiles::in_folder("/".into()).without_links(absolute("/", path));
        let source = mount.source.shared_path();
        let is_same = sources.contains(&source) || sources[0].is_some_and(|path| source == Some(&real(path)));
        assert!(is_same && mount.is_read_only == is_read_only, "{}: {source:?}, {sources:?}", mount.target);
    }
}

/// Compares a file with the JSON of `config`, and then with what we read from that output.
fn compare_both(path: &Path, json: &str, output: &Path) -> Project {
    let (project, again) = (read(path).unwrap(), read(output).unwrap());
    compare(&project, json);
    compare(&again, json);
    for (one, other) in project.services.values().zip(again.services.values()) {
        assert_eq!((&one.confinement, one.restart, &*one.health), (&other.confinement, other.restart, &*other.health));
    }
    project
}

#[test]
fn corners_of_the_syntax_read_as_in_docker() {
    let folder = crate::repository().join("crates/hosted/scenario-file/tests/compose");
    compare(&read(&folder.join("compose.yaml")).unwrap(), &fs::read_to_string(folder.join("config.json")).unwrap());
}

#[test]
fn override_file_merges_as_in_docker() {
    let folder = crate::repository().join("crates/hosted/scenario-file/tests/compose/merged");
    let config = folder.join("config.json");
    compare_both(&folder.join("compose.yaml"), &fs::read_to_string(&config).unwrap(), &config);
}

/// Copies a file into a folder of its own, and invents the files and variables that it needs.
fn read_copy(original: &Path, copy: &Path) -> Result<Project, Mistake> {
    let mut variables = fs::read_to_string(original.with_extension("env")).unwrap_or_default();
    fs::create_dir_all(copy.parent().unwrap()).unwrap();
    fs::copy(original, copy).unwrap();
    loop {
        fs::write(copy.with_file_name(".env"), &variables).unwrap();
        match read(copy) {
            Err(Mistake { problem: Problem::NoFile(name), .. }) if !name.starts_with('/') => {
                let path = copy.with_file_name(name);
                fs::create_dir_all(path.parent().unwrap()).and_then(|()| fs::write(path, "")).unwrap();
            }
            Err(Mistake { problem: Problem::Expected(text), .. }) if text.starts_with("a value for the variable ") => {
                variables += &format!("\n{}=x", text.split([' ', ':']).nth(5).unwrap());
            }
            result => return result,
        }
    }
}

#[test]
#[ignore = "it needs docker-compose, and the files of other projects in SQUALL_COMPOSE_FILES"]
#[expect(clippy::disallowed_methods, reason = "the variable names the files")]
fn public_files_read_as_in_docker() {
    let top = Path::new(&env::var("SQUALL_COMPOSE_FILES").unwrap()).to_owned();
    let scratch = fs::canonicalize(env::temp_dir()).unwrap().join(format!("squall-public-{}", std::process::id()));
    let counts = [top.clone(), top.join("sample")].map(|folder| {
        let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
        let paths = BTreeSet::from_iter(paths.filter(|path| path.extension().is_some_and(|end| end == "yaml")));
        let is_accepted = |path: &&std::path::PathBuf| {
            drop(fs::remove_dir_all(&scratch));
            // Some files refer to the folders above their own.
            let (copy, output) = (scratch.join("a/b/app/compose.yaml"), scratch.join("a/b/app/output.yaml"));
            println!("{}", path.display());
            if let Err(mistake) = read_copy(path, &copy) {
                println!("  refused: {mistake}");
                return false;
            }
            let [json, yaml] = ["json", "yaml"].map(|format| {
                let mut command = Command::new("docker-compose");
                let ended = command.arg("--file").arg(&copy).args(["config", "--format", format]).output().unwrap();
                assert!(ended.status.success(), "{}", String::from_utf8_lossy(&ended.stderr));
                String::from_utf8(ended.stdout).unwrap()
            });
            fs::write(&output, yaml).unwrap();
            super::layout(&compare_both(&copy, &json, &output), 0).unwrap();
            true
        };
        (paths.iter().filter(is_accepted).count(), paths.len())
    });
    fs::remove_dir_all(scratch).unwrap();
    assert_eq!(counts, [(7, 7), (79, 90)]);
}

#[test]
fn each_form_of_a_signal_has_its_number() {
    let names = ["SIGINT", "alrm", "SIGSYS", "IOT", "6", "SIGRTMIN", "RTMIN+3", "SIGRTMAX-1", "0", "RTMAX+1", "RTMIN3"];
    assert_eq!(names.map(|name| signal_of(name).unwrap_or(0)), [2, 14, 31, 6, 6, 34, 37, 63, 0, 0, 0]);
}

#[test]
fn each_form_of_a_port_names_that_of_the_container() {
    let text =
        "[80, '8080:81', '[::1]:9000-9001:82-83/udp', { target: 84, protocol: udp }, { target: 85 }, '', 86/sctp]";
    let entries = super::yaml::parse(text, &KeyPosition::default(), &mut |text| Ok(text.into())).unwrap().one_or_more();
    let ports = Vec::from_iter(super::ports::read(&entries).into_iter().map(|port| (port.number, port.is_tcp)));
    assert_eq!(ports, [(80, true), (81, true), (82, false), (83, false), (84, false), (85, true)]);
}

#[test]
fn each_form_of_a_port_names_its_address_on_the_host() {
    let text =
        "[80, '1:81', '[::1]:2-3:82-83', '127.0.0.2:4-5:84', '127.0.0.1::85', { target: 86, published: 6 }, 7:87/udp]";
    let entries = super::yaml::parse(text, &KeyPosition::default(), &mut |text| Ok(text.into())).unwrap().one_or_more();
    let published = super::ports::PublishedPorts::read(&entries);
    let addresses =
        published.ports().flat_map(|port| published.addresses(port)).map(|(host, port)| format!("{host}:{port}"));
    let expected = "localhost:80 localhost:1 localhost:2 localhost:3 127.0.0.2:4 127.0.0.2:5 localhost:85 localhost:6";
    assert_eq!(Vec::from_iter(addresses).join(" "), expected);
}

#[test]
fn file_that_is_cut_anywhere_is_read_or_refused_with_a_line() {
    let text = include_str!("../../tests/compose/compose.yaml");
    for end in (0..text.len()).step_by(5) {
        let mistake = super::yaml::parse(&text[..end], &KeyPosition::default(), &mut |text| Ok(text.into())).err();
        assert!(
            mistake.is_none_or(|mistake| (1..=text[..end].lines().count() + 1).contains(&mistake.at.line)),
            "{end}"
        );
    }
}
