//! The REST API, a module for each group of routes.

mod callback;
mod catalog;
mod codes;
mod messages;
mod opt_outs;
mod phone;
mod status;

use std::collections::BTreeMap;

use cluster_http::{Error, endpoint::Endpoints};
use platform_http::protojson::ProtoJson;
use proto::error::NodeError;
use serde::{
    Serialize,
    de::{DeserializeOwned, IntoDeserializer as _, value},
};
use state_chat::sms::Channel;

use crate::sms::{Sms, language, number::PhoneNumber, setup::Setup, telemetry};

/// Rows of a page, by default and at most.
const PAGE: usize = 50;
const PAGE_MAX: usize = 100;

type Answer<T> = Result<ProtoJson<T>, Error>;
type Query = BTreeMap<String, String>;

pub(crate) fn endpoints() -> Endpoints<Sms> {
    let groups = [
        messages::endpoints,
        catalog::endpoints,
        status::endpoints,
        opt_outs::endpoints,
        codes::endpoints,
        phone::endpoints,
        callback::endpoints,
    ];
    groups.into_iter().fold(Endpoints::default(), |all, group| all.merge(group()))
}

/// A query parameter, unless it is empty.
fn parameter<'a>(query: &'a Query, name: &str) -> Option<&'a str> {
    query.get(name).map(String::as_str).filter(|value| !value.is_empty())
}

fn limit(query: &Query) -> Result<usize, Error> {
    let limit = parameter(query, "limit").map_or(Ok(PAGE), str::parse);
    Ok(limit.map_err(|_| Error::field("limit", "this is not a number"))?.clamp(1, PAGE_MAX))
}

fn number(setup: &Setup, field: &str, text: &str) -> Result<PhoneNumber, NodeError> {
    PhoneNumber::parse_in(text, setup.home).map_err(|error| error.of_field(field))
}

/// A number in a query, where a plus that was not escaped has become a space.
fn number_in(setup: &Setup, query: &Query, name: &str) -> Result<Option<PhoneNumber>, NodeError> {
    let mend =
        |text: &str| text.strip_prefix(' ').map_or_else(|| text.into(), |it| format!("+{it}"));
    parameter(query, name).map(|text| number(setup, name, &mend(text))).transpose()
}

/// The masked form of a sealed number; empty under another secret.
fn masked(setup: &Setup, sealed: &[u8]) -> String {
    setup.keys.open_number(sealed).map(|number| number.masked()).unwrap_or_default()
}

/// The name of a unit variant.
fn name(variant: impl Serialize) -> String {
    let name = serde_json::to_value(variant).ok();
    name.as_ref().and_then(|name| name.as_str()).unwrap_or_default().to_owned()
}

/// A unit variant by its name, in any case.
fn named<T: DeserializeOwned>(field: &str, text: &str) -> Result<T, Error> {
    let text: String = text.trim().to_lowercase().replace('-', "_").chars().take(40).collect();
    T::deserialize(text.into_deserializer())
        .map_err(|error: value::Error| Error::field(field, error))
}

/// The field `channel`, unless it is empty.
fn read_channel(text: &str) -> Result<Option<Channel>, Error> {
    Some(text).filter(|text| !text.is_empty()).map(|text| named("channel", text)).transpose()
}

/// Responses name only the channel that is not the default.
fn write_channel(channel: Channel) -> String {
    match channel {
        Channel::Sms => String::new(),
        Channel::Voice => name(channel),
    }
}

/// The field `language` of what is sent on a channel; empty for an SMS.
fn read_language(channel: Channel, text: &str) -> Result<String, Error> {
    let invalid = || Error::field("language", "this is not a language tag such as de or pt-BR");
    match (channel, text) {
        (Channel::Sms, "") => Ok(String::new()),
        (Channel::Sms, _) => Err(Error::field("language", "this is only for the channel voice")),
        (Channel::Voice, "") => Ok(language::DEFAULT.to_owned()),
        (Channel::Voice, tag) => language::canonical(tag).ok_or_else(invalid),
    }
}

fn check_length(field: &str, text: &str, bytes_max: usize) -> Result<(), Error> {
    if text.len() <= bytes_max {
        return Ok(());
    }
    Err(Error::field(field, format!("this has {} bytes, more than {bytes_max}", text.len())))
}

/// Counts a refusal on its way to the client.
fn counted(error: impl Into<Error>) -> Error {
    let error = error.into();
    telemetry::count_refusal(error.code());
    error
}
