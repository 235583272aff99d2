//! The buffers of sockets beyond `rmem_max` and `wmem_max`, which Corosync asks for.

use crate::compose::{project, squall};

#[test]
fn root_forces_a_buffer_only_with_cap_net_admin() {
    let folder = project(
        r#"
services:
  a: &a { image: db, entrypoint: /buffers, volumes: ["./buffers:/buffers:ro"] }
  b: { <<: *a, cap_add: [NET_ADMIN] }
x-squall: { duration: 1s }"#,
    );
    folder.compile("buffers", &[]);
    let ended = squall(&folder, "run");
    for name in ["receive", "send"] {
        ended.shows(0, &format!("a   | {name}: error 1, 212992 bytes\n"));
        ended.shows(0, &format!("b   | {name}: error 0, 16777216 bytes\n"));
    }
}
