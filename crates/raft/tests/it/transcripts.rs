//! Transcripts: text files of commands and their expected output.
//!
//! A transcript is a file in `tests/transcripts`. It begins with its goal, in lines that start with `#`. Lines without
//! indentation are commands (see [`command::Command`]). The indented lines below a command are its expected output.
//! Nothing happens by itself: no message arrives, no write completes and no time passes without a command.
//! [`Cluster`](crate::cluster::Cluster) checks Raft's properties after every step.
//!
//! After an intended change, `UPDATE_TRANSCRIPTS=1 cargo test -p squall-raft` rewrites the files. A test fails when it
//! rewrites its file, so no change goes unnoticed.
//!
//! | module | contents |
//! |---|---|
//! | `script` | a file: its commands and their output |
//! | `command` | the syntax of commands |
//! | `stage` | a cluster that carries out commands |
//! | `render` | events and states as text |

use std::fs;
use std::path::{Path, PathBuf};
use std::thread;

use script::{Line, Script};
use stage::Stage;

mod command;
mod render;
mod script;
mod stage;

/// Relative to the workspace root, for error messages.
const FOLDER: &str = "crates/raft/tests/transcripts";

/// Defines one test per file, named like the file.
macro_rules! transcripts {
    ($($name:ident),* $(,)?) => {
        const NAMES: &[&str] = &[$(stringify!($name)),*];

        $(#[test]
        fn $name() {
            check(stringify!($name));
        })*
    };
}

transcripts! {
    a_candidate_votes_only_for_itself,
    a_change_of_several_voters_needs_both_majorities,
    a_compaction_does_not_empty_the_window,
    a_confirmation_of_an_earlier_leadership_does_not_count,
    a_crash_during_a_compaction_keeps_the_log,
    a_dead_voter_is_not_made_essential,
    a_delayed_append_removes_no_entries,
    a_demoted_voter_counts_until_the_change_ends,
    a_follower_allows_reads_with_the_commit_index_of_its_leader,
    a_follower_refuses_its_reads_in_a_new_term,
    a_follower_without_compacted_entries_gets_a_snapshot,
    a_heartbeat_commits_only_verified_entries,
    a_lagging_target_gets_the_whole_log_first,
    a_late_answer_to_an_earlier_start_allows_no_read,
    a_late_pre_vote_starts_no_second_election,
    a_late_request_for_an_election_is_ignored,
    a_late_snapshot_removes_no_entries,
    a_leader_continues_after_an_unfinished_transfer,
    a_leader_counts_its_own_entry_only_once_it_is_durable,
    a_leader_refuses_pre_votes,
    a_leader_refuses_proposals_beyond_its_limit,
    a_leader_that_is_removed_steps_down,
    a_leader_without_a_quorum_makes_way_for_another,
    a_leader_without_a_quorum_refuses_its_reads,
    a_leader_without_answers_steps_down,
    a_longer_log_of_an_earlier_term_is_not_elected,
    a_lost_part_of_a_snapshot_is_sent_again,
    a_lost_question_is_repeated_with_the_heartbeat,
    a_lost_question_of_a_follower_is_repeated_with_the_heartbeat,
    a_lost_request_for_an_election_is_repeated,
    a_new_leader_allows_reads_after_its_first_commit,
    a_new_leader_changes_no_members_before_its_first_commit,
    a_new_leader_ends_an_unfinished_change,
    a_new_voter_is_a_learner_first,
    a_node_that_hears_a_leader_gives_no_late_vote,
    a_node_whose_removal_is_not_committed_can_win,
    a_partitioned_leader_allows_no_reads,
    a_read_waits_for_a_quorum,
    a_read_waits_for_the_disk_of_the_leader,
    a_refusal_in_a_later_term_ends_a_candidacy,
    a_refused_pre_vote_reveals_a_later_term,
    a_removed_learner_refuses_its_reads,
    a_repeated_change_keeps_the_members,
    a_repeated_part_of_a_snapshot_gets_no_answer,
    a_repeated_transfer_keeps_its_deadline,
    a_repeated_vote_counts_once,
    a_restarted_node_gets_a_snapshot,
    a_retransmission_is_acknowledged_after_the_write,
    a_returning_node_does_not_depose_the_leader,
    a_shorter_log_of_a_later_term_is_elected,
    a_single_node_allows_reads_at_once,
    a_single_node_waits_for_its_own_disk,
    a_slightly_lagging_follower_needs_no_snapshot,
    a_snapshot_contains_the_members,
    a_snapshot_is_restored_only_once_it_is_durable,
    a_snapshot_replaces_conflicting_entries,
    a_snapshot_without_new_entries_is_refused,
    a_stale_rejection_has_no_effect,
    a_torn_write_leaves_a_valid_log,
    a_transfer_needs_no_pre_vote,
    a_transfer_to_no_other_voter_is_refused,
    a_truncated_change_is_undone,
    a_vote_is_durable_before_it_is_sent,
    all_nodes_restart_twice_from_their_snapshots,
    an_append_has_a_limited_number_of_bytes,
    an_inherited_entry_is_committed_with_a_new_one,
    an_old_heartbeat_never_lowers_the_commit_index,
    an_old_write_does_not_make_its_replacement_durable,
    an_overtaken_acknowledgement_never_lowers_the_match,
    bytes_in_flight_are_limited,
    check_quorum_alone_does_not_protect_a_leader,
    entries_beyond_a_full_window_are_sent_together,
    entries_of_a_partitioned_leader_are_replaced,
    figure_7_all_logs_converge_to_the_leaders,
    figure_8_an_old_entry_on_a_majority_may_still_be_lost,
    pre_vote_alone_does_not_protect_an_idle_leader,
    the_third_highest_of_five_match_indices_is_committed,
}

