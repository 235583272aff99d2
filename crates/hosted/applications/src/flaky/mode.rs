//! The part of `squall test` in the mode of a case.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sim::Case;

/// The tests and the delays of a run. The default runs all tests, with the delays that the seed draws.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct TestMode {
    /// The run has only these tests. Some runners also keep to their order.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) tests: Option<Vec<String>>,
    /// The run has only these delays.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) delays: Option<Vec<Delay>>,
    /// Above 0, this number draws new delays for the case's test, and for the others in which it lists any.
    #[serde(skip_serializing_if = "is_zero")]
    pub(super) delay_variation: u64,
}

/// One departure from the calm order of threads.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Delay {
    /// What happens, by the name that the simulated Linux has for it, such as `wait`.
    pub(super) kind: String,
    /// How long, or with which random numbers.
    pub(super) amount: DelayAmount,
    /// A hash of the test during which it happens. If the runner names none, it is the number of earlier results.
    pub(super) test_hash: u64,
    /// A hash of the thread, its place, and the number of its earlier visits there.
    pub(super) place_hash: u32,
}

/// The size of a delay.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum DelayAmount {
    /// Its time.
    TimeNs(u64),
    /// The seed of a kind without a time.
    Seed(u64),
}

impl DelayAmount {
    /// The time or the seed.
    pub(super) fn value(self) -> u64 {
        let (DelayAmount::TimeNs(value) | DelayAmount::Seed(value)) = self;
        value
    }
}

impl TestMode {
    pub(super) fn read(case: &Case) -> serde_json::Result<TestMode> {
        match case.mode.overlap {
            Some(_) => Err(serde::de::Error::custom("unknown field `overlap`")),
            None => TestMode::deserialize(&case.mode.of_search),
        }
    }

    /// A case with a wrong mode does not run, so the default can stand for that.
    pub(super) fn of(case: &Case) -> TestMode {
        TestMode::read(case).unwrap_or_default()
    }

    pub(super) fn edit(case: &mut Case, edit: impl FnOnce(&mut TestMode)) {
        let mut mode = TestMode::of(case);
        edit(&mut mode);
        let Value::Object(fields) = json!(mode) else { unreachable!("a struct is an object") };
        case.mode.of_search = fields;
    }
}

fn is_zero(number: &u64) -> bool {
    *number == 0
}

#[cfg(test)]
mod tests {
    use sim::Hex;

    use super::*;

    #[test]
    fn mode_has_the_form_of_the_released_cases() {
        let delay = json!({"kind": "wait", "amount": {"time_ns": 5}, "test_hash": u64::MAX, "place_hash": 2});
        for stored in
            [json!({}), json!({"delays": []}), json!({"tests": ["a"], "delays": [delay], "delay_variation": 3})]
        {
            let (mut read, mut written) = (Case::new("tests", Hex(1)), Case::new("tests", Hex(1)));
            read.mode = serde_json::from_value(stored.clone()).unwrap();
            TestMode::edit(&mut written, |mode| *mode = TestMode::read(&read).unwrap());
            assert_eq!(json!(written.mode), stored);
        }
    }

    #[test]
    fn unknown_field_is_refused() {
        let mut case = Case::new("tests", Hex(1));
        case.mode.of_search.insert("test".into(), json!(["a"]));
        assert!(TestMode::read(&case).is_err());
    }
}
