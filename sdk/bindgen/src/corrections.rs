//! Corrections of the sources that UniFFI 0.33 generates. The tests of `sdk/python` and
//! `sdk/kotlin` fail without them.
//!
//! In each language, `SendOptions.priority` gets its default here, because UniFFI's macros cannot
//! give one to an enum.

/// How a variant in Python is declared, after its name.
const UNTYPED_VARIANT: &str = ": type = None # type: ignore";

/// Corrects the Kotlin file.
pub(crate) fn kotlin(source: &str) -> String {
    // A coroutine without a dispatcher, such as `suspend fun main`, goes on in the thread that
    // resumes it. That must not be the client's own, which the application could then block.
    let resume = "uniffiContinuationHandleMap.remove(data).resume(pollResult)";
    let dispatch =
        "kotlinx.coroutines.Dispatchers.IO.dispatch(kotlin.coroutines.EmptyCoroutineContext)";
    let source = source.replace(resume, &format!("{dispatch} {{ {resume} }}"));

    let next_field = "\n    , \n    val `data`";
    let with_default = format!(": Priority = Priority.NORMAL{next_field}");
    source.replace(&format!(": Priority{next_field}"), &with_default)
}

/// Corrects the Swift file.
pub(crate) fn swift(source: &str) -> String {
    source.replace("priority: Priority, data:", "priority: Priority = .normal, data:")
}

/// Corrects the Python module.
pub(crate) fn python(source: &str) -> String {
    // A callback is cancelled from the client's thread, and `call_soon` would not wake the loop.
    let source = source.replace("eventloop.call_soon(", "eventloop.call_soon_threadsafe(");

    annotate(&source.replace(":Priority, data:", ":Priority = Priority.NORMAL, data:"))
}

/// Gives variants their types, and exempts the module's inner workings from type checks.
///
/// UniFFI attaches the variants of enums and errors to their classes at run time, so a checker
/// would refuse `case Content.TEXT(text=text)` and `except ChatError.Refused`.
fn annotate(source: &str) -> String {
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
