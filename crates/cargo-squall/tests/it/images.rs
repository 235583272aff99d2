//! Nodes and clients from container images.

use std::fs;

use serde_json::{Value, json};
use tar::EntryType::{Directory, Link, Regular, Symlink};

use crate::archives::{BASE, SQUALL, archive, configuration, hex, image, saved};
use crate::folder::{Ended, Folder};

const CALM: &str = "duration = '1s'\nfaults = { only = [], styles.storm = 1 }";

fn shell(script: &str) -> Value {
    json!({"Cmd": ["sh", "-c", format!("{script}; exec sleep 9999")]})
}

fn with_image(image: Vec<u8>) -> Folder {
    let folder = Folder::with("");
    folder.write("db.tar", image);
    folder
}

fn run(folder: &Folder, keys: &str) -> Ended {
    folder.write("s.toml", format!("{CALM}\n[nodes.db]\n{keys}"));
    folder.run(&format!("{SQUALL} run s.toml"))
}

#[test]
fn layers_replace_and_hide_files_and_nothing_of_the_host_shows() {
    let lower = archive(
        0,
        ["d/gone", "d/kept", "d/opaque/old", "d/opaque/sub/old", "d/kind/old"].map(|path| (path, Regular, "1")),
    );
    let upper = archive(
        4321,
        [
            ("d/", Directory, ""),
            ("d/.wh.gone", Regular, ""),
            ("d/opaque/sub/new", Regular, ""),
            ("d/opaque/.wh..wh..opq", Regular, ""),
            ("d/kind", Regular, "22"),
            ("d/kind/.wh.old", Regular, ""),
            ("d/hard", Link, "d/kind"),
            ("d/soft", Symlink, "/d/kept"),
        ],
    );
    let script =
        "cd /d; echo * .wh* opaque/* opaque/sub/*; stat -Lc '%n %U %a %s' hard soft; echo /usr/bin/* /.sc* /tm*";
    let ended = run(&with_image(image(shell(script), &[&lower, &upper])), "image = 'db.tar'");
    for line in [
        "hard kept kind opaque soft .wh* opaque/sub opaque/sub/new",
        "hard app 700 2",
        "soft root 755 1",
        "/usr/bin/stat /.sc* /tm*",
    ] {
        ended.shows(0, &format!("| {line}\n"));
    }
}

#[test]
fn no_path_or_link_of_a_layer_leaves_the_image() {
    let folder = Folder::with("");
    let outside = folder.0.display().to_string();
    folder.write("private", "");
    let links = [("up", Symlink, "../../../.."), ("out", Symlink, &outside[..outside.len().min(100)])];
    let layer = archive(
        0,
        links
            .into_iter()
            .chain(["../../../../x1", "up/x2", "out/x3", "up/.wh.private"].map(|path| (path, Regular, ""))),
    );
    folder.write("db.tar", image(shell("echo /x* /out/*"), &[&layer]));
    run(&folder, "image = 'db.tar'").shows(0, "| /x1 /x2 /out/x3\n");
    assert_eq!(folder.run("find . -name 'x?' -o -type l -o -name private").text, "./private\n");
    folder.write("db.tar", image(shell(""), &[&archive(0, [("x", Link, "../../../../private")])]));
    run(&folder, "image = 'db.tar'").shows(64, "layer 2: \"x\": its hard link leads to no file of the image");
}

