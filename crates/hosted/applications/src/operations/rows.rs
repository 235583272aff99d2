//! Shows the rows and keys that differ.

use std::collections::BTreeMap;

use campaign::figure::{Figure, RowPair, clipped};
use databases::compare::{Difference, DifferenceKind, REDIS_KEY, Record};

const ROWS_MAX: usize = 4;
const LINE_MAX: usize = 116;

/// The length of a value in a sentence, and in the table of a page.
const VALUE_MAX: usize = 32;
const CELL_MAX: usize = 200;

/// Shows a few of the differences to a reference run. The tables take turns, so that a cache hides no damage.
pub(super) fn figures(reference: &str, differences: &[Difference]) -> Vec<Figure> {
    let (mut turns, mut ordered) = (BTreeMap::<_, usize>::new(), Vec::new());
    for difference in differences {
        let turn = turns.entry(&difference.row().table).or_default();
        ordered.push((*turn, difference));
        *turn += 1;
    }
    ordered.sort_by_key(|(turn, _)| *turn);
    let (shown, rest) = ordered.split_at(ROWS_MAX.min(ordered.len()));
    let unseen = Vec::from_iter(rest.iter().filter(|(turn, _)| *turn == 0).map(|(_, it)| plain(&it.row().table.name)));
    let also = if unseen.is_empty() { String::new() } else { format!(", also in {}", unseen.join(", ")) };
    let more = (!rest.is_empty()).then(|| Figure::Text(clipped(&format!("  and {} more{also}", rest.len()), LINE_MAX)));
    let rows = Vec::from_iter(shown.iter().map(|(_, it)| pair(it)));
    let data = (!rows.is_empty()).then(|| Figure::Data { reference: reference.to_owned(), rows });
    data.into_iter().chain(more).collect()
}

/// Of a row that both runs have, it shows the key and the one column. Other columns can differ by chance, as a time does.
fn pair(difference: &Difference) -> RowPair {
    let Difference { usual, found, column, .. } = difference;
    let (row, sentence) = (difference.row(), sentence(difference));
    let (Some(column), Some(usual), Some(found)) = (column, usual, found) else {
        let columns = Vec::from_iter(row.key.keys().chain(row.values.keys()));
        let values = |row: &Record| columns.iter().map(|it| clipped(&value(row, it), CELL_MAX)).collect();
        let (usual, found) = (usual.as_ref().map(values), found.as_ref().map(values));
        return RowPair { sentence, columns: columns.iter().map(|it| plain(it)).collect(), usual, found };
    };
    let key = || identity(row, column).map(|it| clipped(&value(row, it), CELL_MAX));
    let values = from_difference([usual, found].map(|it| value(it, column)), CELL_MAX);
    let [usual, found] = values.map(|value| Some(key().chain([value]).collect()));
    RowPair { sentence, columns: identity(row, column).chain([column]).map(|it| plain(it)).collect(), usual, found }
}

/// Returns the columns that tell which row differs in this one.
fn identity<'a>(row: &'a Record, column: &str) -> impl Iterator<Item = &'a String> {
    if row.key.is_empty() { &row.values } else { &row.key }.keys().filter(move |it| *it != column).take(2)
}

fn sentence(difference: &Difference) -> String {
    let row = difference.row();
    let table = plain(&row.table.name);
    let Some(column) = &difference.column else {
        let what = match (difference.kind, &difference.found) {
            (DifferenceKind::Missing, None) => "missing",
            (DifferenceKind::Missing, Some(_)) => "not removed",
            (_, None) => "also removed",
            (_, Some(_)) => "one more",
        };
        let cells = cells(row, row.key.keys().chain(row.values.keys()));
        return if cells.is_empty() { format!("{table}: {what}") } else { format!("{table}: {what}: {cells}") };
    };
    let values =
        [&difference.usual, &difference.found].map(|it| it.as_ref().map(|it| value(it, column)).unwrap_or_default());
    let visible = |text: String| if text.is_empty() || text.trim() != text { format!("\"{text}\"") } else { text };
    let [usual, found] = from_difference(values, VALUE_MAX).map(visible);
    let identity = cells(row, identity(row, column));
    format!(
        "{table}: {} is {found}, not {usual}{}{identity}",
        plain(column),
        if identity.is_empty() { "" } else { ", at " }
    )
}

/// Cuts two long values so that they still differ.
fn from_difference(values: [String; 2], len_max: usize) -> [String; 2] {
    let common = values[0].bytes().zip(values[1].bytes()).take_while(|(one, other)| one == other).count();
    let start = if values.iter().all(|it| it.len() <= len_max) { 0 } else { common.saturating_sub(len_max / 4) };
    values.map(|text| match text.floor_char_boundary(start) {
        0 => clipped(&text, len_max),
        start => clipped(&format!("...{}", &text[start..]), len_max),
    })
}

fn cells<'a>(row: &Record, columns: impl Iterator<Item = &'a String>) -> String {
    let filled = columns.filter(|column| row.get(column).is_some_and(|it| !it.is_empty()));
    Vec::from_iter(filled.map(|column| format!("{}={}", plain(column), clipped(&value(row, column), VALUE_MAX))))
        .join(", ")
}

