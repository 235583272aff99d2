//! The comparison of hashes.

use tests::program::Desk;

use crate::xtask;

#[test]
fn document_and_picture_are_up_to_date() {
    let desk = Desk::new("movement");
    let ended = xtask(&desk, &["movement", "--out", "new"]);
    assert_eq!(ended.exit, Some(0), "{ended:?}");
    let advice = "run `cargo xtask movement`";
    let document = include_str!("../../../docs/systems/key-movement.md");
    assert!(document.contains("](../images/key-movement.svg)"), "{advice}");
    assert_eq!(desk.read("new/key-movement.md"), document.replace("](../images/", "](images/"), "{advice}");
    assert_eq!(
        desk.read("new/images/key-movement.svg"),
        include_str!("../../../docs/images/key-movement.svg"),
        "{advice}"
    );
}

#[test]
fn file_in_place_of_the_folder_is_refused_in_one_line() {
    let desk = Desk::new("movement-file");
    let ended = xtask(&desk, &["movement", "--out", desk.write("taken", "text")]);
    assert_eq!((ended.exit, ended.stderr.lines().count()), (Some(64), 1), "{ended:?}");
    assert_eq!(desk.read("taken"), "text");
}
