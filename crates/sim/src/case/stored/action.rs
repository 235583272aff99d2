//! The stored form of an action.
//!
//! [`Fault`] cannot grow, so an action without a variant of its own is a released fault in disguise. There are two disguises:
//!
//! | form | fault | id |
//! |---|---|---|
//! | by id | a stop or a reseed | from a reserved range; the releases write this form, so an item with such an id keeps it |
//! | by tag | a reseed whose salt is the tag | any |
//!
//! A real reseed has the target `All`, and no tagged item has it. So the two never meet, and an older version refuses a tagged item.

use std::ops::RangeInclusive;

use super::ids;
use crate::case::model::{Action, DependencyFault, MemberStep, VersionStep};
use crate::case::parts::{Fault, Target};
use crate::vocabulary::{Domain, Hex};

/// A new action is one more row. Its tag is any word of eight bytes, and never changes.
static BY_TAG: [(Action, Hex); 19] = [
    // Under the id of an upgrade, its own fault would be one.
    (Action::Inject(Fault::Stop), tag(b"stop    ")),
    (Action::ChangeVersion(VersionStep::Upgrade), tag(b"upgrade ")),
    (Action::ChangeVersion(VersionStep::Rollback), tag(b"rollback")),
    (Action::Run, tag(b"run     ")),
    (Action::ChangeMember(MemberStep::Add), tag(b"add     ")),
    (Action::ChangeMember(MemberStep::Remove), tag(b"remove  ")),
    (Action::ChangeMember(MemberStep::Replace), tag(b"replace ")),
    (Action::Hold, tag(b"hold    ")),
    (Action::FailDependency(DependencyFault::Unavailable), tag(b"http 503")),
    (Action::FailDependency(DependencyFault::TooManyRequests), tag(b"http 429")),
    (Action::FailDependency(DependencyFault::GatewayTimeout), tag(b"http 504")),
    (Action::FailDependency(DependencyFault::Shutdown), tag(b"shutdown")),
    (Action::FailDependency(DependencyFault::Deadlock), tag(b"deadlock")),
    (Action::FailDependency(DependencyFault::Loading), tag(b"loading ")),
    (Action::FailDependency(DependencyFault::Truncation), tag(b"truncate")),
    (Action::FailDependency(DependencyFault::Silence), tag(b"silence ")),
    (Action::FailDependency(DependencyFault::Vanishing), tag(b"vanish  ")),
    (Action::FailDependency(DependencyFault::LateVanishing), tag(b"vanish 2")),
    (Action::StopGracefully, tag(b"graceful")),
];

/// This table gets no new row.
static BY_ID: [(Action, Fault, RangeInclusive<u32>); 6] = [
    (Action::ChangeVersion(VersionStep::Upgrade), Fault::Stop, ids::UPGRADES),
    (Action::ChangeVersion(VersionStep::Rollback), Fault::Stop, ids::ROLLBACKS),
    (Action::Run, tagged(Hex(0)), ids::COMMANDS),
    (Action::ChangeMember(MemberStep::Add), tagged(Hex(0)), ids::ADDITIONS),
    (Action::ChangeMember(MemberStep::Remove), tagged(Hex(0)), ids::REMOVALS),
    (Action::ChangeMember(MemberStep::Replace), tagged(Hex(0)), ids::REPLACEMENTS),
];

impl VersionStep {
    /// The ids of its plan items.
    pub const fn ids(self) -> RangeInclusive<u32> {
        match self {
            VersionStep::Upgrade => ids::UPGRADES,
            VersionStep::Rollback => ids::ROLLBACKS,
        }
    }
}

pub(super) fn decode(fault: Fault, id: u32, target: &Target) -> Action {
    match (by_id(fault, id), fault) {
        (Some(action), _) => action,
        (None, Fault::Reseed { domain, salt }) => {
            let row = BY_TAG.iter().find(|(_, tag)| fault == tagged(*tag) && *target != Target::All);
            row.map_or(Action::Reseed(domain, salt), |(action, _)| *action)
        }
        (None, fault) => Action::Inject(fault),
    }
}

pub(super) fn encode(action: Action, id: u32) -> Fault {
    let untagged = match action {
        Action::Reseed(domain, salt) => Some(Fault::Reseed { domain, salt }),
        Action::Inject(fault) => by_id(fault, id).is_none().then_some(fault),
        _ => BY_ID.iter().find(|(own, _, ids)| *own == action && ids.contains(&id)).map(|(_, fault, _)| *fault),
    };
    let by_tag = || BY_TAG.iter().find(|(own, _)| *own == action).map(|(_, tag)| tagged(*tag));
    untagged.or_else(by_tag).unwrap_or_else(|| panic!("{action:?} has no tag"))
}

/// Returns an id for a new item, unless none is left. Older versions can read the item under it, if they know its action.
pub(super) fn free_id(action: Action, taken: impl Iterator<Item = u32> + Clone) -> Option<u32> {
    if let Some(mut ids) = reserved_ids(action) {
        return ids.find(|id| taken.clone().all(|taken| taken != *id));
    }
    let fault = encode(action, 0);
    (taken.max().unwrap_or(0).checked_add(1)?..=u32::MAX).find(|id| by_id(fault, *id).is_none())
}

/// Returns the first id that is reserved for an action, or else 0.
pub(super) fn first_id(action: Action) -> u32 {
    reserved_ids(action).map_or(0, |ids| *ids.start())
}

fn reserved_ids(action: Action) -> Option<RangeInclusive<u32>> {
    BY_ID.iter().find(|(own, ..)| *own == action).map(|(.., ids)| ids.clone())
}

fn by_id(fault: Fault, id: u32) -> Option<Action> {
    BY_ID.iter().find(|(_, own, ids)| ids.contains(&id) && *own == fault).map(|(action, ..)| *action)
}

const fn tag(word: &[u8; 8]) -> Hex {
    Hex(u64::from_be_bytes(*word))
}

/// A reseed has no kind, so no report counts it as a fault.
const fn tagged(salt: Hex) -> Fault {
    Fault::Reseed { domain: Domain::Heal, salt }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::vocabulary::NodeId;

    #[test]
    fn each_action_survives_its_encoding_under_any_id() {
        let plain = [Action::Inject(Fault::Stop), Action::Inject(Fault::Crash), Action::Reseed(Domain::Heal, Hex(7))];
        let edges = BY_ID.iter().flat_map(|(.., ids)| [ids.start() - 1, *ids.start(), *ids.end(), ids.end() + 1]);
        for id in edges.chain([0, u32::MAX]) {
            let of_dependencies = DependencyFault::ALL.map(Action::FailDependency);
            for action in Action::verbs().map(|(action, _)| action).chain(plain).chain(of_dependencies) {
                assert_eq!(decode(encode(action, id), id, &Target::Node(NodeId::node(1))), action, "id {id}");
            }
        }
    }

    #[test]
    fn actions_keep_the_form_of_the_releases_under_their_ids() {
        assert_eq!(encode(Action::ChangeVersion(VersionStep::Upgrade), 12_001), Fault::Stop);
        assert_eq!(encode(Action::Run, 11_001), Fault::Reseed { domain: Domain::Heal, salt: Hex(0) });
        assert_eq!(encode(Action::Inject(Fault::Stop), 20_001), Fault::Stop);
    }

    #[test]
    fn reseed_whose_salt_is_a_tag_stays_a_reseed() {
        for (_, tag) in BY_TAG {
            assert_eq!(decode(tagged(tag), 1, &Target::All), Action::Reseed(Domain::Heal, tag));
        }
    }
}
