//! The scenario files, Compose files and reports in `tests/released`. What needs Python, BusyBox or Redis is in `.ci/slow released`.

use std::fs;

use crate::archives::SQUALL;
use crate::compose::project;
use crate::folder::{Folder, service};

const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/released");

#[test]
fn each_released_key_and_value_is_accepted() {
    assert_eq!(["42ff58bf", "51900de0", "b6068290", "2b1b3309", "605ddbae"].map(list_all), [13, 11, 12, 6, 3]);
}

#[test]
fn a_released_report_opens_as_the_previous_one() {
    let folder = Folder::with(service("counter", "sound"));
    for scenario in [
        "42ff58bf/counter",
        "51900de0/counter",
        "b6068290/redis",
        "2b1b3309/suite",
        "605ddbae/suite",
        "ff8a4bd4/flaky",
        "ff8a4bd4/writes",
        "4bed1c3e/accepted",
    ] {
        let report = fs::read(format!("{RELEASED}/{scenario}/report.json"));
        folder.write("old.json", report.expect("a file of the repository"));
        folder.run("squall fuzz s.toml --base 1 --seeds 1 --previous old.json").shows(0, "PASS");
    }
}

/// Opens each scenario of a release beside the image `db`, and returns their number.
fn list_all(release: &str) -> usize {
    let folder = project("");
    let files = fs::read_dir(format!("{RELEASED}/{release}/scenarios")).expect("a folder of the repository");
    let files = Vec::from_iter(files.map(|file| file.expect("an entry can be read")));
    for file in &files {
        fs::copy(file.path(), folder.0.join(file.file_name())).expect("the folder is writable");
    }
    for file in &files {
        folder.run(&format!("{SQUALL} list {}", file.file_name().display())).shows(0, "");
    }
    files.len()
}