#[test]
fn entrypoint_user_variables_and_working_folder_apply_as_in_docker() {
    let start = "#!/bin/sh\necho $* as $(stat -Lc %u:%g /proc/self) in $PWD with $HOME $A $B; test -w /bin || echo confined; exec sleep 99";
    let config = json!({"Entrypoint": ["./start"], "Cmd": ["{usual}"], "User": "app", "Env": ["A=1", "B=2"], "WorkingDir": "/srv"});
    let folder = with_image(image(config, &[&archive(4321, [("srv", Directory, ""), ("srv/start", Regular, start)])]));
    run(&folder, "image = 'db.tar'\nenv.B = 3\ninit = ['sh', '-c', ': > made']\nready.command = ['stat', 'made']")
        .shows(0, "| {usual} as 4321:4321 in /srv with /srv 1 3")
        .shows(0, "confined");
    folder.run(&format!("{SQUALL} exec s.toml --seed 1 --at 1s --node db1 -- sh -c 'echo *'")).shows(0, "made start");
    run(&folder, "image = 'db.tar'\nuser = 'root'\ncommand = ['--id={number}']")
        .shows(0, "| --id=1 as 0:0 in /srv with /root");
    run(&folder, "image = 'db.tar'\nentrypoint = ['./start', 'only']").shows(0, "| only as");
    folder.write("client.sh", "echo client in $PWD");
    run(&folder, "image = 'db.tar'\n[clients]\nimage = 'db.tar'\nentrypoint = []\nscript = ['sh', 'client.sh']")
        .shows(0, "client in /srv");
}

#[test]
fn initial_folders_follow_links_and_inherit_owners_and_accounts_can_change() {
    let layer = archive(4321, [("run/db", Directory, ""), ("run/db/old", Regular, ""), ("var/run", Symlink, "../run")]);
    let mut config = shell("echo new:x:7:7::/: >> /etc/passwd && echo $PWD $(stat -c '%U %a' db) db/*");
    (config["WorkingDir"], config["Entrypoint"]) = ("/var/run".into(), json!([""]));
    let keys =
        "image = 'db.tar'\nfolders = ['/var/run/db']\nfiles.'db/new' = ''\n[check]\ncommand = ['stat', '/run/db/old']";
    run(&with_image(image(config, &[&layer])), keys).shows(0, "| /run app 700 db/new\n").shows(0, "passed");
}

#[test]
fn layout_has_compressed_layers_and_several_platforms() {
    let (folder, [one, two]) = (Folder::with(""), ["one", "two"].map(|name| archive(0, [(name, Regular, "")])));
    folder.write("one", &one);
    folder.run("gzip one; mkdir -p images/layout/blobs/sha256").shows(0, "");
    // Frames with one raw block each, and a skippable one.
    let frames = two.chunks(512).flat_map(|block| [b"\x28\xb5\x2f\xfd\0\0\x01\x10\0", block].concat());
    let zstd = Vec::from_iter(frames.chain(*b"\x50\x2a\x4d\x18\x01\0\0\0x"));
    let blob = |bytes: &[u8]| {
        folder.write(&format!("images/layout/blobs/sha256/{}", hex(bytes)), bytes);
        json!({"digest": format!("sha256:{}", hex(bytes))})
    };
    let document = |value: Value| blob(value.to_string().as_bytes());
    let layers = [blob(&BASE), blob(&fs::read(folder.0.join("one.gz")).unwrap()), blob(&zstd)];
    let manifest = document(
        json!({"config": document(configuration(&shell("echo /o* /t*"), &[&BASE, &one, &two])), "layers": layers}),
    );
    let index = document(
        json!({"manifests": [{"digest": "sha256:0", "platform": {"os": "linux", "architecture": "arm64"}}, manifest]}),
    );
    folder.write("images/layout/index.json", json!({"manifests": [index]}).to_string());
    run(&folder, "image = './images/layout'").shows(0, "| /one /two");
    run(&folder, &format!("image = 'db@{}'", index["digest"].as_str().unwrap())).shows(0, "| /one /two");
}

#[test]
fn name_resolves_through_a_folder_or_a_tool() {
    let folder = with_image(saved(&configuration(&json!({"Cmd": ["x"]}), &[]), &[]));
    folder.write("s.toml", "nodes.db.image = 'db'");
    let list = |before: &str| folder.run(&format!("{before}; {SQUALL} list s.toml"));
    list("mkdir tools images")
        .shows(64, "no archive in the directory `images` has this image, and none of docker, podman and skopeo");
    list("gzip < db.tar > images/a.tar.gz").shows(0, "");
    list("cp db.tar images").shows(64, "remove one");
    folder.write("tools/podman", "#!/bin/sh\necho $1 >> calls; case $1 in image) test -e pulled && echo 7;; pull) : > pulled;; save) /bin/cp db.tar \"$3\";; esac");
    list("rm -r images; chmod +x tools/*").shows(0, "");
    list(":").shows(0, "");
    assert_eq!(folder.run("echo $(cat calls)").text, "image pull image save image\n");
    folder.write("tools/podman", "#!/bin/sh\necho denied >&2; exit 1");
    list(":").shows(64, "`podman pull` failed: denied");
}

