//! A request as the action that it asks for.

use live_core::url_signing::is_name;
use proto::{id::StreamName, time::LogTime};
use serde_json::Value;

use super::{
    APP_NAME,
    online::OnlineQuery,
    playback::PlaybackQuery,
    time::{self, Zone},
};
use crate::{
    Buckets, Failure,
    table::{Reader, Table, field, fixed, ignored, include, object},
};

/// A cluster has one set of stream names, whichever of its domains a client connects to.
const STREAM: Table = &[ignored("StreamName DomainName"), fixed("AppName", APP_NAME)];
const FORBID: Table = &[include(STREAM), ignored("ResumeTime Reason")];
const ONLINE_LIST: Table = &[include(STREAM), ignored("PageNum PageSize")];
/// Tencent documents `AppName` as without effect here.
const PLAY_INFO: Table = &[ignored("StartTime EndTime StreamName ServiceName PlayDomain AppName")];

/// What a request asks for.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Action {
    ListOnline(OnlineQuery),
    DescribeState(StreamName),
    DescribePlayback(PlaybackQuery),
    Disconnect(StreamName),
    /// `until` is a time of the clock.
    Ban {
        stream: StreamName,
        until: Option<LogTime>,
        reason: String,
    },
    LiftBan(StreamName),
}

impl Action {
    pub(crate) fn read(buckets: &dyn Buckets, name: &str, body: &[u8]) -> Result<Self, Failure> {
        let reader = Reader::new(buckets);
        let given = &object(body)?;
        let allow = |table| reader.read(table, given).map(|_| given);

        Ok(match name {
            "DescribeLiveStreamOnlineList" => {
                Self::ListOnline(OnlineQuery::read(allow(ONLINE_LIST)?)?)
            }
            "DescribeLiveStreamState" => Self::DescribeState(required_stream(allow(STREAM)?)?),
            "DescribeStreamPlayInfoList" => {
                Self::DescribePlayback(PlaybackQuery::read(allow(PLAY_INFO)?)?)
            }
            "DropLiveStream" => Self::Disconnect(required_stream(allow(STREAM)?)?),
            "ForbidLiveStream" => Self::Ban {
                stream: required_stream(allow(FORBID)?)?,
                until: resume_time(given)?,
                reason: field(given, "Reason")?.unwrap_or_default(),
            },
            "ResumeLiveStream" => Self::LiftBan(required_stream(allow(STREAM)?)?),
            _ => {
                let cause = format_args!("the action {name:.64} is not supported");
                return Err(Failure::unsupported(cause));
            }
        })
    }
}

/// A request's `StreamName`.
pub(super) fn stream(given: &Value) -> Result<Option<StreamName>, Failure> {
    match field::<String>(given, "StreamName")? {
        Some(name) if !is_name(&name) => {
            let cause = "it must be 1 to 128 letters, digits, _, - or ., and not begin with a dot";
            Err(Failure::new("InvalidParameter.InvalidStreamName", cause).within("StreamName"))
        }
        name => Ok(name.map(StreamName::from)),
    }
}

/// Tencent documents it as UTC only, and a guess could lift a ban eight hours early.
fn resume_time(given: &Value) -> Result<Option<LogTime>, Failure> {
    match time::read(given, "ResumeTime")? {
        Some((_, Zone::Beijing)) => {
            Err(Failure::invalid("it must end in Z, or in another offset").within("ResumeTime"))
        }
        until => Ok(until.map(|(until, _)| until)),
    }
}

fn required_stream(given: &Value) -> Result<StreamName, Failure> {
    stream(given)?.ok_or_else(|| Failure::missing("StreamName"))
}
