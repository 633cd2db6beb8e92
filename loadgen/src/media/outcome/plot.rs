//! Time series plots as SVG.

use std::fmt::Write as _;

use crate::report::float;

const WIDTH: f64 = 640.0;
const HEIGHT: f64 = 190.0;
/// The frame in which lines are drawn; around it is room for numbers.
const LEFT: f64 = 48.0;
const RIGHT: f64 = 624.0;
const TOP: f64 = 8.0;
const BOTTOM: f64 = 168.0;
const LINES: usize = 4;

/// One line: its name and a value for each second.
pub(super) struct Line<'a> {
    pub(super) name: &'a str,
    pub(super) values: Vec<f64>,
}

/// A plot with a title. What comes before `from` is not measured and greyed out.
pub(super) fn plot(title: &str, from: usize, lines: &[Line<'_>]) -> String {
    let seconds = lines.iter().map(|line| line.values.len()).max().unwrap_or(0).max(2);
    let top = top(lines.iter().flat_map(|line| &line.values).copied().fold(0.0, f64::max));
    let x =
        |second: usize| LEFT + (RIGHT - LEFT) * float(second as u64) / float(seconds as u64 - 1);
    let y = |value: f64| BOTTOM - (BOTTOM - TOP) * value / top;
    let mut svg = format!("<figure><figcaption>{title}");
    for (nth, line) in lines.iter().enumerate() {
        let _ = write!(svg, " <span class=\"c{nth}\">{}</span>", line.name);
    }
    let _ = write!(svg, "</figcaption><svg viewBox=\"0 0 {WIDTH} {HEIGHT}\" role=\"img\">");
    let before = x(from.min(seconds - 1)) - LEFT;
    let inner = BOTTOM - TOP;
    let _ =
        write!(svg, "<rect x=\"{LEFT}\" y=\"{TOP}\" width=\"{before:.1}\" height=\"{inner}\"/>");
    for step in 0..=LINES {
        let value = top * float(step as u64) / float(LINES as u64);
        let (at, text) = (y(value), number(value));
        let _ = write!(svg, "<path d=\"M{LEFT} {at:.1}H{RIGHT}\"/>");
        let _ = write!(svg, "<text x=\"{}\" y=\"{:.1}\">{text}</text>", LEFT - 4.0, at + 4.0);
    }
    for second in (0..seconds).step_by((seconds / 8).max(1)) {
        let (at, low) = (x(second), HEIGHT - 6.0);
        let _ = write!(svg, "<text class=\"x\" x=\"{at:.1}\" y=\"{low}\">{second} s</text>");
    }
    for (nth, line) in lines.iter().enumerate() {
        let points = line.values.iter().enumerate();
        let points: Vec<String> =
            points.map(|(second, value)| format!("{:.1},{:.1}", x(second), y(*value))).collect();
        let _ = write!(svg, "<polyline class=\"c{nth}\" points=\"{}\"/>", points.join(" "));
    }
    svg + "</svg></figure>\n"
}

/// A round number that is not below a value.
fn top(value: f64) -> f64 {
    if value <= 0.0 {
        return 1.0;
    }
    let unit = 10_f64.powf(value.log10().floor());
    let steps = [1.0, 2.0, 4.0, 8.0, 10.0];
    steps.map(|step| step * unit).into_iter().find(|top| *top >= value).unwrap_or(value)
}

fn number(value: f64) -> String {
    if value.fract().abs() < 1e-9 { format!("{value:.0}") } else { format!("{value:.2}") }
}

#[cfg(test)]
mod tests {
    use super::{Line, plot, top};

    #[test]
    fn scales_end_at_round_numbers_above_all_values() {
        for (value, round) in [(0.0, 1.0), (0.7, 0.8), (1.0, 1.0), (37.0, 40.0), (950.0, 1_000.0)] {
            assert!((top(value) - round).abs() < 1e-9, "{value}: {}", top(value));
        }
    }

    #[test]
    fn a_plot_has_a_point_for_each_second_inside_its_frame() {
        let svg = plot("t", 1, &[Line { name: "a", values: vec![0.0, 5.0, 8.0] }]);
        assert!(svg.contains("points=\"48.0,168.0 336.0,68.0 624.0,8.0\""), "{svg}");
        let nothing = plot("t", 0, &[Line { name: "a", values: Vec::new() }]);
        assert!(!nothing.contains("NaN"), "{nothing}");
    }
}
