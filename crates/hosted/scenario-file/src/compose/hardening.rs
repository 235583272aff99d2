//! The keys that harden or tune a container. One that the simulated Linux cannot honour gets a warning, if a program could tell.

use std::collections::BTreeMap;

use os::message::{Confinement, Quotas};
use programs::launch::container::ContainerSettings;

use super::mapping::UnreadKeys;
use crate::inputs::InputFiles;
use crate::keys::limits::checked;
use crate::keys::tree::SyntaxNode;
use crate::mistake::{Mistake, Problem};

/// In the order of their numbers.
const CAPABILITIES: &str = "CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP LINUX_IMMUTABLE \
    NET_BIND_SERVICE NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO SYS_CHROOT SYS_PTRACE SYS_PACCT \
    SYS_ADMIN SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG MKNOD LEASE AUDIT_WRITE AUDIT_CONTROL SETFCAP \
    MAC_OVERRIDE MAC_ADMIN SYSLOG WAKE_ALARM BLOCK_SUSPEND AUDIT_READ PERFMON BPF CHECKPOINT_RESTORE";
const ALL: u64 = (1 << 41) - 1;
/// In the order of their numbers.
const RESOURCES: &str =
    "cpu fsize data stack core rss nproc nofile memlock as locks sigpending msgqueue nice rtprio rttime";

/// `pids` is the limit under `deploy`.
pub(super) fn read(keys: &mut UnreadKeys, pids: SyntaxNode, inputs: &mut InputFiles) -> Result<Confinement, Mistake> {
    let add = keys.take("cap_add");
    let (at, added, dropped) = (add.at.clone(), capabilities(add)?, capabilities(keys.take("cap_drop"))?);
    // As in Docker, a named capability wins over `ALL`, and else `cap_add` wins.
    let added = if added == ALL && dropped != ALL { ALL & !dropped } else { added };
    if added & !Confinement::USUAL_CAPABILITIES != 0 {
        inputs.warn(format!("{at}: the simulated Linux grants these, but lacks most calls that need them"));
    }
    let tasks_max: Option<i64> = keys.take("pids_limit").unless_empty().number()?.or(pids.number()?);
    Ok(Confinement {
        added,
        dropped,
        has_no_new_privileges: security_options(keys.take("security_opt"), inputs)?,
        limits: ulimits(keys.take("ulimits"))?,
        // 0 and -1 mean no limit.
        tasks_max: tasks_max.and_then(|count| count.try_into().ok()).filter(|count| *count > 0),
        backlog_max: sysctls(keys.take("sysctls"), inputs)?,
    })
}

fn capabilities(node: SyntaxNode) -> Result<u64, Mistake> {
    let set = |name: &str| {
        let name = name.to_uppercase();
        let number = CAPABILITIES.split(' ').position(|own| own == name.strip_prefix("CAP_").unwrap_or(&name));
        number.map(|number| 1 << number).or((name == "ALL").then_some(ALL))
    };
    let add = |all, node: &SyntaxNode| Ok(all | node.read("a capability such as IPC_LOCK, or ALL", set)?.unwrap_or(0));
    node.one_or_more().iter().try_fold(0, add)
}

/// Returns whether `no-new-privileges` is on.
fn security_options(node: SyntaxNode, inputs: &mut InputFiles) -> Result<bool, Mistake> {
    let mut is_on = false;
    for (name, node) in node.pairs(&['=', ':'])? {
        match (&*name, node.scalar()) {
            ("no-new-privileges", _) => is_on = node.flag()?.unwrap_or(true),
            // The simulated Linux has no security module, and no filter of calls.
            ("label" | "systempaths", _) | ("seccomp" | "apparmor", Some("unconfined" | "builtin")) => {}
            ("seccomp" | "apparmor", _) => inputs.warn(format!("{}: the profile of {name} has no effect", node.at)),
            _ => return Err(node.at.refuse(Problem::UnsupportedKeyOfService)),
        }
    }
    Ok(is_on)
}

fn ulimits(node: SyntaxNode) -> Result<BTreeMap<u32, [u64; 2]>, Mistake> {
    let mut limits = BTreeMap::new();
    for (name, node) in node.entries()?.into_iter().filter(|(name, node)| !name.starts_with("x-") && !node.is_null()) {
        let resource = (0..).zip(RESOURCES.split(' ')).find(|(_, own)| *own == name);
        let (resource, _) = resource.ok_or_else(|| node.at.refuse(Problem::UnsupportedKey))?;
        let ends = match node.scalar() {
            Some(_) => [node.clone(), node],
            None => {
                let mut keys = node.keys()?;
                let ends = [keys.take("soft"), keys.take("hard")];
                keys.finish("").and(Ok(ends))?
            }
        };
        let highest = if name == "nofile" { Quotas::OPEN_FILES_MAX.into() } else { u64::MAX };
        // -1 means no limit.
        let limit =
            |node: &SyntaxNode| Ok(node.number::<i64>()?.map(|it| it.try_into().unwrap_or(highest).min(highest)));
        let (soft, hard): (Option<u64>, _) = (limit(&ends[0])?, limit(&ends[1])?);
        if name == "nofile" {
            checked(ContainerSettings { open_files: hard, ..ContainerSettings::default() }, &ends[1].at)?;
            checked(ContainerSettings { open_files: soft, ..ContainerSettings::default() }, &ends[0].at)?;
        }
        // `docker compose config` leaves out a limit of 0.
        let values = match name == "nofile" {
            true => [soft.or(hard), hard.or(soft)].map(|it| it.unwrap_or(highest)),
            false => [soft, hard].map(Option::unwrap_or_default),
        };
        ends[0].at.require(values[0] <= values[1], "a soft limit that is not above the hard one")?;
        limits.insert(resource, values);
    }
    Ok(limits)
}

/// Returns `somaxconn`.
fn sysctls(node: SyntaxNode, inputs: &mut InputFiles) -> Result<Option<u32>, Mistake> {
    let mut backlog_max = None;
    for (name, node) in node.pairs(&['='])? {
        match (&*name, node.scalar()) {
            ("net.core.somaxconn", _) => backlog_max = node.number()?,
            // These are the values of the simulated Linux.
            ("net.ipv4.ip_unprivileged_port_start" | "net.ipv6.conf.all.disable_ipv6", Some("0")) => {}
            _ => inputs.warn(format!("{}: the simulated Linux keeps its own value of {name}", node.at)),
        }
    }
    Ok(backlog_max)
}
