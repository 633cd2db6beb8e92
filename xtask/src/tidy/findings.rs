//! What a node logs as lastingly wrong must be a finding of the health, and each finding must lead
//! into the manual.
//!
//! So every `warn!` and `error!` of the node says which it is, in one of three ways:
//!
//! - A condition is raised beside it.
//! - It names the one call, stream or request that it is about, whose owner learns of the failure,
//!   and its words do not say that it goes on.
//! - The comment above it begins with `Finding: NAME`, or with `No finding:` and the reason.

use std::collections::BTreeSet;

use super::{File, budget::is_test, layers::ORDER, links::anchors};

const MACROS: [&str; 2] = ["warn!(", "error!("];
const RAISES: [&str; 3] = [".raise(", ".occurred(", ".set("];
/// How many lines before or after a warning its condition may be raised.
const BESIDE_LINES: usize = 3;
/// Fields that name one piece of work.
const SUBJECTS: [&str; 12] = [
    "asset",
    "call",
    "egress",
    "file",
    "ingress",
    "page",
    "participant",
    "request_id",
    "room",
    "stream",
    "subject",
    "task",
];
const LASTING_WORDS: [&str; 5] = ["retry", "again", "keeps", "yet", "until"];
/// The mixer is a process of its own, whose lines the node passes on.
const MIXER: &str = "live/mixer/";
const TROUBLES: &str = "cluster/admin/src/health/verdict/finding.rs";
const REFERENCE: &str = "docs/reference/operating.md";

/// Warnings that are not classified, links that lead nowhere, and findings that the manual lacks.
pub(super) fn check(files: &[File]) -> Vec<String> {
    let sources: Vec<&File> = files.iter().filter(|file| is_of_the_node(&file.path)).collect();
    let names: BTreeSet<&str> = sources.iter().flat_map(|file| names_in(file)).collect();
    let page = |path: &str| files.iter().find(|file| file.path == path)?.text.as_deref();
    let reference = page(REFERENCE).unwrap_or_default();

    let unlisted = names.iter().filter(|name| !reference.contains(&format!("`{name}`")));
    let mut broken: Vec<String> =
        unlisted.map(|name| format!("{REFERENCE} lacks the finding {name}")).collect();

    for file in sources {
        broken.extend(unclassified(file, &names).map(|line| {
            format!(
                "{}:{line}: raise a condition beside this warning, or write `// Finding: NAME` or \
                 `// No finding: REASON` above it",
                file.path
            )
        }));

        for (path, anchor) in links(file) {
            let has_anchor = |text| anchor.is_empty() || anchors(text).any(|it| it == anchor);
            if !page(&format!("docs/{path}.md")).is_some_and(has_anchor) {
                broken.push(format!("{}: the link to {path}#{anchor} leads nowhere", file.path));
            }
        }
    }
    broken
}

fn is_of_the_node(path: &str) -> bool {
    let Some((folder, _)) = path.split_once('/') else { return false };
    let is_linked = ORDER.iter().take_while(|name| **name != "sdk").any(|name| *name == folder);
    is_linked && path.ends_with(".rs") && !is_test(path) && !path.starts_with(MIXER)
}

/// The lines of code, without documentation and tests, with their numbers.
fn code(file: &File) -> impl Iterator<Item = (usize, &str)> {
    let lines = file.without_tests().lines().map(str::trim).zip(1..);
    let lines = lines.filter(|(line, _)| !line.starts_with("///") && !line.starts_with("//!"));
    lines.map(|(line, number)| (number, line))
}

/// The names of the findings that a file declares.
fn names_in(file: &File) -> Vec<&str> {
    let declaration = if file.path == TROUBLES { "=> \"" } else { "Condition::new(" };
    let source = file.without_tests();
    let declared = source.split(declaration).skip(1);
    let names =
        declared.filter_map(|rest| rest.trim_start().trim_start_matches('"').split_once('"'));
    let names = names.map(|(name, _)| name).filter(|name| name.chars().all(char::is_alphanumeric));

    // `ok` and the like are severities, and the name of a `dataFault` is its fault.
    let is_kind = |name: &&str| !["ok", "warning", "critical"].contains(name);
    names.filter(is_kind).chain((file.path == TROUBLES).then_some("dataFault")).collect()
}

/// The page and the anchor of each link into the manual.
fn links(file: &File) -> impl Iterator<Item = (&str, &str)> {
    let literals = code(file).flat_map(|(_, line)| line.split('"'));
    let links = literals.filter_map(|text| text.strip_prefix("/docs/")?.split_once(".html"));
    links.map(|(path, anchor)| (path, anchor.trim_start_matches('#')))
}

