//! The users and groups of a node: three of its own, and the system accounts of the host. An image brings its own.
//!
//! A package creates its account, such as `postgres`, and its configuration names it. The people who use the host stay hidden.

use std::collections::BTreeSet;

use super::files::{Files, SYSTEM_IDS};
use super::identity::USER_ID;
use crate::disk::Owner;

/// The text of `/etc/passwd`.
pub fn users(files: &Files) -> String {
    let own = format!(
        "root:x:0:0:root:/root:/bin/sh\nuser:x:{USER_ID}:{USER_ID}:user:/:/bin/sh\n\
         nobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin\n"
    );
    files.own_setting("passwd").unwrap_or_else(|| {
        let real = files.real_text("/etc/passwd");
        if files.real.is_image() {
            return real;
        }
        system_rows(&real).fold(own, |text, row| format!("{text}{}:x:{}\n", row[0], row[2..].join(":")))
    })
}

/// The text of `/etc/group`.
pub fn groups(files: &Files) -> String {
    files.own_setting("group").unwrap_or_else(|| {
        let (real, users) = (files.real_text("/etc/group"), users(files));
        if files.real.is_image() {
            return real;
        }
        let is_known = |name: &&str| system_rows(&users).any(|user| user[0] == *name);
        system_rows(&real).fold(format!("root:x:0:\nuser:x:{USER_ID}:\nnogroup:x:65534:\n"), |text, row| {
            let members: Vec<&str> = row[3].split(',').filter(is_known).collect();
            format!("{text}{}:x:{}:{}\n", row[0], row[2], members.join(","))
        })
    })
}

/// The text of `/etc/shadow`, without passwords. `su` refuses an account that has no line there.
pub fn shadow(files: &Files) -> String {
    rows(&users(files)).map(|row| format!("{}:*:::::::\n", row[0])).collect()
}

/// Resolves `USER[:GROUP]`. A number needs no account, and then has the group of the same number, or in an image 0, as in Docker.
pub fn find(name: &str, files: &Files) -> Option<Owner> {
    let (user, group) = name.split_once(':').map_or((name, None), |(user, group)| (user, Some(group)));
    let field = |table: &str, key: &str, index: usize| {
        let row = rows(table).find(|row| row[0] == key || row[2] == key);
        row.map_or(key, |row| row[index]).parse().ok().filter(|id| *id != u32::MAX)
    };
    let users = users(files);
    let is_unknown = files.real.is_image() && rows(&users).all(|row| row[0] != user && row[2] != user);
    let group = group
        .or(is_unknown.then_some("0"))
        .map_or_else(|| field(&users, user, 3), |group| field(&groups(files), group, 2))?;
    Some(Owner { user: field(&users, user, 2)?, group })
}

/// Resolves the name or the number of a group.
pub fn find_group(name: &str, files: &Files) -> Option<u32> {
    Some(find(&format!("0:{name}"), files)?.group)
}

/// The groups that list a user as their member, sorted.
pub fn groups_of(user: &str, files: &Files) -> Vec<u32> {
    let groups = groups(files);
    let own = rows(&groups).filter(|row| row[3].split(',').any(|member| member == user));
    own.filter_map(|row| row[2].parse().ok()).collect::<BTreeSet<u32>>().into_iter().collect()
}

/// Each row has a name, a password, an id and at least one more field.
fn rows(table: &str) -> impl Iterator<Item = Vec<&str>> {
    table.lines().map(|line| Vec::from_iter(line.split(':'))).filter(|row| row.len() >= 4)
}

fn system_rows(table: &str) -> impl Iterator<Item = Vec<&str>> {
    rows(table).filter(|row| row[2].parse().is_ok_and(|id| SYSTEM_IDS.contains(&id)))
}
