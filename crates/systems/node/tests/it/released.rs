//! The data and the settings in `tests/released`, which belong to release 0.1.0.

use std::fs;
use std::path::Path;

use node::Settings;

use crate::commands::dev;
use crate::operations::send;
use crate::processes::Site;

const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/released");

#[tokio::test]
async fn data_of_killed_nodes_opens_with_all_keys_and_takes_new_ones() {
    let site = Site::new("released");
    for node in ["n1", "n2", "n3"] {
        let copy = site.folder.join("new/data").join(node);
        fs::create_dir_all(&copy).expect("the folder is writable");
        for file in fs::read_dir(Path::new(RELEASED).join("store").join(node)).expect("the data is in the repository") {
            let file = file.expect("an entry can be read");
            fs::copy(file.path(), copy.join(file.file_name())).expect("the folder is writable");
        }
    }
    // The data names the default ports. The addresses of the founders override them, so the nodes use only those of the site.
    let _cluster = dev(&site, "dev.log").await;
    for index in 0..200 {
        let (status, value) = send("GET", &site.http(1 + index % 3), &format!("/kv/p{}/k{index}", index % 7), "").await;
        match index % 10 {
            0 => assert_eq!(status, 404, "k{index} is deleted: {value}"),
            _ => assert_eq!((status, value), (200, format!("v{index} é✓"))),
        }
    }
    assert_eq!(send("PUT", &site.http(1), "/kv/p0/k0", "again").await.0, 204);
    assert_eq!(send("GET", &site.http(2), "/kv/p0/k0", "").await, (200, "again".into()));
}

#[test]
fn settings_are_accepted_with_their_values() {
    let settings = Settings::read(&Path::new(RELEASED).join("node1.toml")).expect("the settings are valid");
    assert_eq!((settings.id.0, &*settings.zone, settings.tuning.replicas), (1, "east", 1));
    assert_eq!((&*settings.http_address, &*settings.peer_address), ("127.0.0.1:7451", "127.0.0.1:7452"));
    assert!(settings.data.ends_with("node1") && settings.founders.len() == 1, "{settings:?}");
}
