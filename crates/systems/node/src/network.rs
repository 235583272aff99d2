//! The connections between nodes. Each carries frames in one direction, and may lose them.
//!
//! The receiver sends back a byte now and then, and the sender connects again if none arrives. After a long partition,
//! TCP itself can take minutes to repeat a segment.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;

use store::{NodeId, Placement};
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader, BufWriter};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, sleep, timeout};
use tracing::{Instrument, warn};

use crate::frame::{self, Frame, Greeting, MAGIC};
use crate::listener::Listener;
use crate::settings::Settings;

/// The outgoing connections. Dropping it ends all tasks of this module.
pub(crate) struct Network {
    id: NodeId,
    address: String,
    tick: Duration,
    /// The addresses from the settings and from greetings. They override the placement, which a node with a new address
    /// cannot change before it gets answers.
    addresses: BTreeMap<NodeId, String>,
    links: BTreeMap<NodeId, Link>,
    tasks: JoinSet<()>,
}

/// A frame, with the greeting of its connection.
pub(crate) type Arrival = (Arc<Greeting>, Frame);

struct Link {
    address: String,
    frames: mpsc::UnboundedSender<Queued>,
    /// The free bytes of the queue.
    room: Arc<Semaphore>,
    task: AbortHandle,
}

/// The bytes of a frame, and its room in the queue.
type Queued = (Vec<u8>, OwnedSemaphorePermit);
type Queue = mpsc::UnboundedReceiver<Queued>;

/// The most bytes that wait for one peer. A single larger frame fits too.
const QUEUE_BYTES: usize = 16 << 20;
/// The most frames that wait for the driver.
const ARRIVALS_MAX: usize = 1_024;
const CONNECTIONS_MAX: usize = 128;
const KEEPALIVE_INTERVAL: Duration = Duration::from_millis(500);
/// The longest wait for a connection, a greeting or a keepalive.
const IO_TIMEOUT: Duration = Duration::from_secs(2);

impl Network {
    pub(crate) fn start(listener: TcpListener, settings: &Settings) -> (Self, mpsc::Receiver<Arrival>) {
        let (sender, arrivals) = mpsc::channel(ARRIVALS_MAX);
        let mut tasks = JoinSet::new();
        tasks.spawn(accept(listener, settings.id, sender).in_current_span());
        let addresses = settings.peers().map(|(id, address)| (id, address.clone())).collect();
        let (id, address, tick) = (settings.id, settings.peer_address.clone(), settings.tick());
        (Self { id, address, tick, addresses, links: BTreeMap::new(), tasks }, arrivals)
    }

    pub(crate) fn meet(&mut self, greeting: &Greeting) {
        self.addresses.entry(greeting.from).or_default().clone_from(&greeting.address);
    }

    /// Sends a frame, unless the address is unknown or the queue is full.
    pub(crate) fn send(&mut self, to: NodeId, frame: &Frame, placement: &Placement) {
        let placed = placement.members.get(&to).map(|member| &member.profile.peer_address);
        let Some(address) = self.addresses.get(&to).or(placed) else { return };
        if self.links.get(&to).is_none_or(|link| link.address != *address) {
            let (frames, queue) = mpsc::unbounded_channel();
            let greeting = Greeting { from: self.id, to, address: self.address.clone() };
            let task = self.tasks.spawn(keep_connected(address.clone(), greeting, queue, self.tick).in_current_span());
            let room = Arc::new(Semaphore::new(QUEUE_BYTES));
            if let Some(old) = self.links.insert(to, Link { address: address.clone(), frames, room, task }) {
                old.task.abort();
            }
        }
        let (link, bytes) = (&self.links[&to], frame::encode(frame));
        if let Ok(room) = Arc::clone(&link.room).try_acquire_many_owned(bytes.len().min(QUEUE_BYTES) as u32) {
            _ = link.frames.send((bytes, room));
        }
    }
}

