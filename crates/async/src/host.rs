//! The engine's side of a hosted program.

use std::collections::{BTreeMap, VecDeque};
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use os::message::{Boot, DiskError, DiskOutput, File, Input, Output, Panic, Pause, Step, StreamOutput, Time as Clocks};
use sim::{Io, NodeId, OperationId, Process, Protocol, Refusal, Request, Time};

use crate::blueprint::{Prepared, prepare};
use crate::ending::{frames_of_program, give_up};
use crate::output::Printed;
use crate::packet::{Bytes, Packet, route};
use crate::record::{Recorded, Stated, Told, interned};
use crate::tcp::Tcp;

/// The vocabulary of hosted programs.
pub struct Vocabulary(PhantomData<()>);

impl Protocol for Vocabulary {
    type Message = Packet;
    type Fact = Stated;
    type Operation = Recorded;
    type Reply = Recorded;
}

/// The time of a packet from a process to itself.
const LOOPBACK: Duration = Duration::from_micros(10);

/// A hosted program, on a node or as a client. It runs in an operating system process of its own, from a boot to the next crash.
pub struct Hosted {
    own: NodeId,
    process: os::Process,
    tcp: Tcp,
    disk: Disk,
    /// The packets from this process to itself.
    looped: VecDeque<(Time, Packet)>,
    /// The events that the program has not seen yet.
    inputs: Vec<Input>,
    /// The time at which the program continues by itself.
    wakes_at: Option<Time>,
    printed: Printed,
    /// The buffers for messages.
    received: Vec<u8>,
}

/// The disk of a node, with the numbers that its process uses.
#[derive(Default)]
struct Disk {
    files: Vec<(u64, sim::File)>,
    syncs: Vec<Sync>,
    /// The errors of writes, by the number of the file, or none for a changed name. As on Linux, the next sync of the file reports
    /// them.
    failures: BTreeMap<Option<u64>, DiskError>,
}

/// A sync that has not ended yet.
struct Sync {
    request: Request,
    file: Option<u64>,
    ticket: u64,
}

impl Process for Hosted {
    type Protocol = Vocabulary;

    fn boot(io: &mut Io<'_, Vocabulary>) -> Result<Hosted, Refusal> {
        let Prepared { process, hosts, briefing } = prepare(io);
        let (mut disk, mut files) = (Disk::default(), Vec::new());
        let names: Vec<String> = io.file_names().map(str::to_owned).collect();
        for (name, number) in names.into_iter().zip(1..) {
            files.push(File { number, bytes: io.surviving(&name).to_vec(), name: name.clone() });
            disk.files.push((number, io.open(&name)));
        }
        io.set_finished(false);
        let boot = Boot { seed: io.draw("process"), time: clocks(io), hosts, files, argument: encode(&briefing) };
        let mut hosted = Hosted {
            own: io.id(),
            process,
            tcp: Tcp::new(io.id(), io.incarnation()),
            disk,
            looped: VecDeque::new(),
            inputs: Vec::new(),
            wakes_at: None,
            printed: Printed::default(),
            received: Vec::new(),
        };
        hosted.exchange(&encode(&boot), io);
        hosted.send_segments(io);
        hosted.printed.end_call();
        Ok(hosted)
    }

    fn on_message(&mut self, from: NodeId, packet: Packet, io: &mut Io<'_, Vocabulary>) {
        self.take(from, packet, io.now());
        self.run(io);
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Vocabulary>) {
        while let Some((_, packet)) = self.looped.pop_front_if(|(due, _)| *due <= io.now()) {
            self.take(self.own, packet, io.now());
        }
        self.tcp.repeat(io.now());
        self.run(io);
    }

    fn on_disk(&mut self, request: Request, result: Result<(), sim::DiskError>, io: &mut Io<'_, Vocabulary>) {
        let error = result.err().map(|error| match error {
            sim::DiskError::Io => DiskError::Io,
            sim::DiskError::NoSpace => DiskError::NoSpace,
        });
        match self.disk.syncs.iter().position(|sync| sync.request == request) {
            Some(index) => {
                let Sync { file, ticket, .. } = self.disk.syncs.swap_remove(index);
                self.inputs.push(Input::Synced { ticket, error: self.disk.failures.remove(&file).or(error) });
                self.run(io);
            }
            None => self.disk.fail(request, error),
        }
    }

    fn next_deadline(&self) -> Option<Time> {
        let looped = self.looped.front().map(|(due, _)| *due);
        [self.wakes_at, self.tcp.deadline(), looped].into_iter().flatten().min()
    }
}

impl Hosted {
    fn take(&mut self, from: NodeId, packet: Packet, now: Time) {
        match packet {
            Packet::Segment(segment) => self.tcp.take(from, segment, now),
            Packet::Datagram { from, to, bytes } => {
                self.inputs.push(Input::Datagram { from, to, bytes: bytes.0.to_vec() });
            }
        }
        self.inputs.extend(self.tcp.take_inputs());
    }

    /// Lets the program run if it has anything to do. It may not care about a packet, such as an acknowledgement.
    fn run(&mut self, io: &mut Io<'_, Vocabulary>) {
        while !self.inputs.is_empty() || self.wakes_at.is_some_and(|wakes_at| wakes_at <= io.now()) {
            let step = Step { time: clocks(io), inputs: std::mem::take(&mut self.inputs) };
            self.exchange(&encode(&step), io);
            // A refused connection is known at once.
            self.inputs.extend(self.tcp.take_inputs());
        }
        self.tcp.acknowledge();
        self.send_segments(io);
        self.printed.end_call();
    }