#[test]
fn every_transcript_is_run() {
    let files = fs::read_dir(folder()).expect("the folder of transcripts is readable");
    for file in files {
        let file = file.expect("a readable folder entry").path();
        let name = file.file_stem().and_then(|stem| stem.to_str()).expect("a UTF-8 file name");
        assert!(NAMES.contains(&name), "expected {FOLDER}/{name}.txt in the list of {}", file!());
    }
}

/// Runs a transcript, and fails at the first command with different output, because later output depends on it.
fn check(name: &str) {
    let file = format!("{FOLDER}/{name}.txt");
    let path = folder().join(name).with_extension("txt");
    let text = fs::read_to_string(&path).unwrap_or_else(|error| panic!("{file}: {error}"));
    let mut script = Script::parse(&text).unwrap_or_else(|error| panic!("{file}:{error}"));
    let is_update = is_update();
    let mut stage = Stage::default();
    for Line { number, command, output } in script.commands() {
        let place = format!("{file}:{number}: {command}");
        let received = perform(&mut stage, command, &place).unwrap_or_else(|error| panic!("{place}\n{error}"));
        if is_update {
            *output = received;
        } else if *output != received {
            let (expected, received) = (render::block(output), render::block(&received));
            panic!("{place}\nexpected:\n{expected}received:\n{received}");
        }
    }
    let updated = script.to_string();
    if is_update && updated != text {
        fs::write(&path, updated).expect("a writable transcript");
        panic!("{file} was rewritten: review the diff, and run again without UPDATE_TRANSCRIPTS");
    }
}

fn perform(stage: &mut Stage, command: &str, place: &str) -> Result<Vec<String>, String> {
    let _place = Place(place);
    stage.perform(command.parse()?)
}

/// Prints the current position in the transcript if a node or the cluster panics.
struct Place<'a>(&'a str);

impl Drop for Place<'_> {
    fn drop(&mut self) {
        if thread::panicking() {
            eprintln!("{}", self.0);
        }
    }
}

fn is_update() -> bool {
    #[expect(clippy::disallowed_methods, reason = "golden files change only on request")]
    let variable = std::env::var("UPDATE_TRANSCRIPTS");
    match variable.as_deref() {
        Err(std::env::VarError::NotPresent) => false,
        Ok("1") => true,
        other => panic!("expected UPDATE_TRANSCRIPTS=1 or nothing, received {other:?}"),
    }
}

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/transcripts")
}
