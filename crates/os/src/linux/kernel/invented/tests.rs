use super::*;

fn facts() -> Facts {
    Facts {
        hosts: vec![("n1".into(), Ipv4Addr::new(10, 0, 0, 1)), ("n2".into(), Ipv4Addr::new(10, 0, 0, 2))],
        uptime_ns: 12_050_000_000,
        wall_ns: 1_700_000_012_050_000_000,
        started_ns: 2_000_000_000,
        busy_ns: 30_000_000,
        boot_id: u128::MAX,
        random: 0,
        process: 1,
        parent: 0,
        group: 1,
        session: 1,
        threads: vec![1, 2, 21],
        thread: 21,
        descriptors: vec![(1, "pipe:[7]".into()), (10, "/proc/1/fd/10".into())],
        folder: "/data".into(),
        executable: "/bin/server-with-a-long-name".into(),
        arguments: vec![b"server".into(), b"".into()],
        variables: vec![b"A=1".into()],
        limits: [[1024, u64::MAX]; 16],
        umask: 0o22,
    }
}

fn text(path: &str) -> String {
    let Some(Entry::File(content)) = find(path, &facts()) else { panic!("{path} is no file") };
    String::from_utf8(content).unwrap()
}

#[test]
fn each_listed_name_is_found() {
    let mut paths = ["/proc", "/sys"].map(String::from).to_vec();
    for folder in ["/dev", "/etc"] {
        paths.extend(
            names(folder, &facts()).iter().filter(|name| *name != "shm").map(|name| format!("{folder}/{name}")),
        );
    }
    while let Some(path) = paths.pop() {
        assert!(owns(&path), "{path}");
        assert_eq!(find(&format!("{path}/missing"), &facts()), None, "{path}");
        if let Entry::Directory(names) = find(&path, &facts()).expect(&path) {
            assert!(names.is_sorted_by(|one, next| one < next), "{path}");
            paths.extend(names.iter().map(|name| format!("{path}/{name}")));
        }
    }
}

#[test]
fn other_paths_are_not_owned() {
    for path in
        ["/", "/etc", "/etc/ssl", "/etc/hosts.allow", "/process", "/device", "/dev", "/dev/shm", "/dev/shm/file"]
    {
        assert!(!owns(path), "{path}");
        assert_eq!(find(path, &facts()), None, "{path}");
    }
}

#[test]
fn only_the_last_link_is_returned() {
    for (path, target) in [("/proc/self", "1"), ("/proc/thread-self/cwd", "/data"), ("/dev/fd/1", "pipe:[7]")] {
        assert_eq!(find(path, &facts()), Some(Entry::Link(target.into())));
    }
    assert_eq!(text("/proc/self/root/etc/hostname"), "n1\n");
    assert!(text("/proc/net/if_inet6").contains("\nfd00000000000000000000000a000001 02 "));
    for path in ["/proc/self/maps", "/proc/self/cwd/file", "/dev/fd/01", "/dev/fd/10/loop", "/proc/1/task/3"] {
        assert_eq!(find(path, &facts()), None, "{path}");
    }
}

#[test]
fn stat_has_each_field_in_its_place() {
    let stat = text("/proc/self/stat");
    let fields: Vec<&str> = stat.split(' ').collect();
    assert_eq!(fields.len(), 52);
    let expected = ["1", "(server-with-a-l)", "S", "3", "3", "200", "16384", "17"];
    assert_eq!([1, 2, 3, 14, 20, 22, 24, 38].map(|number| fields[number - 1]), expected);
    assert!(text("/proc/thread-self/stat").starts_with("21 (server-with-a-l) R "));
}

#[test]
fn files_tell_the_facts() {
    assert_eq!(text("/proc/uptime"), "12.05 12.02\n");
    assert!(text("/proc/stat").contains("\nbtime 1700000000\n"));
    assert_eq!(text("/proc/self/cmdline"), "server\0\0");
    assert_eq!(text("/proc/sys/kernel/random/boot_id"), "ffffffff-ffff-4fff-bfff-ffffffffffff\n");
    assert_eq!(text("/proc/sys/kernel/random/uuid"), "00000000-0000-4000-8000-000000000000\n");
    assert!(text("/etc/hosts").ends_with("\n10.0.0.1\tn1\n10.0.0.2\tn2\n"));
}
