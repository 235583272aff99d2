//! What a search has tried without finding the failure.

use std::fmt;

use crate::quantity::{counted, in_words};

/// The runs of a search.
#[derive(Clone, Default, Debug)]
pub(crate) struct Tried {
    /// What the run of the case has [tried by itself](crate::search::Search::tried_by_run).
    pub(super) by_run: Option<String>,
    /// It includes the variations of earlier commands.
    pub(super) variations: u64,
    /// The number of new runs, and the words for their faults.
    pub(super) new_runs: Option<(u64, String)>,
    /// Whether the runs of the campaign have taken the place of the new ones.
    pub(super) is_done_by_campaign: bool,
    /// The runs with a failure that is neither the sought one nor accepted.
    pub(super) other_failures: u64,
    /// Whether the time limit of a campaign or a signal has ended the search.
    pub(super) is_cut_short: bool,
}

/// One sentence, such as `its failure did not appear in 500 variations of the case`.
impl fmt::Display for Tried {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts = [
            self.by_run.clone(),
            (self.variations > 0).then(|| counted(self.variations, "variation") + " of the case"),
            self.new_runs.as_ref().map(|(runs, faults)| format!("{} with {faults}", counted(*runs, "new run"))),
            self.is_done_by_campaign.then(|| "the runs of this campaign".to_owned()),
        ];
        let parts = Vec::from_iter(parts.into_iter().flatten());
        let runs = if parts.is_empty() { "its own run".to_owned() } else { in_words(&parts) };
        write!(f, "its failure did not appear in {runs}")?;
        if self.other_failures > 0 {
            write!(f, "; {} failed in another way", counted(self.other_failures, "run"))?;
        }
        if self.is_cut_short {
            f.write_str("; the search was cut short, and `replay` runs all of it")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sentence_names_each_stage_and_each_reservation() {
        let new_runs = Some((31, "the same kinds of fault".to_owned()));
        assert_eq!(
            Tried { variations: 500, new_runs, other_failures: 2, ..Tried::default() }.to_string(),
            "its failure did not appear in 500 variations of the case and 31 new runs with the same kinds of fault; \
             2 runs failed in another way"
        );
        assert_eq!(
            Tried { is_cut_short: true, ..Tried::default() }.to_string(),
            "its failure did not appear in its own run; the search was cut short, and `replay` runs all of it"
        );
    }
}
