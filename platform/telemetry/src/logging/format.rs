//! The two formats of the log, with every field and message escaped and limited in length.

use std::fmt::{self, Debug};

use serde_json::Value;
use tracing::{
    Event, Subscriber,
    field::{Field, Visit},
};
use tracing_subscriber::{
    Layer,
    field::{RecordFields, VisitOutput as _},
    fmt::{
        FmtContext, FormatEvent, FormatFields, MakeWriter,
        format::{DefaultVisitor, Writer},
    },
    registry::LookupSpan,
};

use crate::logging::escape::{EscapedField, FIELD_BYTES_MAX, TRUNCATED, needs_escape};

/// A layer that writes one line for each event.
pub(crate) fn lines<S>(
    is_json: bool,
    has_colours: bool,
    out: impl for<'a> MakeWriter<'a> + Send + Sync + 'static,
) -> Box<dyn Layer<S> + Send + Sync>
where
    S: Subscriber + for<'a> LookupSpan<'a>,
{
    let lines = tracing_subscriber::fmt::layer().with_ansi(has_colours).with_writer(out);
    if is_json {
        lines.json().map_event_format(EscapedJson).boxed()
    } else {
        lines.fmt_fields(EscapedFields).boxed()
    }
}

/// The fields of events and spans in the text format.
struct EscapedFields;

impl<'writer> FormatFields<'writer> for EscapedFields {
    fn format_fields<R: RecordFields>(&self, writer: Writer<'writer>, fields: R) -> fmt::Result {
        let mut visitor = EscapingVisitor(DefaultVisitor::new(writer, true));
        fields.record(&mut visitor);
        visitor.0.finish()
    }
}

/// Values of all other types reach `record_debug`.
struct EscapingVisitor<'writer>(DefaultVisitor<'writer>);

impl Visit for EscapingVisitor<'_> {
    fn record_str(&mut self, field: &Field, value: &str) {
        if field.name() == "message" {
            self.record_debug(field, &format_args!("{value}"));
        } else {
            self.record_debug(field, &value);
        }
    }

    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        self.0.record_debug(field, &format_args!("{}", EscapedField(format_args!("{value:?}"))));
    }
}

/// The JSON format. JSON itself escapes only the control characters below the space.
struct EscapedJson<F>(F);

impl<S, N, F> FormatEvent<S, N> for EscapedJson<F>
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
    F: FormatEvent<S, N>,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut line = String::new();
        self.0.format_event(context, Writer::new(&mut line), event)?;

        // The library's format takes its values straight from the event, so long ones are cut here.
        if line.len() > FIELD_BYTES_MAX {
            let mut value = serde_json::from_str(&line).map_err(|_| fmt::Error)?;
            truncate_strings(&mut value);
            line = value.to_string();
        }

        // Such characters occur only within strings, where an escape means the same.
        for character in line.trim_end_matches('\n').chars() {
            if needs_escape(character) {
                write!(writer, "\\u{:04x}", u32::from(character))?;
            } else {
                writer.write_char(character)?;
            }
        }
        writeln!(writer)
    }
}

fn truncate_strings(value: &mut Value) {
    match value {
        Value::String(text) if text.len() > FIELD_BYTES_MAX => {
            text.truncate(text.floor_char_boundary(FIELD_BYTES_MAX));
            text.push_str(TRUNCATED);
        }
        Value::Array(items) => items.iter_mut().for_each(truncate_strings),
        Value::Object(fields) => fields.values_mut().for_each(truncate_strings),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}
