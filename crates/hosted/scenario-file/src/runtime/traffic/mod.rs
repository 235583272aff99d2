//! The supervisor of the poller, which sends the default traffic.
//!
//! The warm-up learns which pages answer steadily. They get requests during the faults, with any result. After the heal the property
//! `recovery` waits until they are steady again, or until other nodes have taken over their roles.
//!
//! | module | holds |
//! |---|---|
//! | here | the phases, and what they report |
//! | `port` | the order and the pace of requests |
//! | `page` | the rule for good answers |

mod page;
mod port;

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use campaign::refuse_mistake;
use clients::Program;
use clients::poller::{self, Answer};
use os::message::{Exit, Stream};
use programs::host::context::HostContext;
use programs::host::exit::ExitVerdict;
use programs::host::listener::OutputEvent;
use programs::host::supervisor::{Supervisor, SupervisorAction};
use programs::launch::setup::{BootSettings, Setup};
use programs::supervision::reported::state;
use programs::supervision::stages::POLL;
use programs::vocabulary::Vocabulary;
use sim::sample::octaves;
use sim::{Io, NodeId, Time};

use self::page::{Page, PageState, RequestCounts, STREAK};
use self::port::PolledPort;
use super::built_in;
use super::progress::{self, ClientStage, PollingStage, of_client};
use crate::model::ScenarioDescription;
use crate::model::traffic::PublishedPort;
use crate::workload::roles;

/// The label of the facts that tell what the warm-up has learned.
const LEARNED: &str = "page_learned";

/// A stored case records this label. So `--bisect` skips a commit in which a `setup` or `check` takes the machine of the traffic.
const HAS_BEGUN: &str = "default_traffic";

/// Counts the good answers during the faults.
const ANSWERED: &str = "ok_get";

/// The time between two requests to a port during the faults.
const PAUSE_MS: RangeInclusive<u64> = 32..=2_047;

#[derive(Clone, Copy, PartialEq, Eq)]
enum TrafficPhase {
    /// It waits for the services and the set-up.
    Starting,
    /// Since this time.
    Learning(Time),
    Faults,
    Healed,
    Done,
}

/// Returns the time that the warm-up may need for the traffic.
pub(crate) fn time_to_learn(description: &ScenarioDescription) -> Duration {
    description.traffic.as_ref().map_or(Duration::ZERO, |_| description.recover_within + Duration::from_secs(1))
}

/// The machine of a client never crashes, so this is its only boot.
pub(super) fn boot(
    description: &Arc<ScenarioDescription>,
    io: &Io<'_, Vocabulary>,
) -> (Setup, Option<Box<dyn Supervisor>>) {
    let server = |site: &PublishedPort| built_in::server(&description.layout, site.node, site.port);
    let port = |site| PolledPort::new(server(site).to_string(), site, description.recover_within);
    let published = sites(description).iter().map(|site| poller::Site {
        server: server(site),
        addresses: site.addresses.clone(),
        health_path: site.health_path.clone(),
    });
    let mut setup = Setup::new();
    BootSettings::of(&mut setup).client = Some(Program::Poller(poller::Poller { sites: published.collect() }));
    of_client(io, |machine| (machine.stage, machine.polling) = (ClientStage::Working, Some(PollingStage::Learning)));
    let ports = sites(description).iter().map(port).collect();
    let poller = TrafficSupervisor {
        description: Arc::clone(description),
        ports,
        phase: TrafficPhase::Starting,
        starts: 0,
        deadline: None,
    };
    (setup, Some(Box::new(poller)))
}

fn sites(description: &ScenarioDescription) -> &[PublishedPort] {
    description.traffic.as_ref().map_or(&[], |traffic| &traffic.sites)
}

struct TrafficSupervisor {
    description: Arc<ScenarioDescription>,
    /// One for each site.
    ports: Vec<PolledPort>,
    phase: TrafficPhase,
    /// The starts of servers until the last answer.
    starts: u32,
    deadline: Option<Time>,
}

impl TrafficSupervisor {
    fn pages(&self) -> impl Iterator<Item = (&PublishedPort, &PolledPort, &Page)> {
        let ports = sites(&self.description).iter().zip(&self.ports);
        ports.flat_map(|(site, port)| port.pages.iter().map(move |page| (site, port, page)))
    }

    fn has_work(&self) -> bool {
        self.ports.iter().any(|port| port.next_request(self.phase).is_some())
    }

