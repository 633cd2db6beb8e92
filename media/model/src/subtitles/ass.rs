//! The dialogue of ASS and SSA scripts. Positions, fonts, colours and drawings are dropped.

use crate::subtitles::{
    SubtitleError,
    cue::{Cue, ENDS_EARLY, Style, milliseconds},
    markup::escape,
    warnings::{Omission, Warnings},
};

/// The fields of a script without a `Format` line.
const USUAL_FORMAT: &str = "Layer,Start,End,Style,Name,MarginL,MarginR,MarginV,Effect,Text";

/// Where a line of dialogue has its fields. The text is the last, and may have commas.
#[derive(Clone, Copy)]
struct Columns {
    start: usize,
    end: usize,
    text: usize,
}

impl Columns {
    fn read(format: &str) -> Option<Self> {
        let find =
            |name: &str| format.split(',').position(|it| it.trim().eq_ignore_ascii_case(name));
        Some(Self { start: find("start")?, end: find("end")?, text: find("text")? })
    }
}

/// The cues of a script.
pub(crate) fn read(script: &str, warnings: &mut Warnings) -> Result<Vec<Cue>, SubtitleError> {
    let mut cues = Vec::new();
    let mut columns = Columns::read(USUAL_FORMAT);
    let mut is_in_events = false;
    for (number, line) in (1..).zip(script.lines().map(str::trim)) {
        if line.starts_with('[') && line.ends_with(']') {
            is_in_events = line.eq_ignore_ascii_case("[events]");
        }

        let Some((kind, fields)) = line.split_once(':') else { continue };
        if is_in_events && kind.trim().eq_ignore_ascii_case("format") {
            columns = Columns::read(fields);
        } else if kind.trim().eq_ignore_ascii_case("dialogue") {
            let mut on_remark =
                |remark: &str| warnings.note(Omission::Remark, Some(number), remark);
            let cue = columns
                .ok_or("the Format line lacks Start, End or Text")
                .and_then(|columns| dialogue(fields, columns, &mut on_remark))
                .map_err(|cause| SubtitleError::Syntax { line: number, cause })?;
            cues.extend(Some(cue).filter(|cue| !cue.text.trim().is_empty()));
        }
    }
    Ok(cues)
}

fn dialogue(
    line: &str,
    columns: Columns,
    on_remark: &mut dyn FnMut(&str),
) -> Result<Cue, &'static str> {
    let fields: Vec<_> = line.splitn(columns.text + 1, ',').collect();
    let text = fields.get(columns.text).ok_or("the dialogue has fewer fields than its format")?;
    let time = |column: usize| {
        let time = fields.get(column).and_then(|time| milliseconds(time));
        time.ok_or("times such as 0:01:02.50 are expected")
    };

    let start_ms = time(columns.start)?;
    let end_ms = time(columns.end)?;
    if end_ms < start_ms {
        return Err(ENDS_EARLY);
    }
    Ok(Cue { start_ms, end_ms, text: cue_text(text, on_remark), ..Cue::default() })
}

/// The text of a dialogue in WebVTT's markup.
fn cue_text(dialogue: &str, on_remark: &mut dyn FnMut(&str)) -> String {
    let mut text = String::new();
    let mut style = Style::default();
    let mut is_drawing = false;
    // Each piece ends with at most one block of overrides; a brace without a partner is text.
    for piece in dialogue.split_inclusive('}') {
        let is_opening = |at: &usize| !piece.get(..*at).is_some_and(|it| it.ends_with('\\'));
        let opening = piece.match_indices('{').map(|(at, _)| at).find(is_opening);
        let opening = opening.filter(|_| piece.ends_with('}'));
        let (plain, overrides) = piece.split_at(opening.unwrap_or(piece.len()));
        if !is_drawing {
            text += &style.apply(&unescape(plain));
        }
        if !overrides.contains('\\') && overrides.contains(char::is_alphanumeric) {
            on_remark(overrides);
        }

        for command in overrides.trim_end_matches('}').split('\\').skip(1) {
            let Some((name, value)) = command.trim().split_at_checked(1) else { continue };
            let number = if value.is_empty() { Some(0) } else { value.parse::<u32>().ok() };
            match (name, number) {
                ("r", _) => style = Style::default(),
                // Larger numbers are weights.
                ("b", Some(weight)) => style.is_bold = weight == 1 || weight >= 600,
                ("i", Some(number)) => style.is_italic = number > 0,
                ("u", Some(number)) => style.is_underlined = number > 0,
                ("p", Some(scale)) => is_drawing = scale > 0,
                _ => {}
            }
        }
    }
    text
}

fn unescape(plain: &str) -> String {
    let escapes = [("\\N", "\n"), ("\\n", " "), ("\\h", "\u{a0}"), ("\\{", "{"), ("\\}", "}")];
    escapes.into_iter().fold(escape(plain), |text, (from, to)| text.replace(from, to))
}
