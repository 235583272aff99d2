//! The sweep's part of the mode of a case.

use serde::{Deserialize, Serialize};
use serde_json::json;
use sim::Case;

/// The name of the only field.
const EXAMINATION: &str = "examination";

/// The further runs that a variant can ask for.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Examination {
    /// They compare the disturbed operation with the same one without the fault.
    Operation,
    /// They repeat the fault, and look for a leak.
    Leak,
}

/// One HTTP request of the load. It names no statement, so it still fits after a fix.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LoadRequest {
    /// Such as `POST /accounts/#`.
    pub route: String,
    /// The number of earlier requests of that route.
    pub earlier: u32,
}

impl Examination {
    /// Returns the examination of what the only fault of a case has done.
    pub fn of(case: &Case) -> Option<Examination> {
        Examination::deserialize(case.mode.of_search.get(EXAMINATION)?).ok()
    }

    pub(crate) fn add_to(self, case: &mut Case) {
        case.mode.of_search.insert(EXAMINATION.to_owned(), json!(self));
    }

    /// Turns a case into the variant that it examines.
    pub fn remove_from(case: &mut Case) {
        case.mode.of_search.remove(EXAMINATION);
    }
}

impl LoadRequest {
    /// Returns the two requests that further runs of a case send at the same time.
    pub fn overlapped_in(case: &Case) -> Option<[LoadRequest; 2]> {
        let [one, other] = case.mode.overlap.as_deref()?.each_ref().map(LoadRequest::deserialize);
        Some([one.ok()?, other.ok()?])
    }

    pub(crate) fn overlap(pair: &[LoadRequest; 2], case: &mut Case) {
        case.mode.overlap = Some(Box::new(pair.each_ref().map(|request| json!(request))));
    }
}

/// Fails if a case has a field that the sweep does not know, or a wrong value.
pub(crate) fn check(case: &Case) -> serde_json::Result<()> {
    for (name, value) in &case.mode.of_search {
        match name.as_str() {
            EXAMINATION => _ = Option::<Examination>::deserialize(value)?,
            _ => return Err(serde::de::Error::unknown_field(name, &[EXAMINATION])),
        }
    }
    case.mode.overlap.iter().flat_map(|pair| &**pair).try_for_each(|it| LoadRequest::deserialize(it).map(drop))
}

#[cfg(test)]
mod tests {
    use sim::Hex;

    use super::*;

    fn case(mode: serde_json::Value) -> Case {
        let mut case = Case::new("shop", Hex(1));
        case.mode = serde_json::from_value(mode).unwrap();
        case
    }

    #[test]
    fn mode_has_the_form_of_the_released_cases() {
        let request = json!({"route": "POST /orders", "earlier": 2});
        let stored = case(json!({"brief": true, "examination": "leak", "overlap": [request, request]}));
        check(&stored).unwrap();
        let mut written = case(json!({"brief": true}));
        Examination::of(&stored).unwrap().add_to(&mut written);
        LoadRequest::overlap(&LoadRequest::overlapped_in(&stored).unwrap(), &mut written);
        assert_eq!(written, stored);
    }

    #[test]
    fn unknown_field_or_value_is_refused() {
        for mode in [json!({"examinaton": "leak"}), json!({"examination": "leek"}), json!({"overlap": [{}, {}]})] {
            assert!(check(&case(mode.clone())).is_err(), "{mode}");
        }
    }
}