async fn keep_connected(address: String, greeting: Greeting, mut queue: Queue, tick: Duration) {
    let mut warnings = Warnings::default();
    while let Some(first) = queue.recv().await {
        if let Err(error) = connect(&address, &greeting, first, &mut queue).await {
            warnings.log(&format!("has no connection to {} at {address}: {error}", greeting.to));
        }
        sleep(tick).await;
        // The store repeats the messages that still matter.
        while queue.try_recv().is_ok() {}
    }
}

async fn connect(address: &str, greeting: &Greeting, first: Queued, queue: &mut Queue) -> io::Result<()> {
    let mut stream = timeout(IO_TIMEOUT, TcpStream::connect(address)).await??;
    stream.set_nodelay(true)?;
    let (reader, writer) = stream.split();
    let mut writer = BufWriter::new(writer);
    writer.write_all(&MAGIC).await?;
    frame::write(&mut writer, &frame::encode(greeting)).await?;
    tokio::select! {
        ended = write_frames(writer, first, queue) => ended,
        Err(error) = expect_keepalives(reader) => Err(error),
    }
}

async fn write_frames(mut writer: BufWriter<WriteHalf<'_>>, first: Queued, queue: &mut Queue) -> io::Result<()> {
    let mut next = Some(first);
    while let Some((bytes, room)) = next {
        frame::write(&mut writer, &bytes).await?;
        // The next frame may need the whole queue.
        drop(room);
        if queue.is_empty() {
            writer.flush().await?;
        }
        next = queue.recv().await;
    }
    Ok(())
}

async fn expect_keepalives(mut reader: ReadHalf<'_>) -> io::Result<Infallible> {
    loop {
        timeout(IO_TIMEOUT, reader.read_u8()).await??;
    }
}

async fn accept(listener: TcpListener, id: NodeId, arrivals: mpsc::Sender<Arrival>) {
    let (listener, mut connections) = (Listener::new(listener, CONNECTIONS_MAX), JoinSet::new());
    let mut warnings = Warnings::default();
    loop {
        tokio::select! {
            (stream, slot) = listener.accept() => {
                connections.spawn(receive(stream, slot, id, arrivals.clone()));
            }
            Some(ended) = connections.join_next() => ended.into_iter().flatten().for_each(|line| warnings.log(&line)),
        }
    }
}

/// Returns a warning if the peer has sent garbage.
async fn receive(
    mut stream: TcpStream,
    _slot: OwnedSemaphorePermit,
    id: NodeId,
    arrivals: mpsc::Sender<Arrival>,
) -> Option<String> {
    let peer = stream.peer_addr().ok()?.ip();
    let (reader, writer) = stream.split();
    let ended = tokio::select! {
        ended = read_frames(BufReader::new(reader), id, arrivals) => ended,
        Err(error) = send_keepalives(writer) => Err(error),
    };
    let error = ended.err().filter(|error| error.kind() == ErrorKind::InvalidData)?;
    Some(format!("closed a connection from {peer}: {error}"))
}

async fn read_frames(
    mut reader: BufReader<ReadHalf<'_>>,
    id: NodeId,
    arrivals: mpsc::Sender<Arrival>,
) -> io::Result<()> {
    let greeting = Arc::new(timeout(IO_TIMEOUT, frame::read_greeting(&mut reader, id)).await??);
    while arrivals.send((Arc::clone(&greeting), frame::read(&mut reader).await?)).await.is_ok() {}
    Ok(())
}

async fn send_keepalives(mut writer: WriteHalf<'_>) -> io::Result<Infallible> {
    loop {
        sleep(KEEPALIVE_INTERVAL).await;
        writer.write_u8(0).await?;
    }
}

/// The times of recent warnings. A peer connects again at each tick, and would flood the log.
#[derive(Default)]
struct Warnings(BTreeMap<String, Instant>);

impl Warnings {
    fn log(&mut self, line: &str) {
        self.0.retain(|_, time| time.elapsed() < Duration::from_secs(60));
        if !self.0.contains_key(line) {
            warn!("{line}");
            self.0.insert(line.to_owned(), Instant::now());
        }
    }
}
