//! The behaviour of Linux for a project's tests, and the sentence about each of its [delays](os::delay).

use os::choice::Choice;
use os::delay::{DelayKind, DelayPlace, Delayed, PacketKind};
use os::message::Behaviour;
use os::schedule::{Policy, Schedule};

use crate::inspector;

/// Returns the behaviour in which nothing but a delay departs from the usual order.
pub(super) fn behaviour(seed: u64) -> Behaviour {
    let schedule = Schedule { policy: Policy::RoundRobin, uses_probes: false, dropped: Default::default() };
    Behaviour { seed, choices: Choice::ALL.map(|_| 0), schedule: Some(schedule), preemption_ppm: 0, is_ext4: false }
}

/// Says which thread has waited, where, and for how long.
pub fn describe(Delayed { delay, thread, place, next }: &Delayed) -> String {
    let (time, at) = (short_time(delay.value), position(*place));
    match (delay.kind, next) {
        (_, Some(next)) if delay.value == 0 => format!("{next} preempted {thread} {at}"),
        (DelayKind::Wait, _) => format!("{thread} waited {time} for a processor {at}"),
        (DelayKind::Throttle, _) => format!("all threads stood still for {time}, with {thread} {at}"),
        (DelayKind::Delivery, _) => format!("{at} from {thread} arrived {time} late on loopback"),
        (DelayKind::Slow, _) => format!("the machine was slow: each system call took {time}"),
        (DelayKind::RandomBytes, _) => "the kernel returned other random bytes".into(),
        (DelayKind::Split, _) => "writes on loopback arrived in parts, which Linux hardly ever does (--rare)".into(),
        (DelayKind::SpuriousWake, _) => {
            "futex waits had spurious wake-ups, which Linux hardly ever has (--rare)".into()
        }
    }
}

fn position(place: DelayPlace) -> String {
    match place {
        DelayPlace::Anywhere => String::new(),
        DelayPlace::Before(call) => format!("before {}()", os::call_name(call)),
        DelayPlace::AfterWaking(call) => format!("after its {}() had woken or started a thread", os::call_name(call)),
        DelayPlace::AfterWait(call) => format!("after it had been woken in {}()", os::call_name(call)),
        DelayPlace::AfterTimeout(call) => format!("after its timer had fired in {}()", os::call_name(call)),
        DelayPlace::Site(site) => format!("in {}", inspector::place(site)),
        DelayPlace::Packet(PacketKind::Handshake) => "a packet of the TCP handshake".into(),
        DelayPlace::Packet(PacketKind::Data) => "data".into(),
        DelayPlace::Packet(PacketKind::End) => "the end of a connection".into(),
    }
}

/// Keeps at least two digits, as in `1.2 ms` and `340 µs`.
pub fn short_time(time_ns: u64) -> String {
    let units = [(1_000_000_000, "s"), (1_000_000, "ms"), (1_000, "µs")];
    let (unit_ns, name) = units.into_iter().find(|(unit_ns, _)| time_ns >= *unit_ns).unwrap_or((1, "ns"));
    match (time_ns / unit_ns, time_ns % unit_ns * 10 / unit_ns) {
        (whole @ ..10, tenths @ 1..) => format!("{whole}.{tenths} {name}"),
        (whole, _) => format!("{whole} {name}"),
    }
}
