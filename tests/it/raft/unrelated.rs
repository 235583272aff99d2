//! A stored case has the same run after an unrelated change of its scenario.

use campaign::Scenario;
use raft_ring_scenarios::raft::{self, Log, Node, Packet};
use sim::{Case, DiskError, Expansion, Hex, Io, NodeId, Process, Refusal, Request, RunOptions, Time};

use crate::registered;

/// A node of a later version, with an additional random draw at each boot.
struct Colourful(Node);

impl Process for Colourful {
    type Protocol = Log;

    fn boot(io: &mut Io<'_, Log>) -> Result<Colourful, Refusal> {
        io.draw("colour");
        Node::boot(io).map(Colourful)
    }

    fn on_message(&mut self, from: NodeId, packet: Packet, io: &mut Io<'_, Log>) {
        self.0.on_message(from, packet, io);
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Log>) {
        self.0.on_deadline(io);
    }

    fn next_deadline(&self) -> Option<Time> {
        self.0.next_deadline()
    }

    fn on_disk(&mut self, request: Request, result: Result<(), DiskError>, io: &mut Io<'_, Log>) {
        self.0.on_disk(request, result, io);
    }
}

#[test]
fn new_knob_and_new_draw_do_not_change_the_run_of_a_case() {
    let raft = registered("raft");
    let later = raft::scenario_on::<Colourful>().knob("colour", 1..=7).build();
    let run = |raft: &Scenario, case: &Case| raft.run(case, &mut RunOptions::default()).expect("the case fits");
    for seed in 0..20 {
        let then = raft.spec().expand(Hex(seed), &Expansion::default());
        let mut now = then.clone();
        now.knobs.insert("colour".into(), 3);
        let (before, after) = (run(&raft, &then), run(&later, &now));
        assert_eq!(
            (before.digest, before.events, before.time),
            (after.digest, after.events, after.time),
            "seed {seed}"
        );
    }
}
