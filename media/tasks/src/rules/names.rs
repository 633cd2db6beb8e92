//! The names of inputs.

use media_model::{
    location::{MediaOutput, ObjectPath},
    task::NewStep,
};
use url::Url;

/// In the path of an export, it stands for the folder of the task's input.
pub const INPUT_FOLDER: &str = "{inputFolder}";
/// As the path of a step's export, it stands for the path of the task's export.
pub const OUTPUT_FOLDER: &str = "{outputFolder}";

/// Longer names are cut, so that the names made from them stay valid file names.
const NAME_BYTES_MAX: usize = 160;
const EXTENSION_BYTES_MAX: usize = 5;

/// The name of a file, as patterns use it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct InputName {
    /// Never empty, and without `/`.
    pub(crate) stem: String,
    /// Without its dot; empty: it has none.
    pub(crate) extension: String,
}

impl InputName {
    pub(crate) fn of_name(name: &str) -> Self {
        let is_extension = |text: &str| {
            text.len() <= EXTENSION_BYTES_MAX
                && text.bytes().all(|byte| byte.is_ascii_alphanumeric())
                && text.bytes().any(|byte| byte.is_ascii_alphabetic())
        };
        let split = name.rsplit_once('.').filter(|(_, extension)| is_extension(extension));
        let (stem, extension) = split.unwrap_or((name, ""));
        let stem = stem.split_at(stem.floor_char_boundary(NAME_BYTES_MAX)).0;
        let stem = stem.replace(|it: char| it.is_control() || matches!(it, '/' | '\\'), "_");
        let stem = if stem.trim_matches(['.', ' ']).is_empty() { "input".into() } else { stem };
        Self { stem, extension: extension.to_owned() }
    }

    pub(crate) fn of_path(path: &str) -> Self {
        Self::of_name(file_name(path))
    }

    pub(crate) fn of_url(url: &str) -> Self {
        let path = Url::parse(url.trim()).map(|url| url.path().to_owned()).unwrap_or_default();
        // As a form's key the name is percent-decoded; these three mean something else there.
        let name = file_name(&path).replace('+', "%2B").replace('&', "%26").replace('=', "%3D");
        let decoded = url::form_urlencoded::parse(name.as_bytes()).next();
        Self::of_name(&decoded.unwrap_or_default().0)
    }

    pub(crate) fn whole(&self) -> String {
        let dot = if self.extension.is_empty() { "" } else { "." };
        format!("{}{dot}{}", self.stem, self.extension)
    }

    /// Whether it has one of these extensions, or there are none.
    pub(crate) fn is_among(&self, extensions: &[String]) -> bool {
        let is_own = |given: &String| {
            given.trim().trim_start_matches(['*', '.']).eq_ignore_ascii_case(&self.extension)
        };
        extensions.is_empty() || extensions.iter().any(is_own)
    }
}

/// The last part of a path.
fn file_name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

/// The folder that holds an object.
pub(crate) fn folder_of(object: &ObjectPath) -> ObjectPath {
    let folder = object.path.rsplit_once('/').map_or("", |(folder, _)| folder);
    ObjectPath { location: object.location.clone(), path: format!("{folder}/") }
}

/// Puts folders in the place of [`INPUT_FOLDER`] and [`OUTPUT_FOLDER`].
pub(crate) fn resolve_folders(
    output: Option<&mut MediaOutput>,
    steps: &mut [NewStep],
    input_folder: &str,
) {
    let resolved = |path: &str| {
        if !path.contains(INPUT_FOLDER) {
            return path.to_owned();
        }
        format!("{}/", normalised(&path.replace(INPUT_FOLDER, input_folder)))
    };
    let output_folder = match output {
        Some(MediaOutput::Export(folder)) => {
            folder.path = resolved(&folder.path);
            folder.path.as_str()
        }
        _ => input_folder,
    };
    for step in steps {
        let Some(MediaOutput::Export(ObjectPath { path, .. })) = &mut step.output else { continue };
        *path = if *path == OUTPUT_FOLDER { output_folder.to_owned() } else { resolved(path) };
    }
}

/// A path without empty parts and `.`, so that equal paths compare equal.
pub(crate) fn normalised(path: &str) -> String {
    path.split('/').filter(|part| !matches!(*part, "" | ".")).collect::<Vec<_>>().join("/")
}

/// Whether a path is below a folder; both are [`normalised`].
pub(crate) fn is_below(path: &str, folder: &str) -> bool {
    folder.is_empty() || path.strip_prefix(folder).is_some_and(|rest| rest.starts_with('/'))
}
