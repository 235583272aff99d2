//! Five async programs that send each other heartbeats: under our simulation, under turmoil, and as bare tasks.

use std::io;
use std::time::Duration;

use sim::{Expansion, Faults, Hex, RunOptions, Time};
use squall_async::{ProgramContext, Scenario, program};
use tokio::sync::mpsc;
use tokio::time::{MissedTickBehavior, interval, sleep};

use crate::row::Results;
use crate::turns::{Effort, in_turns, unit_ns};

const NAMES: [&str; 5] = ["n1", "n2", "n3", "n4", "n5"];
const PORT: u16 = 9000;
const INTERVAL: Duration = Duration::from_millis(100);

/// Heartbeats in a virtual second: five programs send to four others, ten times.
const BEATS: u64 = 5 * 4 * 10;

/// The program, once with each type of socket.
macro_rules! heartbeats {
    ($name:ident, $socket:ty) => {
        async fn $name(own: &str) -> io::Result<()> {
            let socket = <$socket>::bind(("0.0.0.0", PORT)).await?;
            let mut beats = interval(INTERVAL);
            beats.set_missed_tick_behavior(MissedTickBehavior::Delay);
            let mut received = [0; 16];
            loop {
                tokio::select! {
                    _ = beats.tick() => for peer in NAMES.iter().filter(|peer| **peer != own) {
                        socket.send_to(own.as_bytes(), (*peer, PORT)).await?;
                    },
                    beat = socket.recv_from(&mut received) => drop(beat?),
                }
            }
        }
    };
}

heartbeats!(on_tokio, tokio::net::UdpSocket);
heartbeats!(on_turmoil, turmoil::net::UdpSocket);

/// Returns the program under our simulation. In a copy of this process it does not return, but runs a node.
pub(crate) fn hosted() -> Scenario {
    let count = NAMES.len() as u16;
    program("bench/heartbeats", async |place: ProgramContext| on_tokio(&place.host().name).await)
        .nodes(count..=count)
        .scenario(|builder| builder.faults(Faults::none()))
        .build()
}

/// Measures the wall time of one virtual second.
///
/// # Panics
/// If a program fails.
pub(crate) fn measure(Effort { events, rounds }: Effort) -> Results {
    let hosted = hosted();
    let seconds = (events / 20_000).max(1);
    let mut case = hosted.spec().expand(Hex(1), &Expansion::default());
    case.plan.heal.at_ns = Time::from_nanos(seconds * 1_000_000_000);
    let run_hosted = || {
        let outcome = hosted.run(&case, &mut RunOptions::default()).expect("the case belongs to the scenario");
        assert!(outcome.activity.messages >= BEATS * seconds, "heartbeats are missing: {outcome:?}");
    };
    let row = in_turns("a virtual second of five programs".into(), &["turmoil", "bare tasks"], rounds, || {
        [
            unit_ns(seconds, run_hosted),
            unit_ns(seconds, || run_turmoil(seconds)),
            unit_ns(seconds, || run_tasks(seconds)),
        ]
    });
    [row].into_iter().collect()
}

fn run_turmoil(seconds: u64) {
    let duration = Duration::from_secs(seconds);
    let mut turmoil = turmoil::Builder::new().simulation_duration(duration * 2).build();
    for name in NAMES {
        turmoil.host(name, move || async move { Ok(on_turmoil(name).await?) });
    }
    while turmoil.elapsed() < duration {
        turmoil.step().expect("no host fails");
    }
}

/// The floor has channels in place of sockets, and the paused clock of one runtime.
fn run_tasks(seconds: u64) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
    let (runtime, channels) = (runtime.expect("it needs no resource"), NAMES.map(|_| mpsc::unbounded_channel()));
    let (senders, receivers): (Vec<_>, Vec<_>) = channels.into_iter().unzip();
    for (own, mut receiver) in receivers.into_iter().enumerate() {
        let mut peers = senders.clone();
        peers.remove(own);
        runtime.spawn(async move {
            let mut beats = interval(INTERVAL);
            loop {
                tokio::select! {
                    _ = beats.tick() => peers.iter().for_each(|peer| _ = peer.send(own)),
                    _ = receiver.recv() => {}
                }
            }
        });
    }
    runtime.block_on(async { sleep(Duration::from_secs(seconds)).await });
}
