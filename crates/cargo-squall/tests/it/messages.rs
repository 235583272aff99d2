//! The model `messages`.

use crate::folder::{Folder, service};

fn stream(quality: &str, promise: &str) -> String {
    format!("recover_within = '8s'\n{}{promise}", service("messages", quality).replace("forward", "consume"))
}

#[test]
fn stream_delivers_exactly_once_only_if_each_key_has_one_receiver() {
    let four = stream("sound", "delivery = 'exactly-once'\nordered = true").replace("count = 2", "count = 4");
    Folder::with(four).fuzz(4).shows(0, "ok_receive").shows(0, "2 of 2 properties were evaluated");
    Folder::with(stream("sound", "delivery = 'at-least-once'")).fuzz(2).shows(0, "ok_send");
    Folder::with(stream("sound", "delivery = 'exactly-once'")).fuzz(2).shows(1, " again, after c");
}

#[test]
fn loss_names_the_message_and_the_fault_unless_the_promise_allows_it() {
    let replay = |delivery: &str| {
        let file = stream("sound", &format!("ordered = true\ndelivery = '{delivery}'"))
            .replace(r#""serve", "messages", "sound""#, r#""forget", "messages""#);
        Folder::with(format!("faults = {{ only = [], styles.cold = 1 }}\n{file}"))
            .run("squall replay s.toml --seed 1 --with 'at 1.98s crash n1 for 10ms' 2>&1 | tr -s ' \\n' ' '")
    };
    replay("at-least-once")
        .shows(0, "s::messages")
        .shows(0, "and is lost")
        .shows(0, "is answered ok 1.980s db1 crashes");
    replay("at-most-once").shows(0, "all properties hold");
}

#[test]
fn promise_belongs_to_the_model() {
    for file in [stream("sound", ""), service("set", "sound") + "ordered = true"] {
        Folder::with(file).run("squall list s.toml").shows(64, "expected `delivery` with the model messages");
    }
}
