//! Public functions and types without a doc comment. The compiler's `missing_docs` cannot leave out
//! fields.

use super::{File, budget::is_test};

/// The words after `pub` that begin an item. A module has its comment in its own file.
const ITEMS: [&str; 7] = ["async fn ", "const fn ", "enum ", "fn ", "struct ", "trait ", "type "];

/// Public items that no doc comment precedes.
pub(crate) fn missing(files: &[File]) -> Vec<String> {
    let mut broken = Vec::new();
    for file in files.iter().filter(|file| file.path.ends_with(".rs") && !is_test(&file.path)) {
        let lines = file.text.as_deref().unwrap_or_default().lines().map(str::trim);

        // Attributes stand between comment and item, and may take several lines.
        let mut is_documented = false;
        for (index, line) in lines.enumerate() {
            if is_public_item(line) && !is_documented {
                broken.push(format!(
                    "{}:{}: a public item needs a doc comment",
                    file.path,
                    index + 1
                ));
            }
            if line.starts_with("///") || line.contains("#[doc") || line.starts_with("$(#[") {
                is_documented = true;
            } else if line.is_empty() || line.ends_with(['{', '}', ';']) {
                is_documented = false;
            }
        }
    }
    broken
}

fn is_public_item(line: &str) -> bool {
    line.strip_prefix("pub ").is_some_and(|rest| ITEMS.iter().any(|item| rest.starts_with(item)))
}

#[cfg(test)]
mod tests {
    use super::{File, missing};

    #[test]
    fn an_item_needs_a_doc_comment_and_a_field_does_not() {
        let source = "/// A note.\n#[derive(Debug)]\npub struct Note {\n    pub id: u32,\n}\
            \npub fn pin() {}\npub(crate) fn unpin() {}\n";
        let files = [File { path: "a/src/lib.rs".into(), text: Some(source.into()) }];
        assert_eq!(missing(&files), ["a/src/lib.rs:6: a public item needs a doc comment"]);
    }
}