/// The numbers of the lines at which a warning begins that says nothing of its finding.
fn unclassified(file: &File, names: &BTreeSet<&str>) -> impl Iterator<Item = usize> {
    let lines: Vec<(usize, &str)> = code(file).collect();
    let mut numbers = Vec::new();

    for (index, (number, line)) in lines.iter().enumerate() {
        if line.starts_with("//") || !begins_a_warning(line) {
            continue;
        }
        let (above, rest) = lines.split_at(index);
        let (statement, length) = statement(rest);

        let near =
            above.iter().rev().take(BESIDE_LINES).chain(rest.iter().take(length + BESIDE_LINES));
        let is_raised = near.into_iter().any(|(_, line)| raises(line));
        if !is_raised && !is_explained(above, names) && !is_about_one_piece_of_work(&statement) {
            numbers.push(*number);
        }
    }
    numbers.into_iter()
}

fn begins_a_warning(line: &str) -> bool {
    let is_longer_name =
        |before: &str| before.ends_with(|it: char| it.is_alphabetic() || it == '_');
    MACROS
        .iter()
        .filter_map(|name| line.split_once(name))
        .any(|(before, _)| !is_longer_name(before))
}

/// The arguments of the warning with which `lines` begin, and how many lines it has.
fn statement(lines: &[(usize, &str)]) -> (String, usize) {
    let mut arguments = String::new();
    for (index, (_, line)) in lines.iter().enumerate() {
        let own =
            if index == 0 { line.split_once("!(").map_or(*line, |(_, own)| own) } else { line };
        arguments.push_str(own);
        if arguments.matches(')').count() > arguments.matches('(').count() {
            return (arguments, index + 1);
        }
    }
    (arguments, lines.len())
}

/// Whether a line calls a method of a constant, as conditions are, that raises it.
fn raises(line: &str) -> bool {
    let receivers = RAISES.iter().filter_map(|call| line.split_once(call));
    // Rustfmt breaks a long call before its method, and only conditions have the first two.
    receivers.into_iter().any(|(before, _)| {
        before.ends_with(char::is_uppercase) || (before.is_empty() && !line.starts_with(".set("))
    })
}

fn is_explained(above: &[(usize, &str)], names: &BTreeSet<&str>) -> bool {
    let mut comments = above.iter().rev().map_while(|(_, line)| line.strip_prefix("// "));
    comments.any(|comment| {
        let named = comment.strip_prefix("Finding: ");
        let name = named.and_then(|rest| rest.split(|it: char| !it.is_alphanumeric()).next());
        comment.starts_with("No finding: ") || name.is_some_and(|name| names.contains(name))
    })
}

fn is_about_one_piece_of_work(arguments: &str) -> bool {
    let (fields, message) = arguments.split_once('"').unwrap_or((arguments, ""));
    let mut names = fields.split(',').filter_map(|field| field.split('=').next());
    names.any(|name| SUBJECTS.contains(&name.trim().trim_start_matches(['%', '?'])))
        && !LASTING_WORDS.iter().any(|word| message.contains(word))
}

#[cfg(test)]
mod tests {
    use super::{File, REFERENCE, check};

    const DECLARATION: &str = "const DOWN: Condition = Condition::new(\n\"down\",\n\"Mend it.\",\n\
        \"/docs/reference/operating.html#health-findings\",\n);\n";

    fn broken(code: &str) -> Vec<String> {
        let file = |path: &str, text: &str| File { path: path.into(), text: Some(text.into()) };
        check(&[
            file("im/notify/src/sms/down.rs", DECLARATION),
            file("im/notify/src/sms/mod.rs", code),
            file(REFERENCE, "## Health findings\n`down`"),
        ])
    }

    #[test]
    fn a_warning_that_is_no_finding_and_gives_no_reason_is_reported() {
        for code in [
            "tracing::warn!(%error, \"the carrier is down\");",
            "Err(error) => error!(\n%error,\n\"room, stream\"\n),",
            "tracing::warn!(%room, \"a webhook keeps failing\");",
            "// Finding: unknown.\ntracing::warn!(\"the carrier is down\");",
            "// No finding: another one.\nstop();\ntracing::warn!(\"the carrier is down\");",
            "tracing::warn!(\"the carrier is down\");\nself.status.set(down);",
        ] {
            assert_eq!(broken(code).len(), 1, "{code}");
        }
    }

    #[test]
    fn a_warning_is_classified_by_a_condition_by_its_subject_or_by_a_comment() {
        for code in [
            "tracing::warn!(\n\"the carrier (SMPP) is down\"\n);\nDOWN.raise(name, text);",
            "tracing::warn!(stream = %self.name, %error, \"a still failed\");",
            "// Finding: down, which the link raises.\ntracing::warn!(\"the carrier is down\");",
            "// No finding: the node stops.\ntracing::error!(\"the log has failed\");",
            "compile_error!(\"no\");",
        ] {
            assert_eq!(broken(code), Vec::<String>::new(), "{code}");
        }
    }

    #[test]
    fn a_finding_needs_its_row_in_the_manual_and_a_link_that_leads_somewhere() {
        for (from, to) in [("\"down\"", "\"up\""), ("#health", "#other"), ("operating.", "gone.")] {
            assert_eq!(broken(&DECLARATION.replace(from, to)).len(), 1, "{to}");
        }
    }
}
