//! The table of routes in a report: what the faults of each dependency, and the overlaps, have done to each route.

use std::collections::{BTreeMap, BTreeSet};

use campaign::table::{Cell, Grade, Table, TableRow};
use serde::Deserialize;
use serde_json::{Map, Value};

use super::pairs::{PairReport, PairTally, cell_of_pairs};
use super::routes::RouteCell;

/// Returns the table for the fields of one scenario in a JSON report, if it has any route.
pub fn route_table(fields: &Map<String, Value>) -> Option<Table> {
    let cells = fields.get("routes").map_or(Ok(Vec::new()), Vec::deserialize).ok()?;
    let pairs = fields.get("overlaps").map_or(Ok(Vec::new()), Vec::deserialize).ok()?;
    Some(table(&cells, &pairs)).filter(|table| !table.rows.is_empty())
}

/// Each dependency has a column, and so have the overlaps.
fn table(cells: &[RouteCell], pairs: &[PairReport]) -> Table {
    let dependencies = BTreeSet::from_iter(cells.iter().map(|it| it.route.dependency.as_str()));
    let mut routes = BTreeMap::<[&str; 2], (Vec<&RouteCell>, Vec<&PairReport>)>::new();
    for cell in cells {
        routes.entry([&cell.route.service, &cell.route.route]).or_default().0.push(cell);
    }
    for pair in pairs {
        for route in BTreeSet::from_iter(pair.requests.iter().map(|it| it.route.as_str())) {
            routes.entry([&pair.service, route]).or_default().1.push(pair);
        }
    }
    let last = (!pairs.is_empty()).then_some("overlapped pairs");
    let headings = ["service", "route"].into_iter().chain(dependencies.iter().copied()).chain(last);
    let rows = routes.into_iter().map(|(names, (cells, pairs))| {
        let cell = |name: &&str| cells.iter().find(|it| it.route.dependency == *name);
        let faults = dependencies.iter().map(|name| cell(name).map(|it| cell_of_faults(it)).unwrap_or_default());
        let cells = faults.chain(last.map(|_| cell_of_pairs(pairs.into_iter()))).collect();
        TableRow { names: names.map(str::to_owned).into(), cells }
    });
    Table {
        title: "Routes under faults and overlaps",
        headings: headings.map(str::to_owned).collect(),
        rows: rows.collect(),
        totals: RouteCell::line(cells).into_iter().chain(PairTally::from(pairs.to_vec()).line()).collect(),
    }
}

fn cell_of_faults(cell: &RouteCell) -> Cell {
    let findings = cell.findings.iter().map(|(kind, count)| (Grade::Bad, *count, kind.as_str()));
    let others = [
        (Grade::Good, cell.survived, "survived"),
        (Grade::Good, cell.failed_cleanly, "failed cleanly"),
        (Grade::NotJudged, cell.not_judged, "not judged"),
    ];
    let all = findings.chain(others).filter(|(_, count, _)| *count > 0);
    Cell(all.map(|(grade, count, words)| (grade, format!("{count} {words}"))).collect())
}

#[cfg(test)]
mod tests {
    use campaign::IncidentKind;

    use super::super::pairs::tests::pair;
    use super::super::{PairResult, Reaction, Route, RouteEntry, RouteTally};
    use super::*;

    #[test]
    fn suspects_get_the_result_of_their_key_also_from_another_shard() {
        let route = |route: &str, to: &str| Route { service: "api".into(), route: route.into(), dependency: to.into() };
        let (mut one, mut other) = (RouteTally::default(), RouteTally::default());
        for entry in [1, 1, 2].map(RouteEntry::Suspected) {
            one.add(route("POST /a", "db"), entry);
        }
        other.add(route("POST /a", "db"), RouteEntry::Examined(1, Reaction::Finding(IncidentKind::LostWrite)));
        other.add(route("GET /b", "cache"), RouteEntry::Seen(Reaction::Survived));
        one.merge(&serde_json::from_str(&serde_json::to_string(&other).unwrap()).unwrap());
        let table = table(&one.cells(), &[pair(["POST /a", "POST /c"], PairResult::Race, 1)]);
        assert_eq!(
            table.texts(),
            [
                ["service", "route", "cache", "db", "overlapped pairs"],
                ["api", "GET /b", "1 survived", "", ""],
                ["api", "POST /a", "", "2 lost_write, 1 not judged", "1 with a race"],
                ["api", "POST /c", "", "", "1 with a race"]
            ]
        );
        let grades = table.rows.iter().map(TableRow::grade);
        assert_eq!(Vec::from_iter(grades), [Grade::Good, Grade::Bad, Grade::Bad]);
    }
}
