//! `Upload-Metadata` as the fields of a new asset. Pure.

use media_model::{
    FieldError,
    asset::NewAsset,
    json::{is_same_name, read},
};
use platform_files::tus::Metadata;
use serde_json::{Map, Value};

/// What tus clients send by themselves. A media type is never taken from the client.
const OF_CLIENTS: [&str; 4] = ["filename", "filetype", "type", "relativePath"];

pub(super) fn asset_of(metadata: &Metadata) -> Result<NewAsset, FieldError> {
    let mut fields = Map::new();
    for (key, value) in metadata.values() {
        if value.is_empty() || OF_CLIENTS.iter().any(|known| is_same_name(known, key)) {
            continue;
        }
        let text = str::from_utf8(value).map_err(|_| FieldError::new(key, "is not UTF-8"))?;
        // A list of JSON, or tags that are separated by commas.
        let separated = |_| Value::from(Vec::from_iter(text.split(',')));
        let tags = || serde_json::from_str(text).map_or_else(separated, Value::Array);
        fields.insert(key.to_owned(), if is_same_name(key, "tags") { tags() } else { text.into() });
    }
    read(&Value::Object(fields))
}

/// Refuses fields of an asset in the upload for one that exists, which its back end has described.
pub(super) fn check_only_file(metadata: &Metadata) -> Result<(), FieldError> {
    // Uppy repeats the file's name as `name`.
    let is_of_file = |key| OF_CLIENTS.iter().chain(&["name"]).any(|known| is_same_name(known, key));
    match metadata.values().find(|(key, value)| !value.is_empty() && !is_of_file(key)) {
        Some((key, _)) => Err(FieldError::new(key, "the asset has its fields; send only filename")),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::{Metadata, asset_of};

    #[test]
    fn fields_are_read_from_text_and_an_unknown_key_is_refused() {
        let read = |header| asset_of(&Metadata::parse(header).unwrap());
        let asset = read("filetype eA==,Tags WyJhIiwiYiJd,orchestration Nw==,category").unwrap();
        assert_eq!((asset.tags.len(), asset.orchestration, asset.category), (2, Some(7), None));
        assert_eq!(read("tags YSxi").unwrap().tags, ["a", "b"]);
        assert_eq!(read("tags WyJhLGIiXQ==").unwrap().tags, ["a,b"]);
        assert!(read("titel eA==").unwrap_err().to_string().contains("titel"));
    }
}
