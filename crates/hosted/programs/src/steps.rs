//! The steps of a script, as a client takes them.
//!
//! The client sends a request, and blocks on stdin for the answer. The engine answers at the same virtual time, so the wait delays
//! nothing, and no other task of the client's runtime can slip in between.

use std::io::{self, BufRead};
use std::panic::Location;
use std::time::Duration;

use os::message::Exit;
use sim::NodeId;
use sim::scripting::{ScriptRequest, ScriptStep, place_of, unreached};
use tokio::time::{Instant, sleep};

use crate::context::ProgramContext;
use crate::record;

/// The time between two looks at a label. A single request cannot wait for it, because that would block the client's other tasks.
const LABEL_POLL: Duration = Duration::from_millis(10);

/// These methods are for the clients of a test with a [script](crate::builder::program::Program::client_script). Each one takes effect
/// before it returns. A mistake, such as a misspelt fault, ends the test with one line.
impl ProgramContext {
    /// Injects a fault, as [a script does](sim::Script::inject).
    #[track_caller]
    pub fn inject(&self, fault: impl AsRef<str>) {
        take(ScriptStep::Inject(fault.as_ref().to_owned()));
    }

    /// Ends one fault, named by the words that have [injected](Self::inject) it.
    #[track_caller]
    pub fn end_fault(&self, fault: impl AsRef<str>) {
        take(ScriptStep::EndFault(fault.as_ref().to_owned()));
    }

    /// Boots one node, and first crashes it if it is up. Its program has then run as far as its first wait.
    #[track_caller]
    pub fn restart(&self, node: NodeId) {
        take(ScriptStep::Restart(node));
    }

    /// Ends all faults in force: links work again, and nodes restart or resume. Further faults may follow.
    #[track_caller]
    pub fn repair(&self) {
        take(ScriptStep::Repair);
    }

    /// Waits until a node or a client has [reached](crate::record::reached) this label, as [a script does](sim::Script::wait_for_label).
    /// The run fails if `bound` passes first.
    #[track_caller]
    pub fn wait_for_label(&self, bound: Duration, label: &str) -> impl Future<Output = ()> + use<> {
        let (place, label) = (place_of(Location::caller()), label.to_owned());
        async move {
            let start = Instant::now();
            while !ask(ScriptRequest::HasReached(label.clone())) {
                if start.elapsed() >= bound {
                    os::exit(Exit::new(format!("{place}: {} within {bound:?}", unreached(&label)), 1));
                }
                sleep(LABEL_POLL).await;
            }
        }
    }
}

#[track_caller]
fn take(step: ScriptStep) {
    ask(ScriptRequest::Take { step, place: place_of(Location::caller()) });
}

#[track_caller]
fn ask(request: ScriptRequest) -> bool {
    assert!(os::is_inside(), "only a running client can take the steps of a script, and no set-up");
    // The lock also keeps the requests of several threads apart.
    let (mut stdin, mut answer) = (io::stdin().lock(), String::new());
    record::ask_script(request);
    stdin.read_line(&mut answer).expect("stdin is a pipe from the host");
    answer.trim_end().parse().expect("the host writes `true` or `false`")
}
