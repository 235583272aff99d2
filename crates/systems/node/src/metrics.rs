//! Counters for Prometheus. Each node has its own registry, because `dev` runs several in one process.

use std::time::Duration;

use prometheus::core::Collector;
use prometheus::{HistogramOpts, HistogramVec, IntCounterVec, IntGauge, Opts, Registry, TextEncoder};
use store::{Notice, Status};

pub(crate) struct Metrics {
    requests: HistogramVec,
    notices: IntCounterVec,
}

const VALID: &str = "the names and buckets are valid";

impl Metrics {
    pub(crate) fn new() -> Self {
        let buckets = prometheus::exponential_buckets(0.000_25, 2.0, 16).expect(VALID);
        let requests = HistogramOpts::new("squall_request_seconds", "The time of HTTP requests.").buckets(buckets);
        let notices = Opts::new("squall_events_total", "Elections, splits, applied writes and other events.");
        Self {
            requests: HistogramVec::new(requests, &["status"]).expect(VALID),
            notices: IntCounterVec::new(notices, &["kind"]).expect(VALID),
        }
    }

    pub(crate) fn count_request(&self, status: &str, took: Duration) {
        self.requests.with_label_values(&[status]).observe(took.as_secs_f64());
    }

    pub(crate) fn count_notice(&self, notice: &Notice) {
        self.notices.with_label_values(&[notice.label()]).inc();
    }

    pub(crate) fn render(&self, status: &Status) -> String {
        let lag = status.leaderships.iter().map(|leadership| leadership.lag).max().unwrap_or(0);
        let registry = Registry::new();
        for collector in [
            gauge("squall_epoch", "The epoch of the placement.", status.placement.epoch.number),
            gauge("squall_active_members", "The nodes on the ring.", status.placement.active().count() as u64),
            gauge("squall_replicas", "The replicas on this node.", status.replica_count as u64),
            gauge("squall_leaderships", "The groups that this node leads.", status.leaderships.len() as u64),
            gauge("squall_lag_entries", "The entries that the slowest follower of this node lacks.", lag),
            Box::new(self.requests.clone()),
            Box::new(self.notices.clone()),
        ] {
            registry.register(collector).expect(VALID);
        }
        TextEncoder.encode_to_string(&registry.gather()).expect(VALID)
    }
}

fn gauge(name: &str, help: &str, value: u64) -> Box<dyn Collector> {
    let gauge = IntGauge::new(name, help).expect(VALID);
    gauge.set(value.cast_signed());
    Box::new(gauge)
}
