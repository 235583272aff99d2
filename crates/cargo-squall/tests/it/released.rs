//! The scenario files and the report in `tests/released/42ff58bf`. What needs Python is in `.ci/slow servers`.

use std::fs;

use crate::folder::{Folder, SQUALL, service};

const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/released/42ff58bf");

#[test]
fn each_released_key_and_value_is_accepted() {
    let folder = Folder::with("");
    let files: Vec<_> = fs::read_dir(format!("{RELEASED}/scenarios")).expect("a folder of the repository").collect();
    assert_eq!(files.len(), 13);
    for file in files {
        let path = file.expect("an entry can be read").path();
        let output = folder.command(SQUALL).arg("list").arg(&path).output().expect("the program starts");
        assert!(output.status.success(), "{}: {output:?}", path.display());
    }
}

#[test]
fn a_released_report_opens_as_the_previous_one() {
    let folder = Folder::with(service("counter", "sound"));
    folder.write("old.json", fs::read(format!("{RELEASED}/counter/report.json")).expect("a file of the repository"));
    folder.run("squall fuzz s.toml --base 1 --seeds 2 --previous old.json").shows(0, "passed");
}
