//! The results of benchmarks.

use std::fmt;

use serde::Serialize;

/// The cost of one piece of work. Less is better in every row.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub(crate) struct Row {
    pub(crate) name: String,
    pub(crate) unit: Unit,
    pub(crate) ours: Sample,
    pub(crate) others: Vec<Other>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) growth: Option<Growth>,
}

/// The costs of a row, divided by those of a tenth of its input.
#[derive(Clone, Copy, PartialEq, Debug, Serialize)]
pub(crate) struct Growth {
    pub(crate) time: Sample,
    pub(crate) memory: Sample,
    /// The memory for the whole input.
    pub(crate) peak_bytes: Sample,
}

/// A peer or a floor with the same work.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub(crate) struct Other {
    pub(crate) name: String,
    pub(crate) cost: Sample,
    /// Our cost divided by this one, in each round. A disturbance of both sides does not change it.
    pub(crate) ratio: Sample,
}

/// The values of all rounds.
#[derive(Clone, Copy, PartialEq, Debug, Serialize)]
pub(crate) struct Sample {
    /// The middle value, or the upper one of two middle values.
    pub(crate) median: f64,
    pub(crate) min: f64,
    pub(crate) max: f64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Unit {
    Nanoseconds,
    Bytes,
    Count,
}

/// The time of one event in a campaign, divided among the layers by their instructions.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub(crate) struct Profile {
    pub(crate) scenario: String,
    pub(crate) layers_ns: Vec<(&'static str, f64)>,
}

/// The rows of one benchmark.
#[derive(Clone, PartialEq, Debug, Default, Serialize)]
pub(crate) struct Results {
    pub(crate) rows: Vec<Row>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) profiles: Vec<Profile>,
}

impl FromIterator<Row> for Results {
    fn from_iter<I: IntoIterator<Item = Row>>(rows: I) -> Results {
        Results { rows: rows.into_iter().collect(), profiles: Vec::new() }
    }
}

impl Row {
    /// Returns a row with a value that is the same in every round, and without others.
    pub(crate) fn exact(name: String, unit: Unit, value: f64) -> Row {
        Row { name, unit, ours: Sample::of([value]), others: Vec::new(), growth: None }
    }
}

impl Sample {
    /// # Panics
    /// If there is no value.
    pub(crate) fn of(values: impl IntoIterator<Item = f64>) -> Sample {
        let mut values: Vec<f64> = values.into_iter().collect();
        values.sort_by(f64::total_cmp);
        Sample { median: values[values.len() / 2], min: values[0], max: values[values.len() - 1] }
    }

    /// Returns the median with its range, such as `12.0 ms (11.5–14.1)`.
    pub(crate) fn text(self, unit: Unit) -> String {
        let (scale, symbol) = unit.scale(self.median);
        let [median, min, max] = [self.median, self.min, self.max].map(|value| Digits(value / scale));
        if self.min == self.max { format!("{median}{symbol}") } else { format!("{median}{symbol} ({min}–{max})") }
    }
}

impl Unit {
    pub(crate) fn text(self, value: f64) -> String {
        Sample::of([value]).text(self)
    }

    /// Returns the divisor and the symbol that suit a value.
    fn scale(self, value: f64) -> (f64, &'static str) {
        match self {
            Unit::Nanoseconds if value >= 1e9 => (1e9, " s"),
            Unit::Nanoseconds if value >= 1e6 => (1e6, " ms"),
            Unit::Nanoseconds if value >= 1e4 => (1e3, " µs"),
            Unit::Nanoseconds => (1.0, " ns"),
            Unit::Bytes if value >= 1e6 => (1e6, " MB"),
            Unit::Bytes => (1.0, " B"),
            Unit::Count => (1.0, ""),
        }
    }
}

/// A number with about three digits.
struct Digits(f64);

impl fmt::Display for Digits {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let decimals = match self.0 {
            0.0 | 100.0.. => 0,
            10.0.. => 1,
            0.2.. => 2,
            _ => 3,
        };
        write!(f, "{:.decimals$}", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sample_has_the_median_and_the_range_in_one_unit() {
        assert_eq!(Sample::of([9e6, 0.5e6, 2e6]).text(Unit::Nanoseconds), "2.00 ms (0.50–9.00)");
        assert_eq!(Unit::Bytes.text(79.24), "79.2 B");
        assert_eq!(Unit::Count.text(0.0), "0");
    }
}
