//! Faults that aim at what a server shows of its state: a role, a line of output, an answer, or the work of its operator.
//!
//! Beside the sweep, faults at lines and at responses find no more bugs. Sweeping campaigns keep them, because they have no measurable
//! cost, and `replay --seed` could not repeat a seed that depended on its campaign.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::targets::members;
use super::{Draw, MICROSECOND, MILLISECOND, SECOND};
use crate::case::ids;
use crate::case::model::{Aim, Cue, Item, Moment, Plan, Trigger, When};
use crate::case::parts::{Fault, Point, Target};
use crate::case::stream::Stream;
use crate::vocabulary::{NodeId, PPM, Time};

/// The faults for which the exact moment matters most.
const WEIGHTS: [(Fault, u64); 6] = [
    (Fault::Crash, 4),
    (Fault::Stop, 2),
    (Fault::Pause, 1),
    (Fault::Partition, 1),
    (Fault::IoError, 2),
    (Fault::NoSpace, 1),
];
const LASTS_NS: RangeInclusive<u64> = 10 * MILLISECOND..=8 * SECOND;

/// The most faults at lines in a seed, besides those within commands. Most of them cost a restart.
const AT_LINES_MAX: usize = 8;
const AT_ANSWERS_MAX: usize = 4;
/// TCP repeats an answer after a partition, unless its receiver has given up.
const CUT_NS: RangeInclusive<u64> = 2 * SECOND..=30 * SECOND;
/// With more test commands, a seed gets no more interruptions.
const TESTS_MAX: u64 = 8;

