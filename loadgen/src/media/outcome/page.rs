//! Self-contained HTML report.

use std::fmt::Write as _;

use super::{
    Outcome, Second,
    plot::{Line, plot},
};

const STYLE: &str = "
:root { color-scheme: light dark; --a: #2563eb; --b: #ea580c; --c: #16a34a; --line: #8884; }
body { font: 15px/1.5 system-ui, sans-serif; max-width: 1360px; margin: 2rem auto; padding: 0 1rem; }
h1 { font-size: 1.4rem; margin: 0; }
table { border-collapse: collapse; margin: 1rem 0; }
th, td { text-align: left; padding: .25rem .9rem .25rem 0; border-bottom: 1px solid var(--line); font-variant-numeric: tabular-nums; }
.verdict { padding: .6rem .9rem; border-left: 4px solid var(--c); background: #16a34a1a; }
.verdict.tired { border-color: #dc2626; background: #dc26261a; }
.plots { display: grid; grid-template-columns: repeat(auto-fit, minmax(420px, 1fr)); gap: 1.5rem; }
figure { margin: 0; } figcaption { font-weight: 600; } figcaption span { font-weight: 400; margin-left: .6rem; }
span.c0 { color: var(--a); } span.c1 { color: var(--b); } span.c2 { color: var(--c); }
svg { width: 100%; } path { stroke: var(--line); } rect { fill: var(--line); opacity: .5; }
text { font-size: 11px; fill: currentColor; text-anchor: end; opacity: .7; } text.x { text-anchor: middle; }
polyline { fill: none; stroke-width: 1.6; stroke-linejoin: round; }
polyline.c0 { stroke: var(--a); } polyline.c1 { stroke: var(--b); } polyline.c2 { stroke: var(--c); }
";

/// Writes the page.
pub(super) fn page(outcome: &Outcome) -> String {
    let mut page = format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><meta name=\"viewport\" content=\"width=device-width\">\
         <title>stoa-loadgen</title><style>{STYLE}</style>\n<h1>{}</h1>\n",
        outcome.args.load.describe()
    );
    let class = if outcome.is_trusted() { "verdict" } else { "verdict tired" };
    let _ = writeln!(page, "<p class=\"{class}\">{}</p>", escape(&outcome.verdict()));
    page += "<table><tr><th>Latency<th>median<th>95 %<th>99 %<th>longest\n";
    for (name, waits) in outcome.waits() {
        let _ = writeln!(page, "<tr><td>{name}<td>{}", waits.join("<td>"));
    }
    page += "</table><table>\n";
    for (name, fact) in outcome.facts() {
        let _ = writeln!(page, "<tr><th>{name}<td>{}", escape(&fact));
    }
    page += "</table><div class=\"plots\">\n";
    page += &plots(outcome);
    page + "</div></html>\n"
}

fn plots(outcome: &Outcome) -> String {
    let line = |name, of: fn(&Second) -> f64| Line {
        name,
        values: outcome.seconds.iter().map(of).collect(),
    };
    let plots: [(&str, &[Line<'_>]); 6] = [
        (
            "Video latency, ms",
            &[
                line("median", |s| s.picture_ms[0]),
                line("99 %", |s| s.picture_ms[1]),
                line("longest", |s| s.picture_ms[2]),
            ],
        ),
        ("Participants", &[line("in rooms", |s| crate::report::float(s.people))]),
        ("Mbit/s", &[line("received", |s| s.received_mbit), line("sent", |s| s.sent_mbit)]),
        ("Lost after repair, %", &[line("packets", |s| s.loss)]),
        ("Frozen, % of the time", &[line("video", |s| s.frozen)]),
        ("The generator's own delay, ms", &[line("99 %", |s| s.late_ms)]),
    ];
    plots.map(|(title, lines)| plot(title, outcome.measured_from, lines)).concat()
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;")
}