    /// Lets the program run until it waits, and carries out its actions.
    fn exchange(&mut self, message: &[u8], io: &mut Io<'_, Vocabulary>) {
        if let Err(ended) = self.process.exchange(message, &mut self.received) {
            self.printed.rescue(io);
            match ended.limit() {
                Some((limit, way_out)) => give_up(&limit, way_out, ""),
                None => sim::panic_from("", 0, ended.reason(), ""),
            }
        }
        let pause: Pause = postcard::from_bytes(&self.received).expect("the process sends a `Pause`");
        self.wakes_at = pause.deadline_ns.map(Time::from_nanos);
        // At its first boot, a program can read only what it has just written.
        self.printed.last_read = pause.last_read.filter(|_| io.incarnation() > 1);
        for output in pause.outputs {
            self.carry_out(output, io);
        }
    }

    /// Asks a program that has ended for its backtrace.
    fn backtrace(&mut self) -> String {
        let answer = self.process.exchange(&encode(&Step::default()), &mut self.received).ok();
        let pause = answer.and_then(|()| postcard::from_bytes::<Pause>(&self.received).ok());
        match pause.and_then(|mut pause| pause.outputs.pop()) {
            Some(Output::Backtrace(backtrace)) => frames_of_program(&backtrace),
            _ => String::new(),
        }
    }

    fn carry_out(&mut self, output: Output, io: &mut Io<'_, Vocabulary>) {
        match output {
            Output::Datagram { from, to, bytes } => {
                let (receiver, from) = route(self.own, from, *to.ip());
                let packet = Packet::Datagram { from, to: to.port(), bytes: Bytes(Arc::from(bytes)) };
                receiver.into_iter().for_each(|receiver| self.send(receiver, packet.clone(), io));
            }
            Output::Listen { address } => self.tcp.listen(address),
            Output::Unlisten { port } => self.tcp.unlisten(port),
            Output::Stream { stream, action } => {
                // Facts and messages keep their order: a plan of faults can strike between them.
                let sends = !matches!(action, StreamOutput::Consumed(_));
                self.tcp.act(stream, action, io.now());
                if sends {
                    self.send_segments(io);
                }
            }
            Output::Disk(output) => self.disk.carry_out(output, io),
            Output::Print(text) => self.printed.print(&text, io),
            Output::Tell(message) => self.listen(&message, io),
            Output::Panicked(Panic { message, file, line }) => {
                self.printed.rescue(io);
                let backtrace = if sim::keeps_backtrace() { self.backtrace() } else { String::new() };
                sim::panic_from(&file, line, message, &backtrace);
            }
            Output::Exited { reason } => {
                self.printed.finish(io);
                io.stop(reason);
            }
            Output::Unsupported { limit, way_out } => {
                self.printed.rescue(io);
                give_up(&limit, &way_out, &self.backtrace());
            }
            Output::Backtrace(_) => unreachable!("a program sends its backtrace only on request"),
        }
    }

    /// Takes a message of the program.
    fn listen(&self, message: &[u8], io: &mut Io<'_, Vocabulary>) {
        let id = |ordinal| OperationId { client: self.own, ordinal };
        match postcard::from_bytes(message).expect("the program uses this crate") {
            Told::Fact { label, subject, value } => io.fact(Stated::new(&label, subject, value)),
            Told::Reached(label) => io.reached(interned(&label)),
            Told::Invoked { ordinal, operation } => io.invoke(id(ordinal), operation),
            Told::Responded { ordinal, reply } => io.respond(id(ordinal), reply),
            Told::Finished => io.set_finished(true),
        }
    }

    fn send(&mut self, to: NodeId, packet: Packet, io: &mut Io<'_, Vocabulary>) {
        if to == self.own {
            self.looped.push_back((io.now() + LOOPBACK, packet));
        } else {
            io.send(to, packet);
        }
    }

    fn send_segments(&mut self, io: &mut Io<'_, Vocabulary>) {
        for (to, segment) in self.tcp.take_segments() {
            self.send(to, Packet::Segment(segment), io);
        }
    }
}

impl Disk {
    fn fail(&mut self, request: Request, error: Option<DiskError>) {
        let file = self.files.iter().find(|(_, file)| request.concerns(*file)).map(|(number, _)| *number);
        self.failures.extend(error.map(|error| (file, error)));
    }

    fn file(&self, number: u64) -> sim::File {
        let known = self.files.iter().find(|(known, _)| *known == number);
        known.expect("the process creates a file before it uses it").1
    }

    fn carry_out(&mut self, output: DiskOutput, io: &mut Io<'_, Vocabulary>) {
        match output {
            DiskOutput::Create { file, name } => self.files.push((file, io.open(&name))),
            DiskOutput::Write { file, at, bytes } => drop(io.write(self.file(file), at, &bytes)),
            DiskOutput::Truncate { file, len } => drop(io.truncate(self.file(file), len)),
            DiskOutput::Rename { from, to } => drop(io.rename(&from, &to)),
            DiskOutput::Remove { name } => drop(io.remove(&name)),
            DiskOutput::Sync { file, ticket } => {
                let request = match file {
                    Some(file) => io.sync(self.file(file)),
                    None => io.sync_directory(),
                };
                self.syncs.push(Sync { request, file, ticket });
            }
        }
    }
}

fn clocks(io: &Io<'_, Vocabulary>) -> Clocks {
    Clocks { monotonic_ns: io.now().as_nanos(), wall_ns: io.wall().as_nanos() }
}

fn encode(message: &impl serde::Serialize) -> Vec<u8> {
    postcard::to_allocvec(message).expect("messages are plain data")
}
