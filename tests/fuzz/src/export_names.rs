//! The patterns for the names of exported files.

use media_model::task::FileNames;
use media_steps::ExportNames;

/// Expands a pattern with an input's name, a line each. No path may leave its location.
pub fn pattern(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    let (main, input_name) = text.split_once('\n').unwrap_or((&text, ""));
    let names = ExportNames {
        patterns: FileNames { main: Some(main.to_owned()), ..FileNames::default() },
        input_name: input_name.to_owned(),
        ..ExportNames::default()
    };
    let paths = [names.main("a", "m3u8", None), names.segment("a", "ts", Some(1), 2)];
    for path in paths.into_iter().flatten() {
        assert!(path.split('/').all(|part| !matches!(part, "" | "." | "..")), "{path}");
    }
}
