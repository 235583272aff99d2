//! The real processes of one node. Its own process leads a process group with its stubs, and all are children of the nursery.

use std::fs;

/// Returns the stubs of a node.
pub fn stubs_of(node: u32) -> Vec<u32> {
    // SAFETY: the argument is a number.
    let is_member = |pid: &u32| *pid != node && unsafe { libc::getpgid(*pid as i32) } as u32 == node;
    parent(node).into_iter().flat_map(children).filter(is_member).collect()
}

fn children(pid: u32) -> Vec<u32> {
    let list = fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")).unwrap_or_default();
    list.split_whitespace().filter_map(|child| child.parse().ok()).collect()
}

fn parent(pid: u32) -> Option<u32> {
    let line = fs::read(format!("/proc/{pid}/stat")).ok()?;
    // The name before the last parenthesis can contain anything.
    String::from_utf8_lossy(&line).rsplit_once(')')?.1.split_whitespace().nth(1)?.parse().ok()
}

/// Whether a process is a child of this one, and was not reaped yet.
pub fn is_child(pid: i32) -> bool {
    pid > 0 && peek(libc::P_PID, pid, libc::WNOHANG).is_some()
}

/// Kills a child that was not reaped yet, and its stubs.
pub fn kill(node: i32) {
    // SAFETY: no other process or group has this id.
    unsafe {
        libc::kill(node, libc::SIGKILL);
        libc::kill(-node, libc::SIGKILL);
    }
}

/// Reaps a child that has ended, and returns its id and its status. Its group ends too, unless it is a stub that has exited by order.
pub fn reap() -> Option<(i32, i32)> {
    let info = peek(libc::P_ALL, 0, libc::WNOHANG)?;
    // SAFETY: the information is that of a child or all zeros. A zombie keeps the id of its group in use.
    unsafe {
        let (pid, mut status) = (Some(info.si_pid()).filter(|pid| *pid > 0)?, 0);
        let group = libc::getpgid(pid);
        // A new node is in the group of the nursery for a moment.
        if (group == pid || info.si_status() != 0) && group > 1 && group != libc::getpgrp() {
            libc::kill(-group, libc::SIGKILL);
        }
        libc::waitpid(pid, &mut status, 0);
        Some((pid, status))
    }
}

/// Kills and reaps all children. They would die with this process too, but the first process of a container may reap nobody.
pub fn end_all() {
    for pid in children(std::process::id()) {
        kill(pid as i32);
        // SAFETY: the argument is a number.
        unsafe { libc::waitpid(pid as i32, std::ptr::null_mut(), 0) };
    }
}

/// Looks for an ended child, and leaves it a zombie.
fn peek(kind: libc::idtype_t, id: i32, flags: i32) -> Option<libc::siginfo_t> {
    // SAFETY: all zeros is a valid value, and it lives during the call.
    unsafe {
        let mut info = std::mem::zeroed();
        (libc::waitid(kind, id as u32, &mut info, libc::WEXITED | libc::WNOWAIT | flags) == 0).then_some(info)
    }
}
