//! The names of exported recordings. The variables of the live task are filled in here, and the
//! rest by the step that exports.

use media_model::{json::is_same_name, task::FileNames};

const MAIN: &str = "{taskId}/{rand}/{streamId}_record_{definition}.{format}";
const EXTENSIONS: [&str; 4] = [".{format}", ".m3u8", ".mp4", ".ts"];

pub(crate) struct Variables<'a> {
    pub(crate) task: &'a str,
    pub(crate) stream: &'a str,
    /// The number of the `record` template, or 0.
    pub(crate) definition: u32,
    /// Another for each file.
    pub(crate) rand: &'a str,
    /// When the file began, unless it is the task's first. It is appended to names without
    /// `{rand}`, which would overwrite the files before.
    pub(crate) later: Option<String>,
}

pub(crate) fn resolve(names: &FileNames, variables: &Variables<'_>) -> FileNames {
    FileNames {
        main: Some(fill(names.main.as_deref().unwrap_or(MAIN), variables)),
        segment: names.segment.as_deref().map(|pattern| fill(pattern, variables)),
        ..names.clone()
    }
}

fn fill(pattern: &str, variables: &Variables<'_>) -> String {
    let with_extension = |end: &'static str| Some((pattern.strip_suffix(end)?, end));
    let (stem, extension) =
        EXTENSIONS.into_iter().find_map(with_extension).unwrap_or((pattern, ".{format}"));
    let definition = variables.definition.to_string();
    let values = [
        ("taskId", variables.task),
        ("streamId", variables.stream),
        ("inputName", variables.stream),
        ("definition", &definition),
        ("rand", variables.rand),
    ];
    let mut pieces = stem.split('{');
    let (mut name, mut is_unique) = (pieces.next().unwrap_or_default().to_owned(), false);
    for piece in pieces {
        let (variable, text) = piece.split_once('}').unwrap_or((piece, ""));
        is_unique |= is_same_name(variable, "rand");
        match values.iter().find(|(known, _)| is_same_name(known, variable)) {
            Some((_, value)) => name.extend([value, text]),
            None => name.extend(["{", piece]),
        }
    }
    match variables.later.as_ref().filter(|_| !is_unique) {
        Some(time) => format!("{name}_{time}{extension}"),
        None => name + extension,
    }
}

#[cfg(test)]
mod tests {
    use super::{MAIN, Variables, fill};

    #[test]
    fn no_file_of_a_recording_gets_the_name_of_an_earlier_one() {
        let first =
            Variables { task: "LT_1", stream: "a.tv", definition: 10, rand: "5f", later: None };
        let later = Variables { later: Some("20270131-120000".into()), ..first };
        assert_eq!(fill(MAIN, &later), "LT_1/5f/a.tv_record_10.{format}");
        assert_eq!(fill("/x/{StreamId}", &first), "/x/a.tv.{format}");
        assert_eq!(fill("{streamId}_{number}.ts", &later), "a.tv_{number}_20270131-120000.ts");
    }
}
