//! The asynchronous I/O of `io_setup`: contexts, their rings of completions, and the requests that have yet to complete.
//!
//! A ring is memory of the program, and has the only copy of its head. Seastar and fio take completions from it without a call.

use std::rc::Rc;

use super::Kernel;
use super::base::Id;
use super::base::events::{BROKEN, CLOSED};
use super::error::{EAGAIN, EINVAL, Error};
use super::files::host::Mirror;
use super::machine::Kind;
use super::mm::PAGE_LEN;
use super::process::ProcessId;
use super::process::threads::Awaited;
use crate::disk::{FileId, Scope};

/// `aio-max-nr`: the most requests for which all contexts together may ask.
pub const RESERVED_MAX: u32 = 65_536;

/// The length of an `io_event`, and of the header of a ring.
pub const EVENT_LEN: usize = 32;
/// The positions of two fields in that header.
const HEAD: u64 = 8;
const TAIL: u64 = 12;
const MAGIC: u32 = 0xa10a_10a1;

#[derive(Default)]
pub struct Aio {
    contexts: Vec<Context>,
    requests: Vec<Request>,
}

struct Context {
    id: Id,
    owner: ProcessId,
    /// That of the ring. The program names the context by it.
    address: usize,
    /// Its place in the table of its process. The ring begins with it.
    number: u32,
    ring: Rc<dyn Mirror>,
    reserved: u32,
    tail: u32,
}

/// A request from its submission on.
pub struct Submission {
    pub context: Id,
    pub object: Id,
    /// The `eventfd` that counts its completion.
    pub counter: Option<Id>,
    /// The number and the address by which the program knows it.
    pub data: u64,
    pub address: usize,
}

struct Request {
    id: Id,
    owner: ProcessId,
    submission: Submission,
    state: State,
}

#[derive(Clone, Copy)]
enum State {
    /// Its thread is still in `io_submit`.
    Submitting,
    /// It has this result once the sync succeeds.
    Syncing { file: FileId, ticket: u64, result: usize },
    /// It waits for any of these events of `poll`.
    Polling(u32),
}

/// The length of the ring for so many requests, as on a machine with one processor.
pub fn ring_len(reserved: u32) -> usize {
    ((2 * reserved.max(4) as usize + 3) * EVENT_LEN).next_multiple_of(PAGE_LEN)
}

impl Context {
    /// One of them always stays empty.
    fn slots(&self) -> u32 {
        (ring_len(self.reserved) / EVENT_LEN - 1) as u32
    }

    fn head(&self) -> u32 {
        let mut head = [0; 4];
        self.ring.read_at(HEAD, &mut head).expect("memory can be read");
        u32::from_ne_bytes(head) % self.slots()
    }

    /// The number of completions from a head on.
    fn filled(&self, head: u32) -> u32 {
        (self.tail + self.slots() - head) % self.slots()
    }
}

fn position(slot: u32) -> u64 {
    u64::from(slot + 1) * EVENT_LEN as u64
}

impl Aio {
    /// `aio-nr`.
    pub fn reserved(&self) -> u32 {
        self.contexts.iter().map(|context| context.reserved).sum()
    }

    pub fn mirrors(&self) -> impl Iterator<Item = &dyn Mirror> {
        self.contexts.iter().map(|context| &*context.ring)
    }

    /// Whether a completion can come without any thread.
    pub fn is_busy(&self) -> bool {
        !self.requests.is_empty()
    }

    pub fn awaits_disk(&self) -> bool {
        self.requests.iter().any(|request| matches!(request.state, State::Syncing { .. }))
    }

    pub fn has_requests(&self, context: Id) -> bool {
        self.requests.iter().any(|request| request.submission.context == context)
    }

    /// Fails unless the ring has room for the completion of one more request.
    pub fn check_room(&self, id: Id) -> Result<(), Error> {
        let context = self.context(id)?;
        let promised = self.requests.iter().filter(|request| request.submission.context == id).count() as u32;
        if context.filled(context.head()) + promised < context.slots() - 1 { Ok(()) } else { Err(EAGAIN) }
    }