impl Draw<'_> {
    /// Gives a third of the timed faults of one node a role of its group as their target.
    pub(super) fn aim_at_role(&self, item: &mut Item) {
        let (None, Aim::Processes([node])) = (&item.when.trigger, item.aim()) else { return };
        let roles = self.spec.faults.operator.roles.iter().filter(|(_, nodes)| nodes.contains(node));
        let roles: Vec<&str> = roles.map(|(role, _)| role.as_str()).collect();
        let mut stream = self.stream("role", &item.id.to_string());
        if let Some(role) = stream.one_of(&roles).filter(|_| stream.chance(PPM / 3)) {
            item.target = Target::Role(role.to_owned());
        }
    }

    /// A third of the seeds have these. They count lines from the start or the end of a main fault, because a cluster then does what it
    /// seldom does. One counts from a random time, for the work that a server does by itself.
    pub(super) fn faults_at_lines(&self, main: &Plan) -> Vec<Item> {
        let mut stream = self.stream("swarm", "lines");
        if !self.plans.strikes_at_lines || self.style.is_none() || !stream.chance(PPM / 3) {
            return Vec::new();
        }
        let edges: BTreeSet<Time> =
            main.outages().flat_map(|it| [it.start, it.end]).filter(|edge| *edge < main.heal.at_ns).collect();
        let mut starts = Vec::from_iter(edges);
        stream.choose(&mut starts, AT_LINES_MAX);
        starts.insert(0, Time::from_nanos(stream.below(main.heal.at_ns.as_nanos())));
        let draw = |(id, from)| {
            let when = rare_line(&mut stream, None, from, 15);
            self.aimed_fault(&mut stream, id, when, Target::Subject)
        };
        ids::AT_LINES.zip(starts).take(AT_LINES_MAX).filter_map(draw).collect()
    }

    /// In half of the seeds, some nodes carry out a request, and its sender does not learn of it. A fault at a random time seldom hits
    /// that millisecond, and all retries depend on it.
    pub(super) fn faults_at_answers(&self, nodes: &[NodeId], main: &Plan) -> Vec<Item> {
        let mut stream = self.stream("swarm", "answers");
        if !self.plans.strikes_at_answers || self.style.is_none() || stream.chance(PPM / 2) {
            return Vec::new();
        }
        let nodes = members(&mut stream, nodes, AT_ANSWERS_MAX);
        let draw = |(id, node)| {
            let (moment, nth_max) =
                if stream.chance(PPM / 2) { (Moment::SyncedAnswer, 3) } else { (Moment::Answer, 15) };
            let (from, nth) =
                (Time::from_nanos(stream.below(main.heal.at_ns.as_nanos())), stream.octaves(&(1..=nth_max)) as u32);
            let trigger = Trigger { cue: Cue::Moment(moment), node: Some(node), nth, point: Point::Effects(0) };
            let (down_ns, cut_ns) = (stream.octaves(&LASTS_NS), stream.octaves(&CUT_NS));
            let fault = self.one_fault(&mut stream, &[(Fault::Crash, 1), (Fault::Partition, 1)])?;
            let lasts_ns = if fault == Fault::Partition { cut_ns } else { down_ns };
            Some(Item::new(When::on(trigger, from), fault, Target::Subject).lasting_ns(lasts_ns).with_id(id))
        };
        ids::AT_ANSWERS.zip(nodes).filter_map(draw).collect()
    }

    /// In half of the seeds, a fault follows half of the operator's items: after some time, disk requests or lines.
    pub(super) fn interruptions(&self, of_operator: &[Item], nodes: &[NodeId]) -> Vec<Item> {
        let mut stream = self.stream("swarm", "interruptions");
        let is_on = stream.chance(PPM / 2);
        // A seed can have dozens of test commands.
        let commands = of_operator.iter().filter_map(|item| item.action.command());
        let tests = commands.filter_map(|command| self.spec.faults.operator.test_named(command)).count() as u64;
        let draw = |(id, item): (u32, &Item)| {
            if !is_on || stream.chance(PPM / 2) {
                return None;
            }
            if tests > TESTS_MAX && stream.below(tests) >= TESTS_MAX {
                return None;
            }
            // A command can also make other nodes work.
            let own = if let Target::Node(node) = item.target { Some(node) } else { None };
            let (node, from) = (own.filter(|node| nodes.contains(node) && stream.chance(PPM / 3 * 2)), item.when.time);
            // A partition would strike a spared node too.
            let spared = &self.spec.faults.spared;
            let node = if spared.is_empty() { node } else { node.or_else(|| stream.one_of(nodes)) };
            let is_spared = |role: &str| {
                self.spec.faults.operator.roles.iter().any(|(name, ids)| name == role && spared.contains(&ids[0]))
            };
            let (when, target) = match stream.below(3) {
                0 => {
                    let when = When::at(from.plus_nanos(stream.octaves(&(MILLISECOND..=SECOND))));
                    match item.role().filter(|role| !is_spared(role)) {
                        Some(_) => (when, item.target.clone()),
                        None => (when, Target::Node(node.or_else(|| stream.one_of(nodes))?)),
                    }
                }
                1 if self.plans.strikes_at_lines => (rare_line(&mut stream, node, from, 7), Target::Subject),
                _ => (disk_request(&mut stream, node, from), Target::Subject),
            };
            self.aimed_fault(&mut stream, id, when, target)
        };
        ids::INTERRUPTIONS.zip(of_operator).filter_map(draw).collect()
    }

    fn aimed_fault(&self, stream: &mut Stream, id: u32, when: When, target: Target) -> Option<Item> {
        let lasts_ns = Some(stream.octaves(&LASTS_NS));
        Some(Item::new(when, self.one_fault(stream, &WEIGHTS)?, target).lasting_ns(lasts_ns).with_id(id))
    }
}

/// A line either reports what is done, or announces it. So most faults strike a little later.
fn rare_line(stream: &mut Stream, node: Option<NodeId>, from: Time, nth_max: u64) -> When {
    let point = match stream.chance(PPM / 4) {
        true => Point::AfterNs(stream.octaves(&(100 * MICROSECOND..=100 * MILLISECOND))),
        false => Point::Effects(stream.octaves(&(0..=7)) as u32),
    };
    When::on(Trigger { cue: Cue::Line(None), node, nth: stream.octaves(&(1..=nth_max)) as u32, point }, from)
}

fn disk_request(stream: &mut Stream, node: Option<NodeId>, from: Time) -> When {
    let (moment, nth_max) =
        [(Moment::Sync, 15), (Moment::Sync, 15), (Moment::Write, 31), (Moment::Rename, 3)][stream.below(4) as usize];
    let (nth, point) = (stream.octaves(&(1..=nth_max)) as u32, Point::Effects(stream.below(3) as u32));
    When::on(Trigger { cue: Cue::Moment(moment), node, nth, point }, from)
}
