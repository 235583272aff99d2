//! Runs sequences in a simulated node, many in one boot.

use std::path::Path;
use std::thread;
use std::time::Duration;

use super::addresses::{Names, Network};
use super::interpreter::{Interpreter, Machine};
use crate::node::{self, Node};

/// Marks the results among the other notes of a run.
const RESULT: &str = "= ";

/// Starts a sequence. Receives the setting of the run as text, the folder of the test, and the number of the sequence.
type Interpret = fn(&str, &Path, u16) -> Box<dyn FnMut(&str) -> String>;

pub struct Simulated(Node);

impl Simulated {
    pub fn new(name: &str, interpret: Interpret) -> Simulated {
        let folder = node::folder(name);
        Simulated(Node::new(name, move |input| serve(input, &folder, interpret)))
    }

    pub fn folder(&self) -> &Path {
        self.0.folder()
    }

    /// If the run ends in a call, the reason is the last result of its sequence.
    pub fn run(&self, sequences: &[String], setting: &str) -> Vec<Option<Vec<String>>> {
        let mut done = Vec::new();
        while done.len() < sequences.len() {
            let (mut results, mut end) = self.boot(&sequences[done.len()..], setting, false);
            for calls in &sequences[done.len()..] {
                let len = calls.lines().count();
                if results.len() >= len {
                    done.push(Some(results.drain(..len).collect()));
                    continue;
                }
                // A process that dies loses its last output, so only a slower run shows the call.
                if !end.as_ref().is_err_and(|end| end.contains("not simulated")) {
                    (results, end) = self.boot(std::slice::from_ref(calls), setting, true);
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

    fn boot(&self, sequences: &[String], setting: &str, is_slow: bool) -> (Vec<String>, Result<(), String>) {
        let input = format!("{setting}\n\n{is_slow}\n\n{}", sequences.join("\n\n"));
        let mut results = Vec::new();
        let end = self.0.run(&input, |line| results.extend(line.strip_prefix(RESULT).map(str::to_owned)));
        (results, end)
    }
}

/// The program of the node.
fn serve(input: &str, folder: &Path, interpret: Interpret) {
    let mut parts = input.split("\n\n");
    let (setting, is_slow) = (parts.next().unwrap(), parts.next() == Some("true"));
    // The engine receives the output when the node waits.
    let flush = || thread::sleep(Duration::from_micros(1));
    for (calls, index) in parts.zip(0..) {
        let mut interpreter = interpret(setting, folder, index);
        for call in calls.lines() {
            println!("{RESULT}{}", interpreter(call));
            if is_slow {
                flush();
            }
        }
        drop(interpreter);
        flush();
    }
}

/// The setting is a [`Network`].
pub fn descriptors(setting: &str, folder: &Path, index: u16) -> Box<dyn FnMut(&str) -> String> {
    let mut interpreter = Interpreter::new(Names::new(Network::decode(setting), folder, Names::ports(index)), &Calm);
    Box::new(move |line| interpreter.call(line))
}

/// The simulated loopback has no delays.
struct Calm;

impl Machine for Calm {
    fn settle(&self, _: &[i32]) {}

    fn await_acknowledgements(&self, _: &[i32]) {}

    fn discard(&self, _: i32) {}
}
