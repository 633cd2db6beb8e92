//! Conversion of data tracks from and to LiveKit's messages.

use livekit_protocol as pb;
use pb::{
    data_track_frame_encoding::{Value as FrameEncoding, WellKnownFrameEncoding},
    data_track_schema_encoding::{Value as SchemaEncoding, WellKnownSchemaEncoding},
    request_response::Reason,
};
use proto::room::{
    DataTrack, DataTrackSpec,
    data_track::{DataEncoding, DataSchema, ENCODING_NAME_BYTES_MAX},
    model::NAME_BYTES_MAX,
};

/// Why a request is refused: the reason for the SDK, and a text for its user.
pub(super) type Refusal = (Reason, &'static str);

/// A data track as clients see it.
#[must_use]
pub fn info(track: &DataTrack) -> pb::DataTrackInfo {
    let spec = &track.spec;
    let frame_encoding = spec.frame_encoding.clone().map(|encoding| match encoding {
        DataEncoding::WellKnown(number) => FrameEncoding::WellKnown(number),
        DataEncoding::Custom(name) => FrameEncoding::Custom(name),
    });
    pb::DataTrackInfo {
        pub_handle: spec.handle.into(),
        sid: track.sid.to_string(),
        name: spec.name.clone(),
        encryption: spec.encryption,
        frame_encoding: frame_encoding
            .map(|value| pb::DataTrackFrameEncoding { value: Some(value) }),
        schema: spec.schema.clone().map(schema_id),
    }
}

fn schema_id(schema: DataSchema) -> pb::DataTrackSchemaId {
    let encoding = schema.encoding.map(|encoding| match encoding {
        DataEncoding::WellKnown(number) => SchemaEncoding::WellKnown(number),
        DataEncoding::Custom(name) => SchemaEncoding::Custom(name),
    });
    let encoding = encoding.map(|value| pb::DataTrackSchemaEncoding { value: Some(value) });
    pb::DataTrackSchemaId { name: schema.name, encoding }
}

/// Checks a request. Unknown numbers are refused, because the server API's JSON cannot carry them.
pub(super) fn spec(request: pb::PublishDataTrackRequest) -> Result<DataTrackSpec, Refusal> {
    let handle = u16::try_from(request.pub_handle).ok().filter(|handle| *handle != 0);
    let handle = handle.ok_or((Reason::InvalidHandle, "pub_handle must be 1 to 65535"))?;
    if !(1..=NAME_BYTES_MAX).contains(&request.name.len()) {
        return Err((Reason::InvalidName, "name must have 1 to 256 bytes"));
    }
    if pb::encryption::Type::try_from(request.encryption).is_err() {
        return Err((Reason::InvalidRequest, "encryption is unknown"));
    }

    let encoding = request.frame_encoding.and_then(|encoding| encoding.value);
    Ok(DataTrackSpec {
        handle,
        name: request.name,
        encryption: request.encryption,
        frame_encoding: encoding.map(frame_encoding).transpose()?,
        schema: request.schema.map(schema).transpose()?,
    })
}

fn frame_encoding(encoding: FrameEncoding) -> Result<DataEncoding, Refusal> {
    match encoding {
        FrameEncoding::WellKnown(number) if WellKnownFrameEncoding::try_from(number).is_ok() => {
            Ok(DataEncoding::WellKnown(number))
        }
        FrameEncoding::Custom(name) if is_encoding_name(&name) => Ok(DataEncoding::Custom(name)),
        _ => Err((Reason::InvalidRequest, "frame_encoding must be known, or have 1 to 32 bytes")),
    }
}

fn schema(id: pb::DataTrackSchemaId) -> Result<DataSchema, Refusal> {
    if !(1..=NAME_BYTES_MAX).contains(&id.name.len()) {
        return Err((Reason::InvalidRequest, "schema.name must have 1 to 256 bytes"));
    }
    let encoding = id.encoding.and_then(|encoding| encoding.value);
    Ok(DataSchema { name: id.name, encoding: encoding.map(schema_encoding).transpose()? })
}

fn schema_encoding(encoding: SchemaEncoding) -> Result<DataEncoding, Refusal> {
    match encoding {
        SchemaEncoding::WellKnown(number) if WellKnownSchemaEncoding::try_from(number).is_ok() => {
            Ok(DataEncoding::WellKnown(number))
        }
        SchemaEncoding::Custom(name) if is_encoding_name(&name) => Ok(DataEncoding::Custom(name)),
        _ => Err((Reason::InvalidRequest, "schema.encoding must be known, or have 1 to 32 bytes")),
    }
}

fn is_encoding_name(name: &str) -> bool {
    (1..=ENCODING_NAME_BYTES_MAX).contains(&name.len())
}
