//! Carries out the outputs of a program's step.

use os::disk::DiskOutput;
use os::message::{Exit, JobId, JobOutput, Output, Panic, Subject, killed_by, signal_text};
use os::shared::Act;
use sim::{Io, Mistake, NodeId, Obstacle, OperationId, Process, Remark, interned, set_unserved};

use super::containers::RunningContainerGuard;
use super::conversations::SegmentMessages;
use super::event::ServerEvent;
use super::listener::OutputEvent;
use super::{Hosted, connections, contacts, delays, hidden_files, obstacles, script, visit};
use crate::checks::assertions::pass_goal;
use crate::diagnostics::ending::{give_up, shortened};
use crate::record::{ProgramFact, ProgramMessage, is_returned};
use crate::vocabulary::Vocabulary;
use crate::vocabulary::wire::{self, PacketDestination};

/// The exit code of a shell or a container whose program is missing.
const NOT_FOUND: u8 = 127;

const CHANGED_CAPTURE: &str = "has changed a value that its closure captures, such as an `Arc<Mutex<_>>`. Each process has a private \
                               copy, so neither the other nodes nor the test see that change: report observations with `fact` and \
                               check them with `each_fact`, or create the value inside the closure";

impl Hosted {
    pub(super) fn carry_out(&mut self, output: Output, io: &mut Io<'_, Vocabulary>) {
        self.show(OutputEvent::Output(&output), io);
        self.supervision.iter_mut().for_each(|it| it.supervisor.on_output(&output, io));
        if matches!(
            output,
            Output::Exited(_) | Output::Killed { .. } | Output::Unsupported { .. } | Output::Deadlocked { .. }
        ) {
            self.fail_by_any_report(io);
        }
        if let (Output::Print(..) | Output::Exited(_) | Output::Killed { .. }, Some(points)) = (&output, &self.points) {
            points.on_sign_of_life(io);
        }
        match output {
            Output::Counts { sockets, threads } => self.points.iter().for_each(|it| it.on_counts(sockets, threads)),
            Output::Packet(packet) => self.send(packet, io),
            Output::Message(write) => {
                if let Some((points, conversations)) = self.points.as_mut().zip(self.conversations.as_ref()) {
                    points.on_write(&write, conversations, io);
                }
            }
            Output::Work(work) => self.points.iter().for_each(|points| points.on_work(&work, io)),
            Output::Transaction(_) if self.experiment.as_mut().is_some_and(|it| it.holds_transaction()) => {}
            Output::Transaction(path) => self.points.iter().for_each(|points| points.on_transaction(&path, io)),
            Output::Database(files) => self.experiment.iter().for_each(|it| it.on_database(&files, io)),
            Output::Absent(feature) => io.meet(Obstacle::Absent(feature)),
            Output::OutsideName(name) => io.meet(Obstacle::OutsideName(name)),
            Output::Exhausted(quota) => io.meet(obstacles::of_limit(quota)),
            Output::Disk(output) => {
                if let DiskOutput::Failed(file, _) = output {
                    self.exit_policy.on_disk_error(file);
                }
                self.states.activity.on_disk(&output, io);
                self.show_write(&output);
                self.points.iter_mut().for_each(|points| points.on_disk(&output, io));
                self.disk.carry_out(output, io.file_system());
            }
            Output::Shared(report) => {
                if let Act::Change(change) = &report.act {
                    self.states.activity.on_disk(change, io);
                    self.show_write(change);
                    self.points.iter_mut().for_each(|points| points.on_shared(&report.path, change, io));
                }
                self.share.as_ref().expect("only a shared mount has reports").take(*report, io);
            }
            Output::Print(stream, text) => {
                self.printed.print(&text, io);
                self.visible.iter_mut().for_each(|visible| visible.on_print(stream, &text));
                self.explain_missing(&text, io);
                let circumstances = self.circumstances();
                self.errors.iter_mut().for_each(|errors| errors.hear(stream, &text, circumstances, io));
                self.scanner.iter_mut().for_each(|scanner| scanner.hear(stream, &text, io.now()));
                // A supervisor could take a line of the report for a bad answer, and end the run first.
                if self.report().is_none() {
                    self.supervision.iter_mut().for_each(|supervision| supervision.hear(stream, &text, io));
                }
            }
            Output::Job(visit::JOB, output) => visit::hear(output, io),
            Output::Job(job, output) => self.hear_job(job, &output, io),
            Output::Listening { address, .. } => {
                self.states.activity.on_port();
                self.states.first_starts.on_port(io);
                self.presence.iter_mut().for_each(RunningContainerGuard::on_port);
                self.tell(ServerEvent::Port(address), io);
            }
            Output::Delayed(delayed) if sim::takes_notes() => {
                self.printed.remark(Remark::Delay { text: delays::describe(&delayed) }, io)
            }
            Output::Call(_)
            | Output::Delayed(_)
            | Output::Concurrent { .. }
            | Output::Stacks(_)
            | Output::Scheduled => {}
            Output::Asserted(text) => {
                if self.assertions.hear(&text, &self.states.malformed_records, io) {
                    self.supervision.iter_mut().for_each(|it| it.supervisor.on_setup(io));
                }
            }
            Output::Tell(message) => self.listen(&message, io),
            Output::Panicked(panic) => self.fail(panic, io),
            // The crash of a test is a result, which a shell passes on as an exit code.
            Output::Killed { signal } if self.seed_of_tests().is_some() => {
                self.exit(Exit::new(format!("was killed by {}", signal_text(signal)), 128 + signal as u8), io);
            }
            Output::Killed { signal } if self.exit_policy.excuses_death_by(signal) => {
                self.end_program(io);
                io.stop("SIGTERM has no handler");
            }
            Output::Killed { signal } if self.exit_policy.excuses_all() => {
                self.end_program(io);
                io.stop_to_restart(killed_by(signal));
            }
            // A linked program aborts only for a bug.
            Output::Killed { signal } if self.scanner.is_some() && self.exit_policy.excuses_abort(signal) => {
                self.end_program(io);
                io.stop_with_error(killed_by(signal));
            }
            Output::Killed { signal } => {
                self.errors.iter_mut().for_each(|errors| errors.on_killed(signal, io));
                self.fail(Panic { message: killed_by(signal), ..Panic::default() }, io)
            }
            Output::Exited(exit) => self.exit(exit, io),
            Output::ChildKilled { id, name, signal } => {
                self.printed.remark(Remark::ChildKilled { pid: id, name, by: signal_text(signal) }, io);
            }
            Output::Child(child) => {
                let circumstances = self.circumstances();
                self.errors.iter_mut().for_each(|errors| errors.on_child(&child, circumstances, io));
                self.tell(ServerEvent::Child(child), io);
            }
            // What has started before is no mistake in the scenario: the program has lost its own file.
            Output::CannotStart { subject, reason, .. }
                if self.supervision.as_ref().is_some_and(|it| it.supervisor.has_started_before(&subject, io)) =>
            {
                if !matches!(subject, Subject::Job(_)) {
                    self.exit(Exit::new(reason, NOT_FOUND), io);
                }
            }
            Output::CannotStart { subject: Subject::Job(_), .. } if self.is_visited => {}
            Output::CannotStart { subject, reason, way_out } => self.keys.refuse(&subject, &reason, &way_out, io.now()),
            Output::Unsupported { limit, way_out } => {
                self.printed.rescue(io);
                give_up(&limit, &way_out, &self.backtrace());
            }
            Output::ChangedCapture => sim::refuse(Mistake::InTest(format!("{} {CHANGED_CAPTURE}", io.id()))),
            Output::Deadlocked { waits, identity } => {
                self.printed.rescue(io);
                if sim::takes_notes() {
                    for text in Hosted::threads(self) {
                        sim::remark(Remark::ThreadWaits { text });
                    }
                }
                sim::fail_by_deadlock(&shortened(waits), identity);
            }
            Output::Backtrace(_) | Output::Remains(_) | Output::Threads(_) => {
                unreachable!("a node sends these only on request")
            }
        }
    }

