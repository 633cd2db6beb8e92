//! The body of an import: lists whose rows are read one by one, so that a bad row fails alone.

use axum::http::request::Parts;
use cluster_http::{Error, endpoint::ApiRequest, error::FieldError, json::type_name, rest::pairs};
use im_core::wire::pb::{self, shape::Shape};
use platform_http::protojson::{
    ProtoJson,
    normalise::{self, IgnoredKeys, Transport},
};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use state_chat::model::limit::IMPORT_MAX;

use crate::rest::ChatCaller;

/// A row of an import: as its type has it, or what is wrong with it.
pub(crate) type Row<T> = Result<T, Error>;

/// The rows of an import.
pub(crate) struct Rows<T> {
    pub(crate) rows: Vec<Row<T>>,
    /// What was ignored in each.
    pub(crate) ignored: Vec<IgnoredKeys>,
}

impl<T> Rows<T> {
    /// The rows, read further.
    pub(super) fn map<U>(self, read: impl Fn(T) -> Row<U>) -> Rows<U> {
        let rows = self.rows.into_iter().map(|row| row.and_then(&read)).collect();
        Rows { rows, ignored: self.ignored }
    }
}

/// A body whose lists are not read yet.
pub(crate) struct ImportBody {
    /// Its message in the schema.
    message: Shape,
    fields: Map<String, Value>,
}

impl ImportBody {
    /// The body of a request whose message has these lists.
    pub(crate) fn read<T: pb::Json>(
        request: ApiRequest<ChatCaller, ProtoJson<T>>,
        lists: &[&str],
    ) -> Result<Self, Error> {
        if request.canonical.is_empty() {
            return Err(Error::Malformed("the body is missing"));
        }
        Self::of_fields(T::shape(), &request.parts, request.fields, lists)
    }

    fn of_fields(
        message: Shape,
        parts: &Parts,
        mut fields: Map<String, Value>,
        lists: &[&str],
    ) -> Result<Self, Error> {
        if message.name != <pb::ImportDryRun as pb::Json>::NAME {
            refuse_dry_run(&fields, &pairs(parts.uri.query())?)?;
        }

        // An empty list stands in for each, since a misspelt key is noticed only while its field is
        // absent.
        let mut unread = Map::new();
        for list in lists {
            if let Some(rows) = fields.remove(*list).filter(|rows| !rows.is_null()) {
                unread.insert((*list).to_owned(), rows);
                fields.insert((*list).to_owned(), Value::Array(Vec::new()));
            }
        }
        normalise::normalise_fields(message, &mut fields, Transport::Rest).map_err(Error::Field)?;
        fields.extend(unread);
        Ok(Self { message, fields })
    }

    /// Whether a list has rows, or is something else than a list.
    pub(super) fn has(&self, list: &str) -> bool {
        self.fields
            .get(list)
            .is_some_and(|rows| rows.as_array().is_none_or(|rows| !rows.is_empty()))
    }

    /// A field with text; empty if it is absent.
    pub(super) fn text(&self, field: &str) -> &str {
        self.fields.get(field).and_then(Value::as_str).unwrap_or_default()
    }

    /// The rows of a list as they were sent.
    pub(super) fn unread(&self, list: &str) -> &[Value] {
        self.fields.get(list).and_then(Value::as_array).map_or(&[], Vec::as_slice)
    }

    /// Reads the rows of a list.
    pub(crate) fn take<T: DeserializeOwned>(&mut self, list: &str) -> Result<Rows<T>, Error> {
        let given = match self.fields.remove(list) {
            None => Vec::new(),
            Some(Value::Array(rows)) => rows,
            Some(other) => {
                let cause = format!("a list is expected, not {}", type_name(&other));
                return Err(Error::field(list, cause));
            }
        };
        if given.len() > IMPORT_MAX {
            return Err(Error::TooMany { what: "rows of one request", limit: IMPORT_MAX });
        }

        let message = normalise::rows_of(self.message, list).ok_or(Error::Internal)?;
        let read = |(index, row)| match read_row(message, row) {
            Ok((row, ignored)) => (Ok(row), ignored),
            Err(fault) => {
                let fault = fault.within(&format!("{list}[{index}]"));
                (Err(Error::Field(fault)), IgnoredKeys::default())
            }
        };
        let (rows, ignored) = given.into_iter().enumerate().map(read).unzip();
        Ok(Rows { rows, ignored })
    }
}

fn read_row<T: DeserializeOwned>(
    message: Shape,
    row: Value,
) -> Result<(T, IgnoredKeys), FieldError> {
    let Value::Object(mut fields) = row else {
        return Err(FieldError::new("", format!("an object is expected, not {}", type_name(&row))));
    };
    let ignored = normalise::normalise_fields(message, &mut fields, Transport::Rest)?;
    Ok((normalise::typed(fields)?, ignored))
}

/// If it were ignored like other unknown keys, whoever asks for a dry run so would import for good.
fn refuse_dry_run(fields: &Map<String, Value>, query: &[(String, String)]) -> Result<(), Error> {
    let in_body = fields.iter().filter(|(_, value)| **value != false).map(|(name, _)| name);
    let in_query = query.iter().filter(|(_, value)| value != "false").map(|(name, _)| name);
    let is_dry_run = |name: &&String| name.replace(['_', '-'], "").eq_ignore_ascii_case("dryrun");
    match in_body.chain(in_query).find(is_dry_run) {
        Some(name) => Err(Error::field(name, "a dry run is POST /v1/import/dry-run")),
        None => Ok(()),
    }
}
