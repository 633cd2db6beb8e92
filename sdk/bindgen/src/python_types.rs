//! Makes UniFFI's Python readable for type checkers.
//!
//! UniFFI attaches the variants of enums and errors to their classes at run time. A checker would
//! refuse `case Content.TEXT(text=text)` and `except ChatError.Refused`.

/// How a variant is declared, after its name.
const UNTYPED_VARIANT: &str = ": type = None # type: ignore";

/// Gives variants their types, and exempts the module's inner workings from checks.
pub(crate) fn annotate(source: &str) -> String {
    let mut lines = vec![String::from("# mypy: ignore-errors")];
    let mut class = "";

    for line in source.lines() {
        if let Some(name) = line.strip_prefix("class ").and_then(|rest| rest.strip_suffix(':')) {
            class = name;
        }

        lines.push(match line.strip_suffix(UNTYPED_VARIANT) {
            Some(variant) => {
                let variant_class = format!("UniffiEnumVariant{class}{}", camel_case(variant));
                format!("{variant}: typing.TypeAlias = \"{variant_class}\"")
            }
            None => line.to_owned(),
        });
    }

    let source = lines.join("\n") + "\n";
    let source = source.replace("def __init__(self, ):", "def __init__(self) -> None:");

    // The error is defined twice, and a checker believes the first, which has no variants.
    source
        .replace("class ChatError(Exception):", "class _ChatError(Exception):")
        .replace("_UniffiTempChatError = ChatError", "_UniffiTempChatError = _ChatError")
        .replace("class ChatError:", "class ChatError(_ChatError):")
}

/// `MessageReceived` of `MESSAGE_RECEIVED`.
fn camel_case(name: &str) -> String {
    let capitalise = |word: &str| {
        let (first, rest) = word.split_at_checked(1).unwrap_or_default();
        first.to_owned() + &rest.to_lowercase()
    };
    name.trim().split('_').map(capitalise).collect()
}
