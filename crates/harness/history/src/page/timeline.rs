//! A bar for each operation, the longest order that works, and the answer that breaks it.
//!
//! Time runs to the right, in the order of events and not to scale: each bar is as wide as its label needs. That picture can be far
//! wider than a window, so the explanation has a small one of its own, with only the operations that it names.

use std::collections::BTreeMap;

use oracle::linearizability::Answer;

use super::html::Text;
use crate::quote::clipped;

/// The most operations on a page, apart from earlier ones that still matter.
const BARS_MAX: usize = 1_000;

const LABEL_MAX: usize = 40;

/// Sizes in pixels: a character of a label, the distance of two events, a row, and a bar in it.
const LETTER: usize = 7;
const GAP: usize = 12;
const ROW: usize = 52;
const HEIGHT: usize = 30;

/// An operation.
pub(crate) struct Bar {
    pub(crate) client: String,
    pub(crate) operation: String,
    pub(crate) answer: Answer<String>,
    /// The numbers of its events. The last answer ends the picture, so an operation may be open.
    pub(crate) began: u32,
    pub(crate) ended: Option<u32>,
    pub(crate) sentence: String,
    pub(crate) role: Role,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    Plain,
    /// The explanation names it.
    Evidence,
    /// No order explains its answer.
    Breaks,
}

/// The moments of a bar, in their order within one event.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Mark {
    Begin,
    /// It takes effect, at this place in the order.
    Effect(usize),
    End,
}

/// The geometry of a bar.
#[derive(Clone, Copy, Default)]
struct Shape {
    left: usize,
    right: Option<usize>,
    /// Its place in the order, and the position of that moment.
    effect: Option<(usize, usize)>,
    top: usize,
}

/// Returns the body of the page. `bars` are in the order of their beginnings, and each line of the explanation can be about one of them.
/// `order` explains all answers but the last one.
pub(crate) fn timeline(explanation: &[(Option<usize>, String)], bars: &[Bar], order: Option<Vec<usize>>) -> String {
    let (shapes, width) = layout(bars, order.as_deref().unwrap_or_default());
    let height = shapes.values().map(|shape| shape.top + ROW).max().unwrap_or_default();
    let mut effects: Vec<_> =
        shapes.iter().filter_map(|(at, shape)| Some((shape.effect?, shape.top + HEIGHT, *at))).collect();
    effects.sort_unstable();

    let lines = explained(explanation, bars);
    let drawn: String = shapes.iter().map(|(at, shape)| bar(*at, &bars[*at], *shape, width)).collect();
    let path: String = effects.iter().map(|((_, x), y, _)| format!("{x},{y} ")).collect();
    let points: String = effects.iter().map(|((place, x), y, _)| point(*place, *x, *y)).collect();
    let listed = |((place, _), _, at): &(_, _, usize)| {
        format!("<li value=\"{}\"><a href=\"#op{at}\">{}</a>\n", place + 1, Text(&bars[*at].sentence))
    };
    let listed = match order {
        Some(_) => format!("<ol class=\"order\">\n{}</ol>", effects.iter().map(listed).collect::<String>()),
        None => "<p>The search for it is too long.</p>".to_owned(),
    };
    let hidden = match bars.len() - shapes.len() {
        0 => String::new(),
        hidden => format!(" The picture leaves out {hidden} earlier operations."),
    };
    format!(
        "<ul class=\"explanation\">\n<li class=\"soft\"><span>the operations that contradict each other</span><span>their order in time →</span>\n{lines}</ul>\n<h2>All operations</h2>\n\
         <p class=\"soft\">Time runs to the right. The numbered points are the longest order that works: this order explains all responses before the \
         <span class=\"alarm\">red one</span>. <mark>Marked</mark> operations contradict that response. Dashed ones have no response, and \
         may take effect at any later time. Crossed-out ones failed.{hidden}</p>\n\
         <div class=\"scroller\" tabindex=\"0\" role=\"group\" aria-label=\"the operations over time\"><div class=\"bars\">\n{drawn}\
         <svg width=\"{width}\" height=\"{height}\" aria-hidden=\"true\"><polyline points=\"{path}\"/>\n{points}</svg></div></div>\n\
         <details><summary>The longest order that works</summary>\n{listed}</details>\n"
    )
}

/// Returns the lines of the explanation. Each leads to its operation, and shows when that ran among the others.
fn explained(explanation: &[(Option<usize>, String)], bars: &[Bar]) -> String {
    let named = explanation.iter().filter_map(|(at, _)| at.map(|at| &bars[at]));
    // The initial value begins and ends with one event, and still needs a bar.
    let mut moments = Vec::from_iter(named.flat_map(|bar| [(bar.began, false), (bar.ended.unwrap_or(u32::MAX), true)]));
    moments.sort_unstable();
    moments.dedup();
    let percent =
        |moment| 100 * moments.partition_point(|other| *other < moment) / moments.len().saturating_sub(1).max(1);
    let line = |(at, line): &(Option<usize>, String)| {
        let Some((at, bar)) = at.map(|at| (at, &bars[at])) else { return format!("<li>{}\n", Text(line)) };
        let (left, right) = (percent((bar.began, false)), percent((bar.ended.unwrap_or(u32::MAX), true)));
        let class = if bar.role == Role::Breaks { "alarm" } else { "" };
        format!(
            "<li><a class=\"{class}\" href=\"#op{at}\">{}</a><div class=\"track\"><div class=\"{}\" style=\"margin-left:{left}%;width:{}%\"></div></div>\n",
            Text(line),
            classes(bar),
            right - left
        )
    };
    explanation.iter().map(line).collect()
}