#[test]
fn image_is_pulled_only_if_compose_would_and_from_its_own_registry() {
    let folder = Folder::with("");
    folder.run("mkdir tools").shows(0, "");
    folder.write("tools/podman", "#!/bin/sh\ntest $1 = pull && echo $4 >> pulls; exit 1");
    for (services, pulls) in [
        ("a: { image: db, pull_policy: never }", ""),
        ("a: { image: db, build: ., pull_policy: build }", ""),
        ("a: { build: . }", ""),
        (&format!("a: {{ image: 'sha256:{:064}' }}", 1), ""),
        ("a: { image: db, build: . }", "docker://docker.io/library/db:latest\n"),
        ("a: { image: 'dir:5000/db', pull_policy: every_1d }", "docker://dir:5000/db:latest\n"),
        ("a: { image: team/db, pull_policy: never }, b: { image: team/db }", "docker://docker.io/team/db:latest\n"),
    ] {
        folder.write("c.yaml", format!("services: {{ {services} }}"));
        folder
            .run(&format!("chmod +x tools/*; : > pulls; {SQUALL} list c.yaml"))
            .shows(64, "no archive in the directory");
        assert_eq!(folder.run("cat pulls").text, pulls, "{services}");
    }
}

#[test]
fn archive_without_a_digest_or_with_an_empty_index_is_used() {
    let folder = with_image(saved(&configuration(&json!({"Cmd": ["x"]}), &[]), &[]));
    folder.write("index.json", r#"{"schemaVersion":2,"manifests":null}"#);
    folder.run("mkdir images d; tar xf db.tar -C d; mv index.json d; tar cf images/a.tar -C d .").shows(0, "");
    let list = |name: &str| {
        folder.write("s.toml", format!("nodes.db.image = '{name}@sha256:{:064}'", 1));
        folder.run(&format!("{SQUALL} list s.toml"))
    };
    list("db:latest").shows(0, "a.tar\" for \"db:latest@sha256:");
    list("db").shows(64, "no archive in the directory");
}

#[test]
fn image_is_unpacked_once_whatever_interrupts_or_races() {
    let folder = with_image(image(shell(":"), &[]));
    folder.write("s.toml", format!("{CALM}\nnodes.db.image = 'db.tar'"));
    let unpackings = |before: &str| {
        let ended = folder.run(&format!("{before}; (for _ in 1 2; do {SQUALL} run s.toml & done; wait)"));
        assert_eq!(ended.text.matches("all properties hold").count(), 2, "{}", ended.text);
        ended.text.matches("unpacking").count()
    };
    let interrupt = "for image in .cache/*/*/*/; do mv $image ${image%/}.partial; done";
    assert_eq!([":", ":", interrupt, "rm .cache/*/*/*/0"].map(unpackings), [1, 0, 1, 1]);
}

#[test]
fn damaged_cache_is_repaired_and_a_copied_one_is_used() {
    let layer = archive(0, [("motto", Regular, "sound motto\n")]);
    let folder = with_image(image(shell("read text < /motto; read more < /mounted; echo $text $more"), &[&layer]));
    folder.write("mounted", "sound mount\n");
    folder
        .write("c.yaml", "x-squall: { duration: 1s }\nservices: { a: { image: db, volumes: ['./mounted:/mounted'] } }");
    folder.run("mkdir images; gzip < db.tar > images/db.tar.gz").shows(0, "");
    let repairs = |damage: &str| {
        let of_text = |text| format!("$(grep -rlx 'sound {text}' .cache/squall/images-2/*/)");
        let files = format!("motto={}; mount=\"{}\"", of_text("motto"), of_text("mount"));
        let ended = folder.run(&format!("{files}; {damage}; {SQUALL} run c.yaml"));
        ended.shows(0, "| sound motto sound mount\n").text.matches("sim: repairing ").count()
    };
    for (damage, expected) in [
        (":", 0),
        ("cp -r .cache copy; rm -r .cache; mv copy .cache", 0),
        (": > $motto", 1),
        ("mv $motto ${motto}0000", 1),
        ("touch -r $motto time; echo wrong motto > $motto; touch -r time $motto", 1),
        ("for file in $mount; do echo wrong mount > $file; done", 1),
        ("truncate --size 1000 .cache/squall/images-2/*.tar", 1),
    ] {
        assert_eq!(repairs(damage), expected, "{damage}");
    }
}

#[test]
fn case_records_the_digest_and_a_bundle_carries_the_image() {
    let folder = with_image(image(shell("stat /bin/sh > /log"), &[]));
    folder.write("s.toml", "faults.max_restarts = 2\nnodes.db.image = 'db.tar'");
    folder.run(&format!("{SQUALL} campaign scripts s.toml --seeds 4 --shards 2 --dir b && {SQUALL} fuzz s.toml --seeds 4 --night 7 --json one.json")).shows(0, "");
    folder.run(&format!("{SQUALL} replay s.toml --seed 1 --save case.json")).shows(0, "");
    folder.write("db.tar", image(shell(":"), &[]));
    folder.run(&format!("{SQUALL} replay s.toml case.json")).shows(0, "recorded with other versions of [\"sha256:");
    folder.run("rm -r .cache db.tar s.toml; mv b c; c/shard 7 1 && c/shard 7 2 && c/merge 7").shows(0, "");
    let digests = |file: &str| folder.run(&format!("grep -h '\"digest\"' {file}")).shows(0, "digest").text.clone();
    assert_eq!(digests("c/nights/7/report.json"), digests("one.json"));
}

#[test]
fn bad_image_gets_one_line() {
    let (folder, layer) = (Folder::with(""), archive(0, [("a", Regular, "1")]));
    let (sound, mut arm) = (configuration(&json!({}), &[&layer]), configuration(&json!({}), &[]));
    arm["architecture"] = "arm64".into();
    let mut huge = tar::Header::new_gnu();
    huge.set_size(33 << 30);
    huge.set_cksum();
    let circle = archive(0, [("a", Symlink, "a"), ("a/b", Regular, "")]);
    run(&folder, "image = 'db.tar'").shows(64, "image \"db.tar\": No such file");
    for (bytes, message) in [
        (saved(&sound, &[&archive(0, [("a", Regular, "2")])]), "layer 1: expected the digest sha256:"),
        (saved(&sound, &[huge.as_bytes()]), "expected at most 32 GiB"),
        (saved(&sound, &[&circle]), "too many links"),
        (saved(&sound, &[&[255; 512]]), "layer 1: it is damaged"),
        (saved(&sound, &[]), "expected 1 layers"),
        (saved(&arm, &[]), "the image is for linux/arm64"),
        (saved(&sound, &[&layer])[..2_000].into(), "is cut off"),
        (layer.clone(), "with index.json or manifest.json"),
        (saved(&sound, &[&layer]), "expected a `command`"),
    ] {
        folder.write("db.tar", bytes);
        let ended = run(&folder, "image = 'db.tar'");
        assert_eq!(ended.shows(64, message).text.lines().filter(|line| !line.contains("unpacking")).count(), 1);
    }
}

#[test]
fn entrypoint_can_add_hosts_and_the_path_skips_plain_files() {
    let folder = with_image(image(
        shell("echo 10.9.9.9 added >> /etc/hosts; while read _ name; do echo -n $name,; done < /etc/hosts; echo"),
        &[],
    ));
    run(&folder, "image = 'db.tar'\nfiles.'/sbin/sh' = 'text'\nready.command = ['sh', '-c', ':']")
        .shows(0, "db1,db,n1,added,");
}