    fn show_write(&mut self, change: &DiskOutput) {
        if let (DiskOutput::Write(file, at, bytes), Some(supervision)) = (change, &mut self.supervision) {
            supervision.supervisor.on_write(*file, *at, bytes);
        }
    }

    fn explain_missing(&mut self, text: &[u8], io: &mut Io<'_, Vocabulary>) {
        let hints = self.search_path.as_mut().map(|search_path| search_path.hear(text));
        self.give_hints(hints.unwrap_or_default(), io);
        let name = self.hidden_files.as_mut().and_then(|hidden| hidden.hear(text));
        self.explain_hidden(name, io);
    }

    pub(super) fn explain_hidden(&mut self, name: Option<String>, io: &mut Io<'_, Vocabulary>) {
        let Some(name) = name else { return };
        self.show(OutputEvent::Hidden(&name), io);
        self.give_hints(vec![hidden_files::hint(&name)], io);
    }

    pub(super) fn give_hints(&mut self, hints: Vec<String>, io: &mut Io<'_, Vocabulary>) {
        for hint in hints {
            self.show(OutputEvent::Hint(&hint), io);
            self.printed.remark(Remark::Hint { text: hint }, io);
        }
    }

    /// The exit code of a job would explain less than its sanitizer's report, so the supervisor learns no more of such a job.
    fn hear_job(&mut self, job: JobId, output: &JobOutput, io: &mut Io<'_, Vocabulary>) {
        if let JobOutput::Print(_, text) = output {
            self.explain_missing(text, io);
        }
        if !self.scanner.as_mut().is_some_and(|scanner| scanner.hear_job(job, output, io.now())) {
            self.supervision.iter_mut().for_each(|it| it.supervisor.on_job(job, output, io));
        } else if let JobOutput::Print(_, text) = output {
            self.printed.print(text, io);
        }
    }

