//! What there is to know of live streams: `GET /v1/streams`, one stream, and its viewers over time.

use std::ops::Range;

use axum::extract::State;
use cluster_http::{
    Caller, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters},
    rest::query_of,
};
use platform_http::protojson::{ProtoJson, pb, time::timestamp};
use proto::{
    error::ErrorCode,
    id::{RoomName, StreamName},
    time::LogTime,
};
use state_streams::{
    stream_sessions::{self, EndReason, Session},
    stream_viewers::{self, MINUTE_MS, Minute, PROTOCOLS, Viewing},
};

use super::spec;
use crate::routes::LiveApi;

const HOUR_MS: u64 = 60 * MINUTE_MS;
/// The longest time of one request for statistics: 1440 minutes.
const SPAN_MS_MAX: u64 = 24 * HOUR_MS;

const LIST: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/streams",
    ApiCaller::TOKEN
        .and_in_handler("roomRecord for all rooms, or roomRecord or roomAdmin for the listed room"),
    "Lists streams: egresses, and streams published to any node. `room` narrows the list to the \
     streams of one room.",
)
.names_in_handler()
.query(&["room"]);
const SHOW: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/streams/{stream}",
    ApiCaller::RECORD_ALL,
    "Returns a stream with its viewers and its session, until ten minutes after its end.",
)
.names_in_path()
.errors(&[ErrorCode::NotFound]);
const STATISTICS: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/streams/{stream}/statistics",
    ApiCaller::RECORD_ALL,
    "Returns a stream's viewers for each minute of up to 24 hours. from and to are milliseconds \
     since 1970, by default the last hour.",
)
.names_in_path()
.query(&["from", "to"]);

pub(super) fn endpoints(endpoints: Endpoints<LiveApi>) -> Endpoints<LiveApi> {
    endpoints.serve(LIST, list).serve(SHOW, show).serve(STATISTICS, statistics)
}

