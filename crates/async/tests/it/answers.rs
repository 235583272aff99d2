//! The types of the answers that clients record.

use std::any::type_name;
use std::future::pending;

use oracle::linearizability::model::counter::Operation;
use oracle::linearizability::{Answer, Counter, Output};
use squall_async::{ProgramContext, program};

use crate::{report, run};

#[test]
fn operation_determines_the_type_of_its_answer() {
    // With `record`, this number would be an `i32`.
    let client = async |client: ProgramContext| {
        client.calls()[0].invoke(Operation::AddAndRead(1), async { Answer::Returned(Output::Found(Some(2))) }).await;
    };
    let program = program("typed", |_| pending::<()>()).clients(1..=1, client).linearizable(Counter::default());
    assert_eq!(run::calmly(program).violation().signature, "typed::linearizability");
}

#[test]
fn answer_of_the_wrong_type_is_a_mistake_in_the_test() {
    let client = async |client: ProgramContext| {
        client.calls()[0].record(Operation::AddAndRead(1), async { Answer::Returned(1_i64) }).await;
    };
    let program = program("untyped", |_| pending::<()>()).clients(1..=1, client).linearizable(Counter::default());
    let Some((text, stored)) = report::of_check(&program.build()) else { return };
    let expected = "a mistake in the test: a client recorded `1`: expected the type `Answer<Output<i64>>`, \
                    received `Answer<i64>`; `ClientCall::invoke` ";
    assert!(text.contains(expected) && !text.contains("bug of the harness") && stored == 0, "{text}");
}

#[test]
fn compiler_knows_the_types_by_their_documented_names() {
    assert!(type_name::<squall_async::ProgramContext>().ends_with("::ProgramContext"));
    assert!(type_name::<squall_async::ClientCall>().ends_with("::ClientCall"));
    assert!(type_name::<squall_async::ProgramFact>().ends_with("::ProgramFact"));
}
