//! Each kind of change to a file reaches the simulated disk.

use std::fs::{self, File};
use std::io::{self, Write};
use std::thread;

use sim::{AllReturn, End, Expansion, FaultKind, Hex, Item, RunOptions};
use squall_async::{ProgramContext, blocking_program, reached};

const EXPECTED: [(&str, &str); 4] = [("appended", "abcd"), ("cut", "a"), ("moved", "abc"), ("overwritten", "xbc")];

fn change() -> io::Result<()> {
    for name in ["appended", "cut", "renamed", "overwritten", "removed"] {
        fs::write(name, "abc")?;
    }
    File::options().append(true).open("appended")?.write_all(b"d")?;
    File::options().write(true).open("cut")?.set_len(1)?;
    File::options().write(true).open("overwritten")?.write_all(b"x")?;
    fs::rename("renamed", "moved")?;
    fs::remove_file("removed")?;
    for (name, _) in EXPECTED {
        File::open(name)?.sync_all()?;
    }
    File::open(".")?.sync_all()
}

fn main(node: ProgramContext) -> io::Result<()> {
    if node.boot() == 1 {
        change()?;
    }
    for (name, content) in EXPECTED {
        assert_eq!(fs::read_to_string(name)?, content, "{name}");
    }
    assert!(!fs::exists("renamed")? && !fs::exists("removed")?);
    reached("compared");
    loop {
        thread::park();
    }
}

#[test]
fn synced_changes_survive_a_crash() {
    let scenario = blocking_program("files", main).nodes(1..=1).survival(AllReturn).build();
    let mut case = scenario.spec().expand(Hex(1), &Expansion { without: FaultKind::ALL.to_vec() });
    case.plan.items.push(Item::parse("at 0.5s crash n1 for 1ms").expect("a plan item"));
    let outcome = scenario.run(&case, &mut RunOptions::default()).expect("the case fits");
    assert_eq!((outcome.end, outcome.reached.get("compared")), (End::Passed, Some(&2)));
}
