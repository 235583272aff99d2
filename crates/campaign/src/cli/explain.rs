//! The command `explain` prints the case of a seed.

use sim::{CHOICE_PREFIX, Case, Disks, Expansion, FaultKind, Item, Network};

use super::args::Explain;
use super::{CommandResult, Context, Exit};
use crate::quantity::Percent;

impl Context<'_> {
    pub(super) fn explain(&self, arguments: &Explain) -> CommandResult {
        let scenario = self.scenario_of_seed(arguments.scenario.as_deref())?;
        let mut case = scenario.expand(arguments.seed, &Expansion { without: arguments.without.clone() });
        case.ignored_properties = arguments.ignored.of(&[scenario])?;
        let about = if scenario.about.is_empty() { String::new() } else { format!(": {}", scenario.about) };
        print_line!("{}  seed {}{about}", scenario.name(), case.seed);
        print(&case);
        Ok(Exit::Clean)
    }
}

fn print(case: &Case) {
    let names = |ids: &mut dyn Iterator<Item = String>| ids.collect::<Vec<_>>().join(", ");
    print_line!("  nodes:    {}", names(&mut case.nodes.iter().map(ToString::to_string)));
    let clients =
        case.workload.clients.iter().map(|client| format!("{} ({} operations)", client.id, client.operations));
    print_line!("  clients:  {}", or_none(&names(&mut clients.into_iter())));
    let knobs = case.knobs.iter().filter(|(name, _)| !name.starts_with(CHOICE_PREFIX));
    print_line!("  knobs:    {}", names(&mut knobs.map(|(name, value)| format!("{name} {value}"))));
    if case.choices().next().is_some() {
        print_line!("  choices:  {}", names(&mut case.choices().map(|(name, value)| format!("{name} {value}"))));
    }
    print_line!("  network:  {}", network(&case.network));
    print_line!("  disks:    {}", disks(case));
    if !case.ignored_properties.is_empty() {
        print_line!("  ignores:  {}", names(&mut case.ignored_properties.iter().cloned()));
    }
    if let Some(style) = case.settings.style {
        let warm_up = case.warm_up().map_or("", |_| "; all times count from the end of the warm-up");
        print_line!("  style:    {style}{warm_up}");
    }
    if let Some(model) = case.settings.crash_model {
        print_line!("  crashes:  as on {model}");
    }
    if let Some(schedule) = case.settings.thread_schedule {
        print_line!("  threads:  {schedule}");
    }
    print_line!("  heal:     at {}", case.plan.heal.at_ns);
    print_line!("  faults:   {}", or_none(&names(&mut case.fault_kinds().into_iter().map(|kind| kind.to_string()))));
    let mut items: Vec<&Item> = case.plan.items.iter().collect();
    items.sort_by_key(|item| item.time().unwrap_or(sim::Time::MAX));
    for item in items {
        print_line!("    {item}");
    }
}

fn micros(nanos: u64) -> String {
    format!("{} us", nanos / 1_000)
}

fn disks(case: &Case) -> String {
    let Disks { torn_ppm, delay_ppm, delay_mean_ns } = case.disks;
    let delays = format!("{} of syncs delayed by {} on average", Percent(delay_ppm), micros(delay_mean_ns));
    let torn = format!("{} of the unsynced sectors lost in a crash are torn", Percent(torn_ppm));
    let parts: Vec<String> =
        [(delay_ppm, delays), (torn_ppm, torn)].into_iter().filter(|(ppm, _)| *ppm > 0).map(|(_, part)| part).collect();
    if parts.is_empty() { "no random faults".to_owned() } else { parts.join(", ") }
}

fn network(network: &Network) -> String {
    let mut parts = vec![format!("latency {} to {}", micros(network.latency_min_ns), micros(network.latency_max_ns))];
    for (kind, ppm) in network.rates().into_iter().filter(|(_, ppm)| *ppm > 0) {
        let size = match kind {
            FaultKind::Delay => format!(" by {} on average", micros(network.delay_mean_ns)),
            FaultKind::Duplication => format!(" within {}", micros(network.duplication_gap_ns)),
            FaultKind::Reordering => format!(" by up to {}", micros(network.reordering_hold_ns)),
            _ => String::new(),
        };
        parts.push(format!("{kind} {}{size}", Percent(ppm)));
    }
    let bytes = [
        ("a link carries", network.bandwidth_bytes_per_s, "bytes a second"),
        ("drops messages behind more than", network.queue_max_bytes, "waiting bytes"),
    ];
    let limits = bytes.into_iter().filter(|(_, count, _)| *count > 0);
    parts.extend(limits.map(|(what, count, unit)| format!("{what} {count} {unit}")));
    parts.join(", ")
}

fn or_none(text: &str) -> &str {
    if text.is_empty() { "none" } else { text }
}
