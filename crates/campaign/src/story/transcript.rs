//! The last lines that the servers of a failing run have printed. They tell what a server was doing at a fault, and with the thing that was lost.

use std::collections::VecDeque;
use std::time::Duration;

use sim::{NodeId, Record, Time};

use crate::text::plain;

const LINES_MAX: usize = 20_000;
const LINE_BYTES_MAX: usize = 240;

/// An older line says nothing about the moment of a fault.
const RECENT: Duration = Duration::from_secs(1);

/// An id in more lines is that of a server or a session, and not of one job.
const MENTIONS_MAX: usize = 16;

/// A shorter word, such as `c1` or `200`, is in any log.
const ID_BYTES_MIN: usize = 5;

#[derive(Default)]
pub(super) struct Transcript(VecDeque<Printed>);

pub(super) struct Printed {
    pub(super) time: Time,
    pub(super) event: u64,
    pub(super) node: NodeId,
    pub(super) text: String,
}

impl Transcript {
    pub(super) fn observe(&mut self, record: &Record) {
        let Some((node, line)) = record.node.filter(|node| !node.is_client()).zip(record.printed_line()) else {
            return;
        };
        if !line.contains(char::is_alphabetic) {
            return;
        }
        if self.0.len() == LINES_MAX {
            self.0.pop_front();
        }
        let text = plain(line[..line.floor_char_boundary(LINE_BYTES_MAX)].trim());
        self.0.push_back(Printed { time: record.time, event: record.event, node, text });
    }

    /// Returns the line that a node has printed just before this event.
    pub(super) fn before(&self, node: NodeId, event: u64, time: Time) -> Option<&Printed> {
        let last = self.0.iter().rev().find(|line| line.node == node && line.event <= event)?;
        (time - last.time <= RECENT).then_some(last)
    }

    /// Returns the lines with the first id of a text that servers have printed a few times, such as `job-17` in `job-17 is lost`.
    pub(super) fn about(&self, text: &str) -> Vec<&Printed> {
        let mentions = |id: &str| {
            let has_id = |line: &&Printed| line.text.contains(id) && words(&line.text).any(|word| word == id);
            Vec::from_iter(self.0.iter().filter(has_id).take(MENTIONS_MAX + 1))
        };
        let mut all = words(text).filter(|word| is_id(word)).take(MENTIONS_MAX).map(mentions);
        all.find(|lines| (1..=MENTIONS_MAX).contains(&lines.len())).unwrap_or_default()
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|it: char| !it.is_alphanumeric() && !matches!(it, '-' | '_'))
}

fn is_id(word: &str) -> bool {
    word.len() >= ID_BYTES_MIN && word.contains(|it: char| it.is_ascii_digit())
}