    /// Returns the pages with this path on all ports and replicas of a service.
    fn of_service<'a>(
        &'a self,
        site: &'a PublishedPort,
        path: &'a str,
    ) -> impl Iterator<Item = (&'a PolledPort, &'a Page)> {
        let group = |site: &PublishedPort| self.description.layout.group_of(site.node);
        let pages = self.pages().filter(move |(other, _, page)| group(other) == group(site) && page.path == path);
        pages.map(|(_, port, page)| (port, page))
    }

    /// Whether the file names a page that has not answered well anywhere.
    fn is_owed(&self, site: &PublishedPort, page: &Page) -> bool {
        site.key.is_some() && !self.of_service(site, &page.path).any(|(_, it)| matches!(it.state, PageState::Judged(_)))
    }

    /// Applies the rule to each page. A page keeps its state if the rule returns `None`.
    fn rank(&mut self, rule: impl Fn(&TrafficSupervisor, &PublishedPort, &Page) -> Option<PageState>) {
        let states = Vec::from_iter(self.pages().map(|(site, _, page)| rule(self, site, page)));
        for (page, new) in self.ports.iter_mut().flat_map(|port| &mut port.pages).zip(states) {
            page.state = new.unwrap_or(page.state);
        }
    }

    /// Drops the pages that have had their time. A backend may fail until its database is up.
    fn lose_patience(&mut self, elapsed: Duration) {
        let limit = self.description.recover_within;
        self.rank(|poller, site, page| {
            let is_failing = page.last.is_some() && page.streak.count == 0;
            let is_over = || elapsed >= limit || (elapsed >= limit / 2 && is_failing && !poller.is_owed(site, page));
            (page.state == PageState::Unknown && is_over()).then_some(PageState::Dropped)
        });
    }

    fn refuse_owed_pages(&self) {
        let Some((site, _, page)) = self.pages().find(|(site, _, page)| self.is_owed(site, page)) else { return };
        let (port, page) = self.of_service(site, &page.path).max_by_key(|(_, it)| it.status()).expect("it has itself");
        refuse_mistake(&format!(
            "{}: expected {} to respond with a status below 400, {STREAK} times in a row without faults; {} {}",
            site.key.as_deref().unwrap_or_default(),
            page.path,
            port.server,
            last_failure(page),
        ));
    }

    fn end_learning(&mut self, io: &mut Io<'_, Vocabulary>) {
        self.rank(|_, _, page| (page.state == PageState::Unknown).then_some(PageState::Dropped));
        for (_, port, page) in self.pages() {
            let verdict = match page.state {
                PageState::Judged(status @ 300..400) => {
                    format!("answers {status}, and leads away from the published pages")
                }
                PageState::Judged(status @ ..400) => format!("answers {status}"),
                PageState::Judged(status) if port.pages.iter().any(Page::takes_load) => format!("answers {status}"),
                PageState::Judged(status) => {
                    format!("answers {status}, which tests little: name a page in `x-squall.paths`")
                }
                _ => format!("is left out: it {}", last_failure(page)),
            };
            let fact = format!("GET {}{} {verdict}", port.server, page.path);
            let works = matches!(page.state, PageState::Judged(200..400));
            state_learned(&fact, None, works.then_some(&*page.path), io);
        }
        for port in &mut self.ports {
            let heirs = Vec::from_iter(port.pages.iter().filter_map(Page::heir));
            port.pages.extend(heirs);
        }
        progress::with(io, |progress| progress.has_answer = true);
        of_client(io, |machine| machine.polling = Some(PollingStage::Missing(String::new())));
        self.phase = TrafficPhase::Faults;
    }

    /// Returns the pages that have not recovered, unless their roles have gone to heirs.
    fn lacking(&self) -> impl Iterator<Item = (&PublishedPort, &Page)> {
        let is_open = |page: &Page| matches!(page.state, PageState::Judged(_)) && !page.has_recovered();
        let is_heir = |page: &Page| matches!(page.state, PageState::Heir { .. }) && page.has_recovered();
        let nodes = |path: &str, rule: fn(&Page) -> bool| {
            let pages = self.pages().filter(|(_, _, page)| page.path == path && rule(page));
            Vec::from_iter(pages.map(|(site, ..)| site.node)).into_iter()
        };
        let open = self.pages().filter(move |(_, _, page)| is_open(page)).map(|(site, _, page)| (site, page));
        open.filter(move |(_, page)| !roles::are_filled(nodes(&page.path, is_open), nodes(&page.path, is_heir)))
    }

    /// Demands nothing of a node that the heal leaves out, and asks the heirs of a page that fails.
    fn select_pages(&mut self, healed: &[NodeId]) {
        let failing = self.lacking().filter(|(_, page)| page.tally.failures > 0);
        let failing = BTreeSet::from_iter(failing.map(|(_, page)| page.path.clone()));
        self.rank(|_, site, page| match page.state {
            _ if !healed.contains(&site.node) => Some(PageState::Dropped),
            PageState::Heir { .. } => Some(PageState::Heir { is_asked: failing.contains(&page.path) }),
            _ => None,
        });
    }

    /// Tells the property `recovery` which page it waits for, or else ends the work.
    fn judge(&mut self, io: &mut Io<'_, Vocabulary>) {
        // An answer proves nothing while a service is still down: it may come from a cache.
        let are_ready = progress::with(io, |progress| progress.are_nodes_ready());
        if !are_ready {
            self.ports.iter_mut().for_each(PolledPort::forget_streaks);
        }
        self.select_pages(&progress::with(io, |progress| progress.healed_nodes()));
        let Some((site, page)) = self.lacking().max_by_key(|(_, page)| page.tally.failures) else {
            self.phase = TrafficPhase::Done;
            for (_, port, Page { path, .. }) in self.pages().filter(|(_, _, page)| page.has_escaped) {
                let text = format!(
                    "`GET {}{path}` still answered 429 after the heal, so its recovery was not judged; if that is a rate limit, raise it for the test",
                    port.server
                );
                io.caveats().warn(text);
            }
            of_client(io, |machine| machine.stage = ClientStage::Done);
            return state("finished", 0, format_args!("has finished"), io);
        };
        let PageState::Judged(status) = page.state else { unreachable!("only judged pages are open") };
        let (name, RequestCounts { requests, failures, .. }) =
            (self.description.layout.host_name(site.node), &page.tally);
        let now = match failures {
            0 => format!("had time for only {} of {} good answers", page.streak.count, page.streak_to_recover()),
            _ => {
                format!("failed {failures} of {requests} such requests (it last {})", last_failure(page))
            }
        };
        let (PublishedPort { node, port, .. }, path) = (site, &page.path);
        let text =
            format!("{name} ({node}) answered `GET {path}` on port {port} with {status} before the faults, but {now}");
        of_client(io, |machine| machine.polling = Some(PollingStage::Missing(text)));
    }

    fn advance(&mut self, io: &mut Io<'_, Vocabulary>) {
        if self.phase == TrafficPhase::Starting && progress::with(io, |progress| progress.is_set_up_for_work()) {
            self.phase = TrafficPhase::Learning(io.now());
            io.count(HAS_BEGUN, 1);
        }
        match self.phase {
            // A run that demands no recovery does not wait for ever.
            TrafficPhase::Starting | TrafficPhase::Learning(_) if !io.is_warming_up() => self.end_learning(io),
            TrafficPhase::Learning(since) => {
                self.lose_patience(io.now() - since);
                if !self.has_work() || io.now() - since >= self.description.recover_within {
                    self.refuse_owed_pages();
                    self.end_learning(io);
                }
            }
            _ => {}
        }
        if self.phase == TrafficPhase::Faults && io.is_healed() {
            self.ports.iter_mut().for_each(|port| port.begin_recovery(io.now()));
            self.phase = TrafficPhase::Healed;
        }
        if self.phase == TrafficPhase::Healed {
            self.judge(io);
        }
    }
}