async fn list(
    State(api): State<LiveApi>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Lives>, Error> {
    let pairs = query_of(request.parts.uri.query(), LIST.operation.query)?;
    let room = pairs.into_iter().next().map(|(_, room)| room.into());
    let room = listed_room(&request.caller, room)?;

    let mut lives = streams(&api, room.as_ref());
    lives.retain(|live| request.caller.reaches(&live.stream));

    // A session has an encoder's address, which is not for those of one room.
    let shows_sessions = request.caller.grant.room.is_none();
    let sessions = if shows_sessions { sessions_of(&api, &lives).await } else { Vec::new() };
    let mut sessions = sessions.into_iter();
    for live in &mut lives {
        complete(&api, &request, live, sessions.next().flatten());
        // Nor is a review, whose fault may quote the operator's classifier.
        live.review = live.review.take().filter(|_| shows_sessions);
    }
    Ok(ProtoJson(pb::Lives { lives }))
}

/// The sessions of these streams, in their order. A node that is too busy to read rows still lists
/// its streams, without them.
async fn sessions_of(api: &LiveApi, lives: &[pb::LiveStream]) -> Vec<Option<Session>> {
    let names: Vec<String> = lives.iter().map(|live| live.stream.clone()).collect();
    let read = api.log.read(move |rows| {
        names.iter().map(|name| stream_sessions::session(rows, name)).collect::<Vec<_>>()
    });
    read.await.unwrap_or_default()
}

/// The room to which a list is narrowed. A token for one room shows that room alone.
fn listed_room(caller: &Caller, asked: Option<RoomName>) -> Result<Option<RoomName>, Error> {
    let room = asked.or_else(|| caller.grant.room.clone());
    match &room {
        Some(room) => caller.require_egress(room)?,
        None if caller.grant.room_record => {}
        None => return Err(Error::GrantMissing("roomRecord")),
    }
    Ok(room)
}

async fn show(
    State(api): State<LiveApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::LiveStream>, Error> {
    // A back end that a webhook has called may ask any node.
    api.log.linearizable().await?;
    let name = stream.clone();
    let session = api.log.read(move |rows| stream_sessions::session(rows, name.as_str())).await?;

    let listed = streams(&api, None).into_iter().find(|live| live.stream == stream.as_str());
    let remembered = session.as_ref().map(|session| pb::LiveStream {
        stream: stream.to_string(),
        node: Some(session.node.0.into()),
        ..pb::LiveStream::default()
    });
    let mut live = listed.or(remembered).ok_or(Error::NotFound)?;
    complete(&api, &request, &mut live, session);
    Ok(ProtoJson(live))
}

/// The egresses of a room, or all streams, as this node sees them.
fn streams(api: &LiveApi, room: Option<&RoomName>) -> Vec<pb::LiveStream> {
    let egresses = api.egresses(room);
    let mut lives: Vec<pb::LiveStream> =
        egresses.iter().filter(|egress| egress.runs()).map(spec::live).collect();
    let egress_count = lives.len();

    let origin = api.config.origin.as_ref();
    for stream in origin.map(|origin| origin.streams()).unwrap_or_default() {
        let node_viewers = u32::try_from(stream.viewers).unwrap_or(u32::MAX);
        let name = stream.name.as_str();
        match lives.iter_mut().take(egress_count).find(|live| live.stream == name) {
            Some(live) => (live.node_viewers, live.faults) = (node_viewers, stream.faults),
            // A token for one room must not reveal other streams.
            None if room.is_none() => lives.push(pb::LiveStream {
                stream: name.to_owned(),
                live: stream.live,
                node_viewers,
                node: Some(stream.node.0.into()),
                pull: stream.pull.map(spec::pull),
                faults: stream.faults,
                ..pb::LiveStream::default()
            }),
            None => {}
        }
    }
    lives
}

/// Adds the playback URLs, the viewers of the cluster, the session and the review.
fn complete(
    api: &LiveApi,
    request: &ApiRequest<ApiCaller>,
    live: &mut pb::LiveStream,
    session: Option<Session>,
) {
    let name = StreamName::from(live.stream.as_str());
    let origin = api.config.origin.as_ref();
    let viewers = origin.map_or([0; 4], |origin| origin.cluster_viewers(&name));
    let watched = PROTOCOLS.into_iter().zip(viewers).filter(|(_, count)| *count > 0);

    live.playback =
        Some(spec::playback(api.playback(&request.caller, &request.parts.headers, &name)));
    live.viewers = viewers.into_iter().fold(0, u32::saturating_add);
    live.viewers_by_protocol = watched.map(|(name, count)| (name.to_owned(), count)).collect();
    live.session = session.map(session_to_wire);
    live.review = api.stream_review(&live.stream);

    // The URLs also open a call and the stream's recordings. An encoder's query may be what a back
    // end admits it by.
    if request.is_of_lower_role() {
        live.playback = None;
        live.session.iter_mut().for_each(|session| session.query.clear());
    }
}

fn session_to_wire(session: Session) -> pb::StreamSession {
    let stopped_at = session.stopped_at().map_or(0, |at| at.0);
    let duration_ms = session.duration().and_then(|lasted| u64::try_from(lasted.as_millis()).ok());
    let reason = session.end_reason().map_or("", EndReason::name).to_owned();

    let source = session.feed.source.unwrap_or_default();
    let video = session.feed.video.map(|video| pb::StreamVideo {
        codec: video.codec,
        width: video.width,
        height: video.height,
    });
    pb::StreamSession {
        id: session.id,
        state: session.state.name().to_owned(),
        protocol: source.protocol,
        address: source.address,
        query: source.query,
        app: source.client_name.map(|name| name.app).unwrap_or_default(),
        input: session.feed.input.unwrap_or_default(),
        video,
        audio: session.feed.audio.map(|codec| pb::StreamAudio { codec }),
        started_at: session.started_at.0,
        stopped_at,
        peak_viewers: session.peak_viewers,
        reason,
        duration_ms: duration_ms.unwrap_or(0),
    }
}

async fn statistics(
    State(api): State<LiveApi>,
    PathParameters(stream): PathParameters<StreamName>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::StreamStatistics>, Error> {
    let time = time_of(request.parts.uri.query(), api.log.now())?;

    let read = api.log.read(move |rows| stream_viewers::history(rows, stream.as_str(), &time));
    let minutes = read.await?.iter().map(minute_to_wire).collect();
    Ok(ProtoJson(pb::StreamStatistics { minutes }))
}

/// The time that a query asks for.
fn time_of(query: Option<&str>, now: LogTime) -> Result<Range<LogTime>, Error> {
    // Ignored like other unknown parameters, those of the recorded past would give the wrong time.
    let pairs = query_of(query, &["from", "to", "start", "end"])?;
    if let Some((name, _)) = pairs.iter().find(|(name, _)| name == "start" || name == "end") {
        return Err(Error::field(name, "there is no such parameter beside from and to"));
    }

    let moment = |field: &str| {
        let (_, text) = pairs.iter().find(|(name, _)| name == field)?;
        let ms = text.parse::<u64>();
        let ms = ms.map_err(|_| Error::field(field, "times are milliseconds since 1970"));
        Some(ms.and_then(|ms| timestamp(field, ms)))
    };
    let to = moment("to").transpose()?.unwrap_or(now);
    let hour_before = LogTime(to.0.saturating_sub(HOUR_MS));
    let from = moment("from").transpose()?.unwrap_or(hour_before);

    if from > to {
        return Err(Error::field("from", "it lies after to"));
    }
    if to.0 - from.0 > SPAN_MS_MAX {
        return Err(Error::field("from", "it lies more than 24 hours before to"));
    }
    Ok(from..to)
}

fn minute_to_wire(minute: &Minute) -> pb::StreamMinute {
    let watched = PROTOCOLS.into_iter().zip(minute.protocols);
    let watched = watched.filter(|(_, viewing)| *viewing != Viewing::default());
    let protocols = watched.map(|(name, viewing)| (name.to_owned(), viewing_to_wire(viewing)));

    let total = viewing_to_wire(minute.total());
    pb::StreamMinute {
        at: minute.start().0,
        peak_viewers: total.peak_viewers,
        average_viewers: total.average_viewers,
        bytes: total.bytes,
        protocols: protocols.collect(),
    }
}

fn viewing_to_wire(Viewing { peak_viewers, watched_s, bytes }: Viewing) -> pb::StreamViewing {
    pb::StreamViewing { peak_viewers, average_viewers: f64::from(watched_s) / 60.0, bytes }
}

#[cfg(test)]
mod tests {
    use super::{HOUR_MS, LogTime, time_of};

    const NOW_MS: u64 = 1_800_000_000_000;

    #[test]
    fn statistics_are_of_the_last_hour_or_of_a_time_of_up_to_a_day() {
        let asked = |query: &str| time_of(Some(query), LogTime(NOW_MS));
        assert_eq!(asked("").unwrap(), LogTime(NOW_MS - HOUR_MS)..LogTime(NOW_MS));

        let yesterday = NOW_MS - 24 * HOUR_MS;
        assert_eq!(asked(&format!("from={yesterday}")).unwrap().start, LogTime(yesterday));
        assert_eq!(asked(&format!("to={yesterday}")).unwrap().start, LogTime(yesterday - HOUR_MS));

        for (query, cause) in [
            (format!("from={}", yesterday - 1), "24 hours"),
            (format!("from={}", NOW_MS + 1), "after to"),
            (format!("from={}", NOW_MS / 1_000), "in seconds"),
            ("to=today".to_owned(), "milliseconds"),
            (format!("start={NOW_MS}"), "no such parameter"),
        ] {
            let refusal = asked(&query).unwrap_err().to_string();
            assert!(refusal.contains(cause), "{query}: {refusal}");
        }
    }
}
