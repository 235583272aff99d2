//! Rules are checkers that share one model of the cluster.

use sim::{BrokenProperty, Case, Checks, Evaluated, Extent, Judgement, Observed};

use super::fact::Replicated;
use super::model::Cluster;

/// A safety property that needs the disks, the voters or the committed entries.
pub(crate) trait Rule: Clone + Default + Send + Sync + 'static {
    /// The name of the property.
    const NAME: &str;

    /// Judges an event by the cluster *before* it. Otherwise a change of the voters could justify itself: its smaller
    /// quorum would commit the previous change.
    fn judge<P: Replicated>(&mut self, cluster: &Cluster, observed: &Observed<'_, P>) -> Judgement;
}

/// A list of rules with their model. It starts empty.
#[derive(Clone, Default)]
pub(crate) struct Rules<L = ()> {
    cluster: Cluster,
    list: L,
}

impl Rules {
    pub(crate) fn new() -> Rules {
        Rules::default()
    }
}

impl<L: List> Rules<L> {
    /// Adds a rule after the others.
    pub(crate) fn with<R: Rule>(self) -> Rules<impl List> {
        Rules { cluster: self.cluster, list: Listed { earlier: self.list, rule: R::default(), evaluated: 0 } }
    }
}

impl<P: Replicated, L: List> Checks<P> for Rules<L> {
    fn begin(&mut self, case: &Case) {
        self.cluster = Cluster::new(&case.nodes);
    }

    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>, found: &mut Vec<BrokenProperty>) {
        self.list.judge(&self.cluster, observed, found);
        // See `Listed::judge` for the copy.
        self.cluster.observe(&{ *observed });
    }

    fn properties(&self, properties: &mut Vec<Evaluated>) {
        self.list.properties(properties);
    }
}

/// Rules as one nested type, so that an event reaches them without dynamic dispatch.
pub(crate) trait List: Clone + Send + Sync + 'static {
    fn judge<P: Replicated>(&mut self, _: &Cluster, _: &Observed<'_, P>, _: &mut Vec<BrokenProperty>) {}

    fn properties(&self, _: &mut Vec<Evaluated>) {}
}

impl List for () {}

#[derive(Clone)]
struct Listed<L, R> {
    earlier: L,
    rule: R,
    evaluated: u64,
}

impl<L: List, R: Rule> List for Listed<L, R> {
    #[inline(always)]
    fn judge<P: Replicated>(&mut self, cluster: &Cluster, observed: &Observed<'_, P>, found: &mut Vec<BrokenProperty>) {
        self.earlier.judge(cluster, observed, found);
        // A rule gets a copy. If the address of the original escaped, the compiler would forget the kind of its fact.
        let judgement = self.rule.judge(cluster, &{ *observed });
        self.evaluated += u64::from(!matches!(judgement, Judgement::Irrelevant));
        if let Judgement::Violated(flaw) = judgement {
            found.push(BrokenProperty::new(R::NAME, *flaw));
        }
    }

    fn properties(&self, properties: &mut Vec<Evaluated>) {
        self.earlier.properties(properties);
        properties.push(Evaluated {
            property: R::NAME,
            liveness: false,
            times: self.evaluated,
            extent: Extent::default(),
        });
    }
}
