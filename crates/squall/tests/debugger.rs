//! A debugger stops a run before an event, and shows the process that the event concerns.
//!
//! It needs the build of `docs/guides/failures/debugging.md`.

use std::time::Duration;

use squall::{Io, NoFact, NodeId, Payload, Process, Protocol, Refusal, Scenario, Time};

#[derive(Clone, Debug, Hash)]
struct Greeting;

impl Payload for Greeting {}

struct Greetings;

impl Protocol for Greetings {
    type Message = Greeting;
    type Fact = NoFact;
    type Operation = ();
    type Reply = ();
}

/// Greets all other nodes, and counts their greetings.
struct Greeter {
    greetings: u32,
}

impl Process for Greeter {
    type Protocol = Greetings;

    fn boot(io: &mut Io<'_, Greetings>) -> Result<Greeter, Refusal> {
        for peer in io.nodes().to_vec() {
            io.send(peer, Greeting);
        }
        Ok(Greeter { greetings: 0 })
    }

    fn on_message(&mut self, _: NodeId, _: Greeting, io: &mut Io<'_, Greetings>) {
        self.greetings += 1;
        io.note(format!("greeting {}", self.greetings));
    }

    fn on_deadline(&mut self, _: &mut Io<'_, Greetings>) {}

    fn next_deadline(&self) -> Option<Time> {
        None
    }
}

fn scenario() -> Scenario {
    squall::scenario::<Greeter>("greetings")
        .nodes(3..=3)
        .safety(Duration::from_millis(100)..=Duration::from_secs(1))
        .build()
}

#[test]
fn greetings() {
    scenario().check();
}

#[cfg(target_os = "linux")]
mod linux {
    use std::process::{Command, Output};

    use sim::{Expansion, Hex, RunOptions};
    use squall::{Event, Record};

    use super::scenario;

    /// The test does what a user does: it runs the seed, and pastes the printed command into a shell.
    #[test]
    fn gdb_stops_before_the_event_and_shows_the_process() {
        let event = event_of_third_greeting().to_string();
        let mut test = Command::new(std::env::current_exe().expect("a test is a program"));
        let variables = [("SIM_SEED", "7"), ("SIM_BREAK", &*event)];
        let hint = text(test.args(["greetings", "--exact"]).envs(variables).output());
        let command =
            hint.lines().find(|line| line.contains("rust-gdb")).unwrap_or_else(|| panic!("no command: {hint}"));

        let command =
            command.replace("rust-gdb", "rust-gdb -batch").replace("-ex finish", "-ex finish -ex 'print *process'");
        let session = text(Command::new("sh").args(["-c", &command]).output());
        assert!(!session.contains("not found"), "this test needs gdb: sudo apt-get install gdb\n{session}");
        assert!(session.contains(&format!("sim_break (event={event})")), "{session}");
        assert!(session.contains("Greeter {greetings: 2}"), "{session}");
    }

    fn event_of_third_greeting() -> u64 {
        let scenario = scenario();
        let case = scenario.spec().expand(Hex(7), &Expansion::default());
        let mut event = None;
        let mut find = |record: &Record| {
            if matches!(&record.what, Event::Note { text } if text == "greeting 3") {
                event.get_or_insert(record.event);
            }
        };
        scenario.run(&case, &mut RunOptions { trace: Some(&mut find), ..RunOptions::default() }).expect("a valid case");
        event.expect("a node is greeted three times")
    }

    fn text(output: std::io::Result<Output>) -> String {
        let Output { stdout, stderr, .. } = output.expect("the program starts");
        [stdout, stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).concat()
    }
}