    /// Takes up to `count` completions, and returns their number. They stay in the ring if `deliver` fails.
    pub fn take(&self, id: Id, count: usize, deliver: impl FnOnce(&[u8]) -> Result<(), Error>) -> Result<usize, Error> {
        let context = self.context(id)?;
        let (head, slots) = (context.head(), context.slots());
        let count = count.min(context.filled(head) as usize);
        if count > 0 {
            let mut events = vec![0; count * EVENT_LEN];
            let (first, wrapped) = events.split_at_mut(count.min((slots - head) as usize) * EVENT_LEN);
            context.ring.read_at(position(head), first).and(context.ring.read_at(position(0), wrapped))?;
            deliver(&events)?;
            context.ring.write_at(HEAD, &((head + count as u32) % slots).to_ne_bytes());
        }
        Ok(count)
    }

    /// Another thread can destroy a context in the middle of a call.
    fn context(&self, id: Id) -> Result<&Context, Error> {
        self.contexts.iter().find(|context| context.id == id).ok_or(EINVAL)
    }

    fn request(&mut self, id: Id) -> &mut Request {
        self.requests.iter_mut().find(|request| request.id == id).expect("a request lasts as long as its submitter")
    }

    /// The requests that wait for the events of an object.
    fn polls(&self, is_meant: impl Fn(&Submission) -> bool) -> Vec<Id> {
        let polls = self.requests.iter().filter(|it| matches!(it.state, State::Polling(_)) && is_meant(&it.submission));
        polls.map(|request| request.id).collect()
    }
}

impl Kernel {
    /// Adds a context to the running process. The program sees `ring`, which has [its length](ring_len), at `address`.
    pub fn open_context(&mut self, address: usize, ring: Rc<dyn Mirror>, reserved: u32) {
        let owner = self.process.ties.id;
        let is_free = |number: &u32| self.aio.contexts.iter().all(|it| (it.owner, it.number) != (owner, *number));
        let number = (0..=RESERVED_MAX).find(is_free).expect("each context reserves a request");
        let context = Context { id: self.machine.base.new_id(), owner, address, number, ring, reserved, tail: 0 };
        let header = [number, context.slots(), 0, 0, MAGIC, 1, 0, EVENT_LEN as u32];
        context.ring.write_at(0, header.map(u32::to_ne_bytes).as_flattened());
        self.aio.contexts.push(context);
    }

    /// Returns the context that the running process has at an address, with the number that the memory there shows. A child inherits none.
    pub fn find_context(&self, address: usize, number: u32) -> Result<Id, Error> {
        let is_meant = |it: &&Context| (it.owner, it.address, it.number) == (self.process.ties.id, address, number);
        Ok(self.aio.contexts.iter().find(is_meant).ok_or(EINVAL)?.id)
    }

    /// Lets a context follow its ring, if `mremap` has moved one.
    pub fn move_context(&mut self, from: usize, to: usize) {
        let moved = self.aio.contexts.iter_mut().filter(|it| (it.owner, it.address) == (self.process.ties.id, from));
        moved.for_each(|context| context.address = to);
    }

    /// Ends a context and its polls. Its syncs go on. Returns the length of its ring.
    pub fn close_context(&mut self, id: Id) -> usize {
        let closed = self.aio.contexts.extract_if(.., |context| context.id == id).next();
        self.aio.polls(|it| it.context == id).into_iter().for_each(|poll| self.complete(poll, Ok(0)));
        self.wake(Awaited::Completion(id));
        ring_len(closed.expect("the caller has found it").reserved)
    }

    /// Ends those of the running process, whose threads have ended in the middle of their calls.
    pub(super) fn close_contexts(&mut self) {
        while let Some(id) = self.aio.contexts.iter().find(|it| it.owner == self.process.ties.id).map(|it| it.id) {
            self.close_context(id);
        }
        let owner = self.process.ties.id;
        let is_orphan = |it: &&Request| matches!(it.state, State::Submitting) && it.owner == owner;
        while let Some(id) = self.aio.requests.iter().find(is_orphan).map(|request| request.id) {
            self.withdraw(id);
        }
    }

