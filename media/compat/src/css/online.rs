//! `DescribeLiveStreamOnlineList`.

use proto::id::StreamName;
use serde_json::{Value, json};
use state_streams::stream_sessions::{Session, SessionState};

use super::{APP_NAME, action, time::Zone};
use crate::{Failure, table::field};

const PAGE_SIZE_DEFAULT: u32 = 10;
const PAGE_SIZE_MAX: u32 = 300_000;

/// The request.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct OnlineQuery {
    /// `None`: all streams.
    pub(super) stream: Option<StreamName>,
    domain: Option<String>,
    /// From 1.
    page: u32,
    page_size: u32,
}

impl OnlineQuery {
    pub(super) fn read(given: &Value) -> Result<Self, Failure> {
        let page_size = match field::<u32>(given, "PageSize")? {
            None | Some(0) => PAGE_SIZE_DEFAULT,
            Some(size @ ..=PAGE_SIZE_MAX) => size,
            Some(_) => {
                let cause = format_args!("it is more than {PAGE_SIZE_MAX}");
                return Err(Failure::invalid(cause).within("PageSize"));
            }
        };
        Ok(Self {
            stream: action::stream(given)?,
            domain: field(given, "DomainName")?,
            page: field::<u32>(given, "PageNum")?.unwrap_or_default().max(1),
            page_size,
        })
    }

    /// The page of the sessions that are online. `host` is their domain unless the request has one.
    pub(super) fn answer(&self, mut sessions: Vec<Session>, host: &str) -> Value {
        sessions.retain(is_online);

        let domain = self.domain.as_deref().unwrap_or(host);
        let describe = |session: &Session| {
            json!({
                "StreamName": session.stream,
                "AppName": APP_NAME,
                "DomainName": domain,
                "PublishTimeList": [{"PublishTime": Zone::Utc.write(session.started_at)}],
                "PushToDelay": 0,
            })
        };
        let mut pages = sessions.chunks(self.page_size as usize);
        let page_count = pages.len();
        let page = pages.nth(self.page as usize - 1).unwrap_or_default();

        json!({
            "TotalNum": sessions.len(),
            "TotalPage": page_count,
            "PageNum": self.page,
            "PageSize": self.page_size,
            "OnlineInfo": page.iter().map(describe).collect::<Value>(),
        })
    }
}

/// Whether a publisher is connected.
pub(super) const fn is_online(session: &Session) -> bool {
    matches!(session.state, SessionState::Live | SessionState::Silent { .. })
}