    fn send(&mut self, packet: os::packet::Packet, io: &mut Io<'_, Vocabulary>) {
        if let (os::packet::Packet::Segment(peer, segment), Some(experiment)) = (&packet, &mut self.experiment)
            && experiment.intercepts(*peer, segment, io)
        {
            return;
        }
        if let (os::packet::Packet::Segment(peer, segment), Some(supervision)) = (&packet, &mut self.supervision) {
            if supervision.supervisor.intercepts(*peer, segment, true, io) {
                return;
            }
            supervision.supervisor.on_segment(*peer, segment, true, io);
        }
        self.transmit(packet, io);
    }

    pub(super) fn transmit(&mut self, packet: os::packet::Packet, io: &mut Io<'_, Vocabulary>) {
        self.contacts.iter_mut().for_each(|contacts| contacts.on_send(&packet, &self.addresses, io));
        if matches!(packet, os::packet::Packet::Datagram(_)) && contacts::has_data(&packet) {
            self.supervision.iter_mut().for_each(|it| it.supervisor.on_data(io));
        }
        if let (os::packet::Packet::Datagram(datagram), Some(points)) = (&packet, &self.points) {
            points.on_datagram(datagram, io);
        }
        let mut decoded = SegmentMessages::default();
        if let (os::packet::Packet::Segment(peer, segment), Some(conversations)) = (&packet, &self.conversations) {
            decoded = conversations.on_send(*peer, segment, io);
            if matches!(segment.content, os::packet::Content::Finish | os::packet::Content::Reset) {
                self.states.vanished_clients.on_close(segment.connection.fingerprint(), io);
            }
            if let Some(points) = &mut self.points {
                points.on_segment(*peer, segment, &decoded, io);
            }
        }
        if contacts::is_answer(&packet) {
            io.answers(std::mem::take(&mut self.has_synced));
        }
        if let os::packet::Packet::Segment(peer, segment) = &packet {
            self.addresses
                .owner(*peer)
                .into_iter()
                .for_each(|receiver| self.states.client_connections.on_send(receiver, segment, io));
        }
        match wire::outgoing(packet, &self.addresses) {
            Some((PacketDestination::One(receiver), packet)) => {
                connections::follow(receiver, &packet, &decoded.messages, io);
                self.captions.on_send(&packet, io);
                io.send(receiver, packet);
            }
            Some((PacketDestination::All, packet)) => {
                let others: Vec<NodeId> =
                    io.nodes().iter().chain(io.clients()).copied().filter(|id| *id != self.own).collect();
                others.into_iter().for_each(|receiver| io.send(receiver, packet.clone()));
            }
            None => {}
        }
    }

    /// Takes a message of the program.
    fn listen(&mut self, message: &[u8], io: &mut Io<'_, Vocabulary>) {
        let id = |ordinal| OperationId { client: self.own, ordinal };
        match postcard::from_bytes(message).expect("the program uses this crate") {
            ProgramMessage::Fact { label, subject, value } => {
                let fact = ProgramFact::new(&label, subject, value);
                self.visible.iter_mut().for_each(|visible| visible.on_fact(&fact));
                io.fact(fact);
            }
            ProgramMessage::Reached(label) => {
                io.reached(interned(&label));
                pass_goal(&label, io);
            }
            ProgramMessage::Invoked { ordinal, operation } => {
                set_unserved(true, io);
                io.invoke(id(ordinal), operation);
            }
            ProgramMessage::Responded { ordinal, reply } => {
                if is_returned(&reply) {
                    set_unserved(false, io);
                }
                io.respond(id(ordinal), reply);
            }
            ProgramMessage::Finished => io.set_finished(true),
            ProgramMessage::Restart(reason) => io.stop_to_restart(reason),
            ProgramMessage::Script(request) => script::on_request(request, io),
        }
    }
}
