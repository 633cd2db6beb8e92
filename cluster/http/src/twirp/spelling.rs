//! JSON responses in both camelCase and snake_case, for clients without a schema.
//!
//! Protobuf's JSON mapping has two spellings, `numParticipants` and `num_participants`, and leaves
//! out what is zero or empty. Programs written for this server read the first; those written for
//! others the second, with every field present. So responses have both. Lists appear only in the
//! first spelling: some readers with a schema would concatenate them.

use serde_json::{Map, Value, json};

/// The fields that are maps, whose keys are their user's.
const MAPS: [&str; 7] = [
    "attributes",
    "attributesToHeaders",
    "headers",
    "headersToAttributes",
    "metadata",
    "participantAttributes",
    "tags",
];

/// What an answer is, as far as its missing fields are known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    /// Nothing is missing.
    Other,
    Room,
    Rooms,
    Participant,
    Participants,
    Permission,
    Track,
    /// An answer about one track.
    Muted,
}

/// A field of any kind that is zero.
#[derive(Clone, Copy)]
enum Zero {
    Text,
    Number,
    /// A 64-bit number, which is text in JSON.
    Long,
    No,
    List,
    Map,
    Name(&'static str),
}

impl Zero {
    fn value(self) -> Value {
        match self {
            Self::Text => json!(""),
            Self::Number => json!(0),
            Self::Long => json!("0"),
            Self::No => json!(false),
            Self::List => json!([]),
            Self::Map => json!({}),
            Self::Name(name) => json!(name),
        }
    }
}

impl Shape {
    /// The fields that may be missing, by their names in the schema.
    const fn fields(self) -> &'static [(&'static str, Zero)] {
        use Zero::{List, Long, Map, Name, No, Number, Text};
        match self {
            Self::Other | Self::Muted => &[],
            Self::Rooms => &[("rooms", List)],
            Self::Participants => &[("participants", List)],
            Self::Room => &[
                ("sid", Text),
                ("name", Text),
                ("empty_timeout", Number),
                ("departure_timeout", Number),
                ("max_participants", Number),
                ("creation_time", Long),
                ("creation_time_ms", Long),
                ("turn_password", Text),
                ("enabled_codecs", List),
                ("metadata", Text),
                ("num_participants", Number),
                ("num_publishers", Number),
                ("active_recording", No),
            ],
            Self::Participant => &[
                ("sid", Text),
                ("identity", Text),
                ("state", Name("JOINING")),
                ("tracks", List),
                ("metadata", Text),
                ("joined_at", Long),
                ("joined_at_ms", Long),
                ("name", Text),
                ("version", Number),
                ("region", Text),
                ("is_publisher", No),
                ("kind", Name("STANDARD")),
                ("attributes", Map),
                ("disconnect_reason", Name("UNKNOWN_REASON")),
                ("kind_details", List),
            ],
            Self::Permission => &[
                ("can_subscribe", No),
                ("can_publish", No),
                ("can_publish_data", No),
                ("can_publish_sources", List),
                ("hidden", No),
                ("recorder", No),
                ("can_update_metadata", No),
                ("agent", No),
                ("can_subscribe_metrics", No),
            ],
            Self::Track => &[
                ("sid", Text),
                ("type", Name("AUDIO")),
                ("name", Text),
                ("muted", No),
                ("width", Number),
                ("height", Number),
                ("simulcast", No),
                ("disable_dtx", No),
                ("source", Name("UNKNOWN")),
                ("layers", List),
                ("mime_type", Text),
                ("mid", Text),
                ("codecs", List),
                ("stereo", No),
                ("disable_red", No),
                ("encryption", Name("NONE")),
                ("stream", Text),
                ("audio_features", List),
            ],
        }
    }

    /// What is in it, by field.
    const fn inner(self) -> &'static [(&'static str, Self)] {
        match self {
            Self::Rooms => &[("rooms", Self::Room)],
            Self::Participants => &[("participants", Self::Participant)],
            Self::Participant => &[("tracks", Self::Track), ("permission", Self::Permission)],
            Self::Muted => &[("track", Self::Track)],
            Self::Other | Self::Room | Self::Permission | Self::Track => &[],
        }
    }
}

/// Adds to an answer in the first spelling what it lacks of the second.
pub(super) fn complete(answer: &mut Value, shape: Shape) {
    match answer {
        Value::Array(all) => all.iter_mut().for_each(|one| complete(one, shape)),
        Value::Object(fields) => {
            for (name, zero) in shape.fields() {
                if !fields.contains_key(&camel(name)) {
                    fields.insert((*name).to_owned(), zero.value());
                }
            }
            for (name, inner) in fields.iter_mut() {
                let known = shape.inner().iter().find(|(of, _)| of == name);
                if !MAPS.contains(&name.as_str()) {
                    complete(inner, known.map_or(Shape::Other, |(_, shape)| *shape));
                }
            }
            respell(fields);
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

fn respell(fields: &mut Map<String, Value>) {
    let is_single = |value: &Value| !value.is_array() && !value.is_object();
    let again = fields.iter().filter(|(_, value)| is_single(value));
    let again: Vec<_> = again.map(|(name, value)| (snake(name), value.clone())).collect();
    fields.extend(again);
}

/// `num_participants` as `numParticipants`.
fn camel(name: &str) -> String {
    let mut words = name.split('_');
    let first = words.next().unwrap_or_default().to_owned();
    words.fold(first, |all, word| {
        let (initial, rest) = word.split_at_checked(1).unwrap_or((word, ""));
        all + &initial.to_ascii_uppercase() + rest
    })
}

/// `numParticipants` as `num_participants`.
fn snake(name: &str) -> String {
    let mut out = String::with_capacity(name.len() + 4);
    for letter in name.chars() {
        if letter.is_ascii_uppercase() {
            out.push('_');
        }
        out.push(letter.to_ascii_lowercase());
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answers_have_both_spellings_and_what_is_zero() {
        let mut rooms = json!({ "rooms": [{ "name": "a", "numParticipants": 2 }] });
        complete(&mut rooms, Shape::Rooms);
        let room = &rooms["rooms"][0];
        assert_eq!((&room["numParticipants"], &room["num_participants"]), (&json!(2), &json!(2)));
        assert_eq!(
            (&room["creation_time"], &room["active_recording"]),
            (&json!("0"), &json!(false))
        );
        let mut none = json!({});
        complete(&mut none, Shape::Rooms);
        assert_eq!(none, json!({ "rooms": [] }));
    }

    #[test]
    fn the_headers_of_a_trunk_keep_their_names() {
        let headers = json!({ "X-User": "a" });
        let listed = json!({ "items": [{ "headers": headers, "headersToAttributes": headers }] });

        let mut answer = listed.clone();
        complete(&mut answer, Shape::Other);

        assert_eq!(answer, listed);
    }

    #[test]
    fn lists_have_one_spelling_and_names_of_participants_their_own() {
        let mut ada = json!({
            "attributes": { "seatNumber": "7" },
            "permission": { "canPublish": true, "canPublishSources": ["CAMERA"] },
        });
        complete(&mut ada, Shape::Participant);
        assert_eq!(ada["attributes"], json!({ "seatNumber": "7" }));
        let permission = &ada["permission"];
        assert_eq!(
            (&permission["can_publish"], &permission["hidden"]),
            (&json!(true), &json!(false))
        );
        assert_eq!(permission.get("can_publish_sources"), None);
        assert_eq!(permission["canPublishSources"], json!(["CAMERA"]));
    }
}
