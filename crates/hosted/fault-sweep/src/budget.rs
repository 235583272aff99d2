//! The rule that divides the work of a campaign: prefer what is untried and cheap, and back off from what repeats a known outcome.
//!
//! Each fault of each group has an account, and so have the fresh seeds. The account that has paid least for its weight goes next, but the
//! seeds get at most half of the work. A seed pays its work. A variant that costs three times the mean pays three times its work, so its fault
//! gets a third of the time. The price grows sixteenfold for each earlier try at the point, and doubles for each run that has only repeated a
//! known failure or incident.
//!
//! Work is a count of steps and system calls, so neither the clock nor the number of jobs changes a choice.

use std::collections::BTreeMap;

/// The weight of the fresh seeds. It about equals that of all faults of one cluster.
const SEEDS_WEIGHT: u64 = 96;

/// With many groups, the seeds still weigh this part of all faults.
const SEEDS_ONE_IN: u64 = 3;

/// A variant costs at least this part of the mean, for its forks and its checks.
const CHEAPEST_ONE_IN: u64 = 2;

/// No variant pays more than this many times its work. A restart of a tiny server costs as much as a hundred resets, and must still come.
const SURCHARGE_MAX: u64 = 4;

const DOUBLINGS_MAX: i32 = 20;

/// One fault, at the points of one group.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct AccountKey {
    /// The position of the strike.
    pub(super) strike: usize,
    pub(super) group: String,
    pub(super) is_between_services: bool,
}

/// What a variant is expected to cost.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct CostEstimate {
    /// Below 0, its price halves.
    doublings: i32,
    /// The work after its point, and that of reaching the point.
    work: u64,
    approach: u64,
    /// The price of both, and that of the first alone.
    price: u64,
    tail_price: u64,
}

#[derive(Default)]
pub(super) struct WorkBudget {
    accounts: BTreeMap<AccountKey, FaultAccount>,
    seeds_work: u64,
    variants: MeanWork,
    /// All work of the variants, with an estimate for those that have not run.
    spent: u64,
    /// The work of a variant, until the first one has run.
    first_guess: u64,
}

#[derive(Default)]
struct FaultAccount {
    paid: u64,
    variants: MeanWork,
    /// Each run that only repeats a known outcome adds one, and each other run takes one away.
    repeats: i32,
}

#[derive(Default)]
struct MeanWork {
    runs: u64,
    work: u64,
}

impl WorkBudget {
    /// Takes a fresh seed or the calm run, with the work of a usual variant of it.
    pub(super) fn charge_seed(&mut self, work: u64, tail: u64) {
        (self.seeds_work, self.first_guess) = (self.seeds_work + work, tail);
    }

    /// Prices a variant. The estimate of its work counts until its account has had a run.
    pub(super) fn quote(&self, payer: &AccountKey, estimate: u64, approach: u64, doublings: i32) -> CostEstimate {
        let account = self.accounts.get(payer);
        let work = account.and_then(|account| account.variants.get()).unwrap_or(estimate);
        self.price(work, approach, doublings + account.map_or(0, |account| account.repeats))
    }

    fn price(&self, work: u64, approach: u64, doublings: i32) -> CostEstimate {
        let mean = self.variants.get().unwrap_or(self.first_guess).max(1);
        let counted = work.max(mean / CHEAPEST_ONE_IN).max(1);
        let charged = u128::from(counted) * u128::from(counted.min(SURCHARGE_MAX * mean)) / u128::from(mean);
        let scaled = |charged: u128| {
            let price = match doublings.min(DOUBLINGS_MAX) {
                doublings @ 0.. => charged << doublings,
                halvings => charged >> -halvings,
            };
            u64::try_from(price.max(1)).unwrap_or(u64::MAX)
        };
        // The way to a point leaves snapshots for the next variants, so it has no surcharge, and lets no fault wait.
        CostEstimate {
            doublings,
            work,
            approach,
            price: scaled(charged + u128::from(approach)),
            tail_price: scaled(charged),
        }
    }

    /// Returns what an account would have paid for its weight, with one more variant. So a costly fault waits for the cheap ones.
    pub(super) fn turn(&self, payer: &AccountKey, weight: u64, quote: CostEstimate) -> u64 {
        self.accounts.get(payer).map_or(0, |account| account.paid).saturating_add(quote.tail_price) / weight
    }

    /// Returns the same for the seeds, beside accounts with this weight in all.
    pub(super) fn turn_of_seeds(&self, weights: u64) -> u64 {
        match self.spent < self.seeds_work {
            true => u64::MAX,
            false => self.seeds_work / SEEDS_WEIGHT.max(weights / SEEDS_ONE_IN),
        }
    }

    /// Takes a variant that has been planned.
    pub(super) fn reserve(&mut self, payer: &AccountKey, quote: CostEstimate) {
        self.spent += quote.work + quote.approach;
        let account = self.accounts.entry(payer.clone()).or_default();
        account.paid = account.paid.saturating_add(quote.price);
    }

    /// Takes a variant that has run.
    pub(super) fn settle(&mut self, payer: &AccountKey, quote: CostEstimate, work: u64, is_repetition: bool) {
        self.spent = self.spent - quote.work + work;
        self.variants.add(work);
        let price = self.price(work, quote.approach, quote.doublings).price;
        let account = self.accounts.entry(payer.clone()).or_default();
        account.paid = account.paid.saturating_sub(quote.price).saturating_add(price);
        account.variants.add(work);
        account.repeats = if is_repetition { account.repeats + 1 } else { (account.repeats - 1).max(0) };
    }
}

impl CostEstimate {
    /// Whether an account pays for the variant. The default quote is that of a variant outside of the budget.
    pub(super) fn is_due(self) -> bool {
        self.price > 0
    }
}

impl MeanWork {
    fn add(&mut self, work: u64) {
        (self.runs, self.work) = (self.runs + 1, self.work + work);
    }

    fn get(&self) -> Option<u64> {
        self.work.checked_div(self.runs)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the work that each of some faults gets in 3,000 variants. Each has its cost, and says whether it repeats an outcome.
    fn shares<const N: usize>(faults: [(u64, bool); N]) -> [u64; N] {
        let (mut budget, mut shares) = (WorkBudget { first_guess: 1_000, ..WorkBudget::default() }, [0; N]);
        let payer = |strike| AccountKey { strike, group: String::new(), is_between_services: false };
        for _ in 0..3_000 {
            let quote = |strike: usize| budget.quote(&payer(strike), faults[strike].0, 0, 0);
            let next = (0..N).min_by_key(|strike| budget.turn(&payer(*strike), 1, quote(*strike))).unwrap();
            let (quote, (work, repeats)) = (quote(next), faults[next]);
            budget.reserve(&payer(next), quote);
            budget.settle(&payer(next), quote, work, repeats);
            shares[next] += work;
        }
        shares
    }

    #[test]
    fn costly_fault_gets_less_work_but_is_not_starved() {
        let [cheap, equal, costly, huge] = shares([(1_000, false), (1_000, false), (3_000, false), (50_000, false)]);
        assert!(cheap.abs_diff(equal) <= 1_000 && (2..=3).contains(&(cheap / costly)), "{cheap} {equal} {costly}");
        assert!((4..=8).contains(&(cheap / huge)), "{cheap} {huge}");
    }

    #[test]
    fn fault_that_repeats_an_outcome_gets_a_few_runs_but_is_not_dropped() {
        let [_, repeating] = shares([(1_000, false), (1_000, true)]);
        assert!((8..=13).contains(&(repeating / 1_000)), "{repeating}");
    }
}