/// Returns the shapes of the bars on the page, and the width of all.
fn layout(bars: &[Bar], order: &[usize]) -> (BTreeMap<usize, Shape>, usize) {
    let first = bars.len().saturating_sub(BARS_MAX);
    let late: Vec<usize> = order.iter().copied().skip_while(|at| *at < first).filter(|at| *at < first).collect();
    let is_shown = |at: &usize| *at >= first || bars[*at].role != Role::Plain || late.contains(at);
    let mut shapes: BTreeMap<usize, Shape> =
        (0..bars.len()).filter(is_shown).map(|at| (at, Shape::default())).collect();

    let mut marks = Vec::new();
    for at in shapes.keys().copied() {
        marks.push((bars[at].began, Mark::Begin, at));
        marks.extend(bars[at].ended.map(|ended| (ended, Mark::End, at)));
    }
    // Each operation takes effect as early as the order allows.
    let mut now = 0;
    for (place, at) in order.iter().copied().enumerate() {
        now = now.max(bars[at].began);
        marks.extend(shapes.contains_key(&at).then_some((now, Mark::Effect(place), at)));
    }
    marks.sort_unstable();

    let (mut x, mut width) = (0, 0);
    for (_, mark, at) in marks {
        let (shape, needed) = (shapes.get_mut(&at).expect("it is shown"), label_width(&bars[at]));
        x += GAP;
        match mark {
            Mark::Begin => (shape.left, width) = (x, width.max(x + needed)),
            Mark::Effect(place) => (shape.effect, x) = (Some((place, x + GAP / 2)), x + GAP),
            Mark::End => x = *shape.right.insert(x.max(shape.left + needed)),
        }
    }
    let width = width.max(x) + 2 * GAP;

    // Jepsen gives a client a new number after each timeout, so a row for each client would leave most of the page empty.
    let mut row_ends: Vec<usize> = Vec::new();
    for shape in shapes.values_mut() {
        let row = row_ends.iter().position(|end| *end < shape.left).unwrap_or(row_ends.len());
        row_ends.resize(row_ends.len().max(row + 1), 0);
        row_ends[row] = shape.right.unwrap_or(width).max(shape.effect.map_or(0, |(_, x)| x));
        shape.top = GAP + row * ROW;
    }
    (shapes, width)
}

fn label(bar: &Bar) -> String {
    let half = |text: &String| clipped(text.clone(), LABEL_MAX);
    match &bar.answer {
        Answer::Returned(output) => format!("{} → {}", half(&bar.operation), half(output)),
        Answer::Rejected | Answer::Unknown => half(&bar.operation),
    }
}

/// A letter of Chinese or Japanese is twice as wide.
fn label_width(bar: &Bar) -> usize {
    let columns = |text: &str| text.chars().map(|letter| if letter < '\u{2e80}' { 1 } else { 2 }).sum::<usize>();
    LETTER * columns(&label(bar)).max(columns(&bar.client)) + GAP
}

fn classes(bar: &Bar) -> String {
    let role = match bar.role {
        Role::Breaks => " breaks",
        Role::Evidence => " evidence",
        Role::Plain => "",
    };
    let answer = match bar.answer {
        Answer::Returned(_) => "returned",
        Answer::Rejected => "rejected",
        Answer::Unknown => "unknown",
    };
    format!("{answer}{role}")
}

/// The label stays in view while any part of its bar is.
fn bar(at: usize, bar: &Bar, Shape { left, right, effect, top }: Shape, width: usize) -> String {
    let right = right.unwrap_or(width);
    let late = effect.filter(|(_, x)| *x > right).map(|(_, x)| format!("<hr style=\"width:{}px\">", x - right));
    format!(
        "<div id=\"op{at}\" class=\"{}\" style=\"left:{left}px;top:{top}px;width:{}px;height:{HEIGHT}px\" title=\"{}\">\
         <p><small>{}</small>{}</p>{}</div>\n",
        classes(bar),
        right - left,
        Text(&bar.sentence),
        Text(&bar.client),
        Text(&label(bar)),
        late.unwrap_or_default(),
    )
}

fn point(place: usize, x: usize, y: usize) -> String {
    format!(
        "<circle cx=\"{x}\" cy=\"{y}\" r=\"4\"/><text class=\"place\" x=\"{x}\" y=\"{}\">{}</text>\n",
        y + 15,
        place + 1
    )
}