/// States what the warm-up has learned. The text of the fact enters digests, so a better `sentence` for users stands beside it.
pub(crate) fn state_learned(
    fact: &str,
    sentence: Option<&str>,
    working_path: Option<&str>,
    io: &mut Io<'_, Vocabulary>,
) {
    state(LEARNED, 0, format_args!("{fact}"), io);
    if let Some(listener) = &HostContext::of(io.shared()).listener {
        listener.show(OutputEvent::Learned { sentence: sentence.unwrap_or(fact), working_path }, io);
    }
}

/// Returns a sentence without its subject.
fn last_failure(page: &Page) -> String {
    let failure = page.tally.last_failure.as_ref().or(page.last.as_ref().filter(|it| it.status().is_none()));
    failure.map_or("had no time for enough answers".into(), Answer::to_string)
}

impl Supervisor for TrafficSupervisor {
    fn gives_input(&self) -> bool {
        true
    }

    /// A closed port is no mistake of the user.
    fn counts_contacts(&self) -> bool {
        false
    }

    fn on_line(&mut self, stream: Stream, line: &str, io: &mut Io<'_, Vocabulary>) {
        let Some((server, answer)) = Answer::parse(line).filter(|_| stream == Stream::Stdout) else { return };
        let starts = progress::with(io, |progress| progress.starts);
        if std::mem::replace(&mut self.starts, starts) != starts {
            self.ports.iter_mut().flat_map(|port| &mut port.pages).for_each(Page::on_start);
        }
        let port = self.ports.iter_mut().find(|port| port.server == server).expect("the poller has only these");
        port.hear(&answer, self.phase, io.now());
        if self.phase == TrafficPhase::Faults && !io.is_warming_up() {
            io.count(ANSWERED, answer.status().is_some_and(|status| status < 400).into());
            port.due = io.now() + Duration::from_millis(octaves(io.draw("visit"), &PAUSE_MS));
        }
    }

    fn on_exit(&mut self, _: &Exit, _: &mut Io<'_, Vocabulary>) -> ExitVerdict {
        ExitVerdict::Failed
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        // The property `recovery` lets the run wait.
        io.set_finished(true);
        self.advance(io);
        let (phase, now) = (self.phase, io.now());
        let lines = String::from_iter(self.ports.iter_mut().filter_map(|port| port.request(phase, now)));
        let next_phase = match phase {
            TrafficPhase::Starting | TrafficPhase::Learning(_) => Some(now + POLL),
            TrafficPhase::Faults => Some(now + progress::until_next_phase(io)),
            TrafficPhase::Healed | TrafficPhase::Done => None,
        };
        let waiting = self.ports.iter().filter(|port| port.is_idle());
        self.deadline = waiting.filter_map(|port| port.next_request(phase)).chain(next_phase).min();
        (!lines.is_empty()).then_some(SupervisorAction::Write(lines))
    }

    fn deadline(&self) -> Option<Time> {
        self.deadline
    }
}
