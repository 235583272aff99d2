//! The keys `restart` and `deploy.restart_policy`.

use programs::supervision::restarts::RestartLimits;

use crate::keys::tree::SyntaxNode;
use crate::mistake::Mistake;

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) struct RestartSettings {
    pub(super) policy: RestartPolicy,
    /// None if it restarts at once, and any number of times.
    pub(super) limits: Option<RestartLimits>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum RestartPolicy {
    Never,
    OnFailure,
    Always,
}

impl RestartSettings {
    pub(super) fn read(own: &SyntaxNode, of_deploy: SyntaxNode) -> Result<RestartSettings, Mistake> {
        let read = |node: &SyntaxNode| node.read("no, always, on-failure[:COUNT] or unless-stopped", policy);
        let (own, has_deploy, mut keys) = (read(own)?, !of_deploy.is_null(), of_deploy.keys()?);
        let default = if has_deploy { RestartPolicy::Always } else { RestartPolicy::Never };
        let policy = read(&keys.take("condition"))?.or(own).map_or(default, |(policy, _)| policy);
        let count = if has_deploy { keys.take("max_attempts").number()? } else { own.map(|(_, count)| count) };
        let (delay, window) = (keys.take("delay").duration()?, keys.take("window").duration()?);
        // For Docker, a count of 0 is no limit.
        let (count, window) = (count.filter(|count| *count > 0), window.filter(|window| !window.is_zero()));
        let is_limited = policy != RestartPolicy::Never && (count.is_some() || delay.is_some());
        let limits = is_limited.then(|| RestartLimits { count, delay: delay.unwrap_or_default(), window });
        Ok(RestartSettings { policy, limits })
    }
}

fn policy(text: &str) -> Option<(RestartPolicy, u32)> {
    let (name, count) = text.split_once(':').unwrap_or((text, "0"));
    let policy = match name {
        "" | "no" | "none" => RestartPolicy::Never,
        "on-failure" => RestartPolicy::OnFailure,
        "always" | "any" | "unless-stopped" => RestartPolicy::Always,
        _ => return None,
    };
    Some((policy, count.trim().parse().ok()?))
}
