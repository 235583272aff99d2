//! A bar chart, as SVG.

use std::fmt::Write;

use crate::row::{Profile, Unit};

/// Colours that colour-blind readers can tell apart (Okabe and Ito), and a grey.
const COLOURS: [&str; 8] = ["#0072b2", "#56b4e9", "#009e73", "#f0e442", "#e69f00", "#d55e00", "#cc79a7", "#aaaaaa"];

/// Sizes in pixels.
const WIDTH: f64 = 760.0;
const BAR_LEFT: f64 = 110.0;
const BAR_WIDTH: f64 = 560.0;
const LINE: f64 = 18.0;

/// Draws the time of one event in each scenario, divided into layers.
pub(super) fn layers(profiles: &[Profile]) -> String {
    let total = |profile: &Profile| profile.layers_ns.iter().map(|(_, ns)| ns).sum::<f64>();
    let highest = profiles.iter().map(total).fold(0.0, f64::max);
    let (mut body, mut y) = (String::new(), 36.0);
    for profile in profiles {
        y += LINE + 6.0;
        let parts = profile.layers_ns.iter().map(|(_, ns)| ns / highest).zip(COLOURS);
        body += &bar(y, &profile.scenario, parts, &Unit::Nanoseconds.text(total(profile)));
    }
    y += 2.0 * LINE;
    for (place, (layer, _)) in profiles.first().iter().flat_map(|profile| &profile.layers_ns).enumerate() {
        let (x, y) = (BAR_LEFT + (place % 4) as f64 * 150.0, y + (place / 4) as f64 * LINE);
        body += &rectangle(x, y, 13.0, COLOURS[place]);
        _ = writeln!(body, r#"<text x="{}" y="{y}">{layer}</text>"#, x + 18.0);
    }
    svg("The time of one event in a campaign, by layer", &body, y + LINE)
}

/// Draws a bar of several parts, each with its share of the full width.
fn bar<'a>(y: f64, label: &str, parts: impl IntoIterator<Item = (f64, &'a str)>, text: &str) -> String {
    let mut bar = format!(r#"<text x="{}" y="{y}" text-anchor="end">{label}</text>"#, BAR_LEFT - 8.0);
    let mut x = BAR_LEFT;
    for (share, colour) in parts {
        bar += &rectangle(x, y, (share * BAR_WIDTH).max(1.0), colour);
        x += share * BAR_WIDTH;
    }
    bar + &format!("<text x=\"{:.0}\" y=\"{y}\">{text}</text>\n", x + 8.0)
}

/// Draws a rectangle as high as the text on the line at `y`.
fn rectangle(x: f64, y: f64, width: f64, colour: &str) -> String {
    format!(r#"<rect x="{x:.1}" y="{}" width="{width:.1}" height="13" fill="{colour}"/>"#, y - 11.0)
}

fn svg(title: &str, body: &str, last_y: f64) -> String {
    format!(
        r#"<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{}" font-family="sans-serif" font-size="13">
<rect width="100%" height="100%" fill="white"/>
<text x="12" y="26" font-size="15">{title}</text>
{body}</svg>
"#,
        last_y + LINE
    )
}