/// A secret has a telling name: that of its column, of its table, or in a table of settings or a hash that of its row.
fn value(row: &Record, column: &str) -> String {
    let Some(text) = row.get(column) else { return "NULL".to_owned() };
    let is_name = |it: &&String| it.len() <= 2 * VALUE_MAX && !it.contains([' ', '=']) && *it != text;
    let of_row = row.key.values().chain(row.values.values()).filter(is_name).map(String::as_str);
    let of_row = of_row.filter(|_| !row.key.contains_key(column));
    let of_column = Some(column).filter(|it| *it != REDIS_KEY || !row.is_of_redis());
    // The ids and flags in a table of tokens tell the rows apart.
    let is_plain = text.len() == 1 || text.parse::<i32>().is_ok();
    let of_table = Some(row.table.name.trim_end_matches('s')).filter(|_| !is_plain);
    plain(&campaign::masked_value(of_row.chain(of_column).chain(of_table), text))
}

fn plain(text: &str) -> String {
    text.replace(|letter: char| letter.is_control() || letter == '`', " ")
}

#[cfg(test)]
mod tests {
    use campaign::figure::Figures;
    use databases::compare::{Changes, Noise, compare};
    use databases::{Cell, Row};

    use super::*;

    fn changes(rows: &[&[(&str, &str)]]) -> Changes {
        let cell = |(column, value): &(&str, &str)| Cell { column: (*column).into(), value: Some((*value).into()) };
        let row = |cells: &&[(&str, &str)]| Row {
            table: "t".into(),
            key: vec![cell(&cells[0])],
            values: cells[1..].iter().map(cell).collect(),
            expires: false,
        };
        let mut changes = Changes::default();
        changes.extend(0, rows.iter().map(row).collect(), Vec::new());
        changes
    }

    fn lines(reference: &str, differences: &[Difference]) -> Vec<String> {
        Figures(figures(reference, differences)).lines()
    }

    fn shown(usual: &[&[(&str, &str)]], found: &[&[(&str, &str)]]) -> Vec<String> {
        lines("", &compare(&changes(usual), &changes(found), &Noise::default()).unwrap()).split_off(1)
    }

    #[test]
    fn each_table_is_shown_before_a_second_row_of_any() {
        let row = |(at, table): (usize, char)| Row {
            table: table.to_string().as_str().into(),
            key: vec![Cell { column: "id".into(), value: Some(at.to_string().as_str().into()) }],
            values: Vec::new(),
            expires: false,
        };
        let mut usual = Changes::default();
        usual.extend(0, "aaabcde".chars().enumerate().map(row).collect(), Vec::new());
        let lines = lines("", &compare(&usual, &Changes::default(), &Noise::default()).unwrap());
        assert_eq!(lines[1..3], ["  a: missing: id=0", "  b: missing: id=3"]);
        assert_eq!(lines[5], "  and 3 more, also in e");
    }

    #[test]
    fn long_values_show_where_they_differ() {
        let [usual, found] = ["recent: 2 1", "recent: 1"].map(|end| format!("{} {end}", "a long setting ".repeat(3)));
        let line = shown(&[&[("id", "1"), ("text", &usual)]], &[&[("id", "1"), ("text", &found)]]);
        assert_eq!(line, ["  t: text is ...recent: 1, not ...recent: 2 1, at id=1"]);
    }

    #[test]
    fn empty_value_and_spaces_are_visible() {
        let line = shown(&[&[("id", "1"), ("text", " a ")]], &[&[("id", "1"), ("text", "")]]);
        assert_eq!(line, [r#"  t: text is "", not " a ", at id=1"#]);
    }

    #[test]
    fn table_has_the_key_and_the_column_that_differs_but_no_secret() {
        let row = |balance| [("id", "7"), ("balance", balance), ("name", "ann"), ("password", "hunter2")];
        let table = |usual: &[&[_]], found: &[&[_]]| {
            let pair = pair(&compare(&changes(usual), &changes(found), &Noise::default()).unwrap()[0]);
            [Some(pair.columns), pair.usual, pair.found].map(|cells| cells.unwrap_or_default().join(" "))
        };
        assert_eq!(table(&[&row("20")], &[&row("10")]), ["id balance", "7 20", "7 10"]);
        assert_eq!(table(&[&row("20")], &[]), ["id balance name password", "7 20 ann ***", ""]);
    }

    #[test]
    fn lines_show_each_difference_and_no_secret() {
        let user: &[_] = &[("id", "1"), ("name", "ann\n"), ("password", "hunter2"), ("url", "pg://ann:Xy12345@db")];
        let setting: &[_] = &[("name", "smtp_password"), ("value", "hunter2")];
        assert_eq!(shown(&[user], &[]), ["  t: missing: id=1, name=ann , password=***, url=pg://ann:***@db"]);
        assert_eq!(shown(&[&[("key", "9944b0")]], &[]), ["  t: missing: key=***"]);
        assert_eq!(shown(&[], &[setting]), ["  t: one more: name=smtp_password, value=***"]);
        let attempt: &[_] = &[("id", "1"), ("form", "password=hunter2"), ("tries", "2")];
        assert_eq!(shown(&[attempt], &[]), ["  t: missing: id=1, form=password=***, tries=2"]);
        assert_eq!(
            shown(&[&[("key", "t:n"), ("value", "5")]], &[&[("key", "t:n"), ("value", "10")]]),
            ["  t: value is 10, not 5, at key=t:n"]
        );
    }
}
