//! The type, the device and the size of a tmpfs in a container.

use crate::compose::{project, squall};
use crate::folder::Folder;

fn with_mounts(keys: &str, paths: &str) -> Folder {
    let folder = project(&format!(
        r#"
services:
  a: {{ image: db, entrypoint: /filler, command: "{paths}", {keys} }}
volumes: {{ memory: {{ driver_opts: {{ type: tmpfs, device: tmpfs, o: "size=8k" }} }} }}
x-squall: {{ duration: 1s, faults: {{ only: [] }} }}"#
    ));
    folder.compile("filler", &[]);
    folder
}

#[test]
fn each_form_of_tmpfs_has_its_type_and_keeps_to_its_size() {
    let volumes =
        "['./filler:/filler:ro', 'memory:/volume', /disk, { type: tmpfs, target: /long, tmpfs: { size: 1mb } }]";
    let keys = format!("tmpfs: ['/short:mode=777,size=10K', /plain], shm_size: 16kb, volumes: {volumes}");
    let ended = squall(&with_mounts(&keys, "/short /long /volume /dev/shm /plain /disk"), "run");
    for line in [
        "/short: tmpfs rw,relatime,size=12k, 3 blocks, took 12288 bytes, 0 free, fallocate 28, then 3 free\n",
        "/long: tmpfs rw,relatime,size=1024k, 256 blocks, took 1048576 bytes, 0 free, fallocate 28, then 256 free\n",
        "/volume: tmpfs rw,relatime,size=8k, 2 blocks, took 8192 bytes, 0 free, fallocate 28, then 2 free\n",
        "/dev/shm: tmpfs rw,relatime,size=16k, 4 blocks, took 16384 bytes, 0 free, fallocate 28, then 4 free\n",
        "/plain: tmpfs rw,relatime, 2097152 blocks, took 2000000 bytes, 2096663 free, fallocate 0, then 2097152 free\n",
        "/disk: ext4 rw,relatime, 16777216 blocks, took 2000000 bytes",
    ] {
        ended.shows(0, line);
    }
    assert!(!ended.text.contains("mismatch"), "{}", ended.text);
}
