//! Five async programs with three patterns of traffic: under our simulation, and under turmoil with the same latencies.

use std::future::pending;
use std::io;
use std::time::Duration;

use sim::{Case, Expansion, Faults, Hex, Network, RunOptions, Time};
use squall_async::{ProgramContext, Scenario, program};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{MissedTickBehavior, interval, sleep};

use crate::row::{Results, Row};
use crate::turns::{Effort, in_turns, unit_ns};

const NAMES: [&str; 5] = ["n1", "n2", "n3", "n4", "n5"];
const PORT: u16 = 9000;

/// The default range of Squall. turmoil delivers at its next tick, which comes each millisecond by default.
const LATENCY: [Duration; 2] = [Duration::from_micros(200), Duration::from_millis(5)];

/// The requests that each client keeps in flight, and their length.
const WINDOW: u64 = 16;
const REQUEST_LEN: usize = 64;

/// The requests of each client for each virtual second of a run. It needs less than that second for them.
const REQUESTS: u64 = 1_000;

#[derive(Clone, Copy)]
enum Traffic {
    /// Each program sends a datagram to the next one once a second.
    SparseTimers,
    /// Each program sends a datagram to all others ten times a second.
    Heartbeats,
    /// Four clients send requests to one server over TCP, and do not wait for each response.
    Pipeline,
}

impl Traffic {
    const ALL: [Traffic; 3] = [Traffic::SparseTimers, Traffic::Heartbeats, Traffic::Pipeline];

    fn work(self) -> &'static str {
        match self {
            Traffic::SparseTimers => "a virtual second of sparse timers",
            Traffic::Heartbeats => "a virtual second of heartbeats",
            Traffic::Pipeline => "4000 pipelined requests",
        }
    }
}

/// The programs, once with each kind of socket. Each one returns when it has done its work for this number of seconds.
macro_rules! programs {
    ($module:ident, $net:ident) => {
        mod $module {
            use $net::net::{TcpListener, TcpStream, UdpSocket};

            use super::*;

            pub(super) async fn run(traffic: Traffic, own: &str, seconds: u64) -> io::Result<()> {
                let others = NAMES.into_iter().cycle().skip_while(|name| *name != own).skip(1);
                match traffic {
                    Traffic::SparseTimers => beat(others.take(1).collect(), 1, seconds).await,
                    Traffic::Heartbeats => beat(others.take(NAMES.len() - 1).collect(), 10, seconds).await,
                    Traffic::Pipeline if own == NAMES[0] => serve().await,
                    Traffic::Pipeline => request(seconds * REQUESTS).await,
                }
            }

            async fn beat(peers: Vec<&str>, per_second: u32, seconds: u64) -> io::Result<()> {
                let socket = UdpSocket::bind(("0.0.0.0", PORT)).await?;
                let mut beats = interval(Duration::from_secs(1) / per_second);
                beats.set_missed_tick_behavior(MissedTickBehavior::Delay);
                let (mut left, mut received) = (seconds * u64::from(per_second) + 1, [0; 16]);
                while left > 0 {
                    tokio::select! {
                        _ = beats.tick() => {
                            left -= 1;
                            for peer in &peers {
                                socket.send_to(b"alive", (*peer, PORT)).await?;
                            }
                        }
                        beat = socket.recv_from(&mut received) => drop(beat?),
                    }
                }
                Ok(())
            }

            async fn serve() -> io::Result<()> {
                let (listener, mut tasks) = (TcpListener::bind(("0.0.0.0", PORT)).await?, Vec::new());
                for _ in 1..NAMES.len() {
                    let (mut stream, _) = listener.accept().await?;
                    stream.set_nodelay(true)?;
                    tasks.push(tokio::spawn(async move {
                        let mut request = [0; REQUEST_LEN];
                        while stream.read_exact(&mut request).await.is_ok() {
                            stream.write_all(&request).await?;
                        }
                        io::Result::Ok(())
                    }));
                }
                for task in tasks {
                    task.await??;
                }
                Ok(())
            }

            async fn request(count: u64) -> io::Result<()> {
                // The server listens by then.
                sleep(Duration::from_millis(10)).await;
                let mut stream = TcpStream::connect((NAMES[0], PORT)).await?;
                stream.set_nodelay(true)?;
                for number in 0..count + WINDOW {
                    if number >= WINDOW {
                        stream.read_exact(&mut [0; REQUEST_LEN]).await?;
                    }
                    if number < count {
                        stream.write_all(&[7; REQUEST_LEN]).await?;
                    }
                }
                Ok(())
            }
        }
    };
}

programs!(on_tokio, tokio);
programs!(on_turmoil, turmoil);

/// Returns the programs under our simulation. In a copy of this process it does not return, but runs a node.
pub(crate) fn hosted() -> Scenario {
    let count = NAMES.len() as u16;
    let main = async |place: ProgramContext| {
        on_tokio::run(Traffic::ALL[place.knob("traffic") as usize], &place.host().name, place.knob("seconds")).await?;
        squall_async::reached("done");
        pending::<io::Result<()>>().await
    };
    program("bench/async", main)
        .nodes(count..=count)
        .scenario(|builder| builder.faults(Faults::none()).knob("traffic", 0..=2).knob("seconds", 1..=u64::MAX))
        .build()
}

/// Measures the wall time of each pattern.
///
/// # Panics
/// If a program fails, or does not finish its work.
pub(crate) fn measure(Effort { events, rounds }: Effort) -> Results {
    let (hosted, seconds) = (hosted(), (events / 20_000).max(1));
    let row = |traffic: Traffic| -> Row {
        let case = case(&hosted, traffic, seconds);
        let run_hosted = || {
            let outcome = hosted.run(&case, &mut RunOptions::default()).expect("the case belongs to the scenario");
            assert_eq!(outcome.reached.get("done"), Some(&(NAMES.len() as u64)), "work is missing: {outcome:?}");
        };
        in_turns(traffic.work().into(), &["turmoil"], rounds, || {
            [unit_ns(seconds, run_hosted), unit_ns(seconds, || run_turmoil(traffic, seconds))]
        })
    };
    Traffic::ALL.into_iter().map(row).collect()
}

fn case(hosted: &Scenario, traffic: Traffic, seconds: u64) -> Case {
    let mut case = hosted.spec().expand(Hex(1), &Expansion::default());
    case.knobs.extend([("traffic".to_owned(), traffic as u64), ("seconds".to_owned(), seconds)]);
    // turmoil has no short writes and no spurious wake-ups.
    case.knobs.iter_mut().filter(|(name, _)| name.starts_with(sim::CHOICE_PREFIX)).for_each(|(_, value)| *value = 0);
    case.network = Network::calm(LATENCY[0].as_nanos() as u64..=LATENCY[1].as_nanos() as u64);
    case.plan.heal.at_ns = Time::from_duration(Duration::from_secs(seconds + 1));
    case
}

fn run_turmoil(traffic: Traffic, seconds: u64) {
    let mut turmoil = turmoil::Builder::new()
        .simulation_duration(Duration::from_secs(seconds + 1))
        .min_message_latency(LATENCY[0])
        .max_message_latency(LATENCY[1])
        .build();
    for name in NAMES {
        turmoil.client(name, async move { Ok(on_turmoil::run(traffic, name, seconds).await?) });
    }
    turmoil.run().expect("each program finishes its work");
}