    /// Adds a request, which keeps its objects open. The caller decides how it goes on.
    pub fn begin_request(&mut self, submission: Submission) -> Id {
        submission.counter.into_iter().chain([submission.object]).for_each(|object| self.machine.hold(object));
        let (id, owner) = (self.machine.base.new_id(), self.process.ties.id);
        self.aio.requests.push(Request { id, owner, submission, state: State::Submitting });
        id
    }

    /// Ends a request without a completion.
    pub fn withdraw(&mut self, id: Id) {
        let request = self.aio.requests.extract_if(.., |request| request.id == id).next();
        let Submission { context, object, counter, .. } = request.expect("a request ends once").submission;
        counter.into_iter().chain([object]).for_each(|object| self.machine.release(object));
        self.wake(Awaited::Completion(context));
    }

    /// Ends a request, and tells the program.
    pub fn complete(&mut self, id: Id, result: Result<usize, Error>) {
        let Submission { context, counter, data, address, .. } = self.aio.request(id).submission;
        if let Some(context) = self.aio.contexts.iter_mut().find(|it| it.id == context) {
            let event = [data, address as u64, result.unwrap_or_else(Error::register) as u64, 0];
            context.ring.write_at(position(context.tail), event.map(u64::to_ne_bytes).as_flattened());
            context.tail = (context.tail + 1) % context.slots();
            context.ring.write_at(TAIL, &context.tail.to_ne_bytes());
        }
        if let Some(id) = counter
            && let (Kind::Event(counter), _, base) = self.machine.parts(id)
        {
            counter.signal(id, base);
        }
        self.withdraw(id);
    }

    /// Lets a request complete when the disk has synced its file.
    pub fn complete_after_sync(&mut self, id: Id, scope: Scope, result: usize) {
        let file = self.machine.file(self.aio.request(id).submission.object).expect("the submitter has checked");
        match self.machine.files.start_sync(file, scope, &mut self.machine.base) {
            Ok(Some(ticket)) => self.aio.request(id).state = State::Syncing { file, ticket, result },
            ended => self.end_sync(id, ended.and(Ok(result))),
        }
    }

    /// Takes the answer of the disk, if a request waits for it.
    pub(super) fn complete_sync(&mut self, answered: u64) {
        let waiting = self.aio.requests.iter().find_map(|request| match request.state {
            State::Syncing { file, ticket, result } if ticket == answered => Some((request.id, file, result)),
            _ => None,
        });
        if let Some((id, file, result)) = waiting {
            let result = self.machine.files.end_sync(file, answered).and(Ok(result));
            self.end_sync(id, result);
        }
    }

    /// As `fsync` does, it also reports an earlier failure that its open file has not seen.
    fn end_sync(&mut self, id: Id, result: Result<usize, Error>) {
        let (Kind::File(open), files, _) = self.machine.parts(self.aio.request(id).submission.object) else {
            unreachable!("only a file has syncs")
        };
        let earlier = files.take_failure(open);
        self.complete(id, result.and_then(|result| earlier.and(Ok(result))));
    }

    /// Lets a request complete as soon as its object has any of these events.
    pub fn complete_at_events(&mut self, id: Id, events: u32) {
        self.aio.request(id).state = State::Polling(events | BROKEN | CLOSED);
        self.complete_if_ready(id);
    }

    /// Looks at the requests that poll an object, after its change.
    pub(super) fn complete_polls(&mut self, object: Id) {
        self.aio.polls(|it| it.object == object).into_iter().for_each(|poll| self.complete_if_ready(poll));
    }

    fn complete_if_ready(&mut self, id: Id) {
        let Request { submission, state: State::Polling(wanted), .. } = self.aio.request(id) else { return };
        let events = *wanted & self.machine.readiness(submission.object);
        if events != 0 {
            self.complete(id, Ok(events as usize));
        }
    }

    /// Ends the request at an address. As on Linux, only a poll can be cancelled.
    pub fn cancel(&mut self, context: Id, address: usize) -> Result<(), Error> {
        let polls = self.aio.polls(|it| it.context == context && it.address == address);
        polls.first().map(|poll| self.complete(*poll, Ok(0))).ok_or(EINVAL)
    }
}
