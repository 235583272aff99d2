//! Runs sequences in a simulated node, many in one boot.

use std::path::Path;
use std::thread;
use std::time::Duration;

use super::addresses::{Names, Network};
use super::interpreter::{Interpreter, Machine};
use crate::node::{self, Node};

/// Marks the results among the other notes of a run.
const RESULT: &str = "= ";

pub struct Simulated(Node);

impl Simulated {
    pub fn new(name: &str) -> Simulated {
        let folder = node::folder(name);
        Simulated(Node::new(name, move |input| serve(input, &folder)))
    }

    pub fn folder(&self) -> &Path {
        self.0.folder()
    }

    /// If the run ends in a call, the reason is the last result of its sequence.
    pub fn run(&self, sequences: &[String], network: Network) -> Vec<Option<Vec<String>>> {
        let mut done = Vec::new();
        while done.len() < sequences.len() {
            let (mut results, mut end) = self.boot(&sequences[done.len()..], network, false);
            for calls in &sequences[done.len()..] {
                let len = calls.lines().count();
                if results.len() >= len {
                    done.push(Some(results.drain(..len).collect()));
                    continue;
                }
                // A process that dies loses its last output, so only a slower run shows the call.
                if !end.as_ref().is_err_and(|end| end.contains("not simulated")) {
                    (results, end) = self.boot(std::slice::from_ref(calls), network, true);
                }
                if results.len() < len {
                    results.push(format!("ended: {}", end.err().unwrap_or("the call waits for ever".into())));
                }
                done.push(Some(results));
                break;
            }
        }
        done
    }

    fn boot(&self, sequences: &[String], network: Network, is_slow: bool) -> (Vec<String>, Result<(), String>) {
        let input = format!("{} {} {is_slow}\n\n{}", network.is_private, network.has_ipv6, sequences.join("\n\n"));
        let mut results = Vec::new();
        let end = self.0.run(&input, |line| results.extend(line.strip_prefix(RESULT).map(str::to_owned)));
        (results, end)
    }
}

/// The program of the node.
fn serve(input: &str, folder: &Path) {
    let mut parts = input.split("\n\n");
    let flags: Vec<bool> = parts.next().unwrap().split(' ').map(|flag| flag == "true").collect();
    let (network, is_slow) = (Network { is_private: flags[0], has_ipv6: flags[1] }, flags[2]);
    // The engine receives the output when the node waits.
    let flush = || thread::sleep(Duration::from_micros(1));
    for (calls, index) in parts.zip(0..) {
        let mut interpreter = Interpreter::new(Names::new(network, folder, Names::ports(index)), &Calm);
        for call in calls.lines() {
            println!("{RESULT}{}", interpreter.call(call));
            if is_slow {
                flush();
            }
        }
        drop(interpreter);
        flush();
    }
}

/// The simulated loopback has no delays.
struct Calm;

impl Machine for Calm {
    fn settle(&self, _: &[i32]) {}

    fn await_acknowledgements(&self, _: &[i32]) {}

    fn discard(&self, _: i32) {}
}
