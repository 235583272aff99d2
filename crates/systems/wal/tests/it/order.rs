//! The order of requests, acknowledgements, and refused calls.

use wal::{Config, Effects, Refused, Sequence, Stopped};

use crate::host::{Host, contents, segment};

/// Carries out all requests, and returns them as text.
fn carried_out(host: &mut Host) -> Vec<String> {
    host.carry_out();
    std::mem::take(&mut host.done)
}

fn complete_one(host: &mut Host) {
    let sync = host.under_way.remove(0);
    host.log.synced(sync, &mut host.effects).expect("the sync is pending");
}

#[test]
fn a_new_log_requests_nothing_before_its_first_append() {
    let mut host = Host::new(Config::default());
    assert!(host.effects.is_empty());
    host.log.sync(&mut host.effects).expect("the log is running");
    assert!(host.effects.is_empty());
    assert_eq!((host.log.last(), host.log.durable_through()), (Sequence(0), Sequence(0)));
}

#[test]
fn the_first_sync_of_a_segment_includes_the_directory() {
    for first_done in [0, 1] {
        let mut host = Host::new(Config::default());
        host.append(b"a");
        host.append(b"b");
        host.log.sync(&mut host.effects).expect("the log is running");
        let expected = ["create wal-00000001", "write wal-00000001 0+108", "sync directory", "sync wal-00000001"];
        assert_eq!(carried_out(&mut host), expected, "adjacent appends are merged into one write");
        host.under_way.rotate_left(first_done);
        complete_one(&mut host);
        assert_eq!(host.log.durable_through(), Sequence(0));
        complete_one(&mut host);
        assert_eq!(host.log.durable_through(), Sequence(2));

        host.append(b"c");
        host.log.sync(&mut host.effects).expect("the log is running");
        assert_eq!(carried_out(&mut host), ["write wal-00000001 108+27", "sync wal-00000001"]);
        complete_one(&mut host);
        assert_eq!(host.log.durable_through(), Sequence(3));
    }
}

#[test]
fn appends_during_a_sync_share_the_next_one() {
    let mut host = Host::new(Config::default());
    host.append(b"a");
    host.sync();
    host.append(b"b");
    host.log.sync(&mut host.effects).expect("the log is running");
    carried_out(&mut host);
    for _ in 0..3 {
        host.append(b"c");
        host.log.sync(&mut host.effects).expect("the log is running");
    }
    assert_eq!(carried_out(&mut host), ["write wal-00000001 108+81"], "at most one sync is pending");
    complete_one(&mut host);
    assert_eq!(host.log.durable_through(), Sequence(2));
    assert_eq!(carried_out(&mut host), ["sync wal-00000001"]);
    complete_one(&mut host);
    assert_eq!(host.log.durable_through(), Sequence(5));
    assert!(host.effects.is_empty());
}

#[test]
fn a_sync_covers_every_segment_written_since_the_last() {
    let mut host = Host::new(Config { segment_bytes: 1 });
    host.append(b"a");
    host.append(b"b");
    host.log.sync(&mut host.effects).expect("the log is running");
    assert_eq!(
        carried_out(&mut host),
        [
            "create wal-00000001",
            "write wal-00000001 0+81",
            "create wal-00000002",
            "write wal-00000002 0+81",
            "sync directory",
            "sync wal-00000001",
            "sync wal-00000002"
        ]
    );
    complete_one(&mut host);
    complete_one(&mut host);
    assert_eq!(host.log.durable_through(), Sequence(0));
    complete_one(&mut host);
    assert_eq!(host.log.durable_through(), Sequence(2));
}

#[test]
fn recovered_records_are_durable_after_the_first_sync() {
    let mut first = Host::new(Config { segment_bytes: 1 });
    for _ in 0..3 {
        first.append(b"a");
        first.sync();
    }
    first.append(b"b");
    first.carry_out();
    let mut second = Host::on(first.files, Config::default());
    assert_eq!(
        (second.log.last(), second.log.durable_through()),
        (Sequence(4), Sequence(3)),
        "the fourth record states that three were synced"
    );
    assert_eq!(carried_out(&mut second), ["sync directory", "sync wal-00000004"]);
    second.append(b"c");
    complete_one(&mut second);
    assert_eq!(second.log.durable_through(), Sequence(3));
    complete_one(&mut second);
    assert_eq!(second.log.durable_through(), Sequence(4));
    assert_eq!(carried_out(&mut second), ["create wal-00000005", "write wal-00000005 0+81"]);
}

#[test]
fn segments_are_removed_only_after_a_durable_claim_that_they_were_synced() {
    let mut host = Host::new(Config { segment_bytes: 1 });
    host.append(b"a");
    host.append(b"b");
    host.sync();
    carried_out(&mut host);
    let try_removal = |host: &mut Host| {
        host.log.remove_before(Sequence(2), &mut host.effects).expect("the log is running");
        carried_out(host)
    };
    assert!(try_removal(&mut host).is_empty(), "there was no append since the sync");
    host.append(b"c");
    assert!(!try_removal(&mut host).iter().any(|done| done.starts_with("remove")), "the claim is not synced");
    host.sync();
    carried_out(&mut host);
    assert_eq!(try_removal(&mut host), ["remove wal-00000001"]);
    assert_eq!(contents(&host.files), Ok(vec![b"b".to_vec(), b"c".to_vec()]));
    // The last segment always stays.
    host.log.remove_before(Sequence(u64::MAX), &mut host.effects).expect("the log is running");
    assert_eq!(carried_out(&mut host), ["remove wal-00000002"]);
    assert_eq!(contents(&host.files), Ok(vec![b"c".to_vec()]));
}

#[test]
fn a_repeated_completion_is_refused() {
    let mut host = Host::new(Config::default());
    host.append(b"a");
    host.log.sync(&mut host.effects).expect("the log is running");
    host.carry_out();
    let sync = host.under_way[0];
    complete_one(&mut host);
    let unknown = Err(Refused::UnknownSync { received: sync });
    assert_eq!(host.log.synced(sync, &mut host.effects), unknown);
    assert_eq!(host.log.sync_failed(sync), unknown);
    assert_eq!(host.log.durable_through(), Sequence(0));
}

#[test]
fn a_failed_log_refuses_all_calls() {
    let fail_sync = |host: &mut Host| {
        let failed = host.under_way.remove(0);
        host.log.sync_failed(failed).expect("the sync is pending");
        Stopped::Sync(failed)
    };
    let fail_file = |host: &mut Host| {
        host.log.file_failed(segment(1)).expect("the log is running");
        Stopped::File(segment(1))
    };
    for fail in [fail_sync as fn(&mut Host) -> Stopped, fail_file] {
        let mut host = Host::new(Config::default());
        host.append(b"a");
        host.sync();
        host.append(b"b");
        host.log.sync(&mut host.effects).expect("the log is running");
        host.carry_out();
        let other = host.under_way[0];
        let why = fail(&mut host);
        let refused = Err(Refused::Stopped(why));
        let mut effects = Effects::new();
        assert_eq!(host.log.append(b"c", &mut effects).map(drop), refused);
        assert_eq!(host.log.sync(&mut effects), refused);
        assert_eq!(host.log.synced(other, &mut effects), refused);
        assert_eq!(host.log.sync_failed(other), refused);
        assert_eq!(host.log.file_failed(segment(1)), refused);
        assert_eq!(host.log.remove_before(Sequence(1), &mut effects), refused);
        assert!(effects.is_empty());
        assert_eq!((host.log.stopped(), host.log.durable_through()), (Some(why), Sequence(1)));
    }
}
