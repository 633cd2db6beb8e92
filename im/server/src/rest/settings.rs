//! Endpoints for cluster-wide settings: one replicated row, the same on every node.

use std::time::Duration;

use axum::extract::State;
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints},
};
use im_core::{requests, wire::pb};
use platform_http::protojson::ProtoJson;
use proto::im::{Settings, account::DevicePolicy};
use state_chat::{
    model::{Answer, ChatCommand, Query, command::ChatAction, query::QueryKind},
    to_wire::millis,
};

use super::ChatCaller;
use crate::Chat;

const SHOW: Endpoint<ChatCaller> =
    Endpoint::get("/v1/settings", ChatCaller::TOKEN, "Settings of the whole installation.")
        .names_in_token();
const CHANGE: Endpoint<ChatCaller> = Endpoint::patch(
    "/v1/settings",
    ChatCaller::BACKEND,
    "Updates settings; absent fields are unchanged. Existing logins remain until the next login.",
);

pub(super) fn endpoints() -> Endpoints<Chat> {
    Endpoints::default().serve(SHOW, show).serve(CHANGE, change)
}

async fn show(
    State(chat): State<Chat>,
    _: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::Settings>, Error> {
    Ok(ProtoJson(to_wire(&settings(&chat).await?)))
}

async fn change(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::Settings>>,
) -> Result<ProtoJson<pb::Settings>, Error> {
    let change = request.required_body()?;
    let settings = apply(settings(&chat).await?, &change)?;
    let action = ChatAction::Configure(settings.clone());
    chat.change(ChatCommand { actor: Chat::by_backend(None), action }).await?;
    Ok(ProtoJson(to_wire(&settings)))
}

async fn settings(chat: &Chat) -> Result<Settings, Error> {
    let answer = chat.query(Query { viewer: None, kind: QueryKind::Settings }).await?;
    let Answer::Settings(settings) = *answer else { return Err(Error::Internal) };
    Ok(settings)
}

/// The settings with a change. A day is the least that anything is kept or waits.
fn apply(mut settings: Settings, change: &pb::Settings) -> Result<Settings, Error> {
    settings.devices = match change.devices() {
        pb::DevicePolicy::Unspecified => settings.devices,
        pb::DevicePolicy::Single => DevicePolicy::Single,
        pb::DevicePolicy::Dual => DevicePolicy::Dual,
        pb::DevicePolicy::Triple => DevicePolicy::Triple,
        pb::DevicePolicy::Multi => DevicePolicy::Multi,
    };
    let windows = [
        (&mut settings.recall_within, "recallWithinMs", change.recall_within_ms),
        (&mut settings.edit_within, "editWithinMs", change.edit_within_ms),
        (&mut settings.delete_within, "deleteWithinMs", change.delete_within_ms),
    ];
    for (window, field, asked) in windows {
        if let Some(asked) = asked {
            *window = requests::time::duration(field, asked)?;
        }
    }
    if let Some(asked) = change.retention_ms {
        settings.retention = (asked > 0).then(|| Duration::from_millis(asked));
    }
    if let Some(asked) = change.request_lives_ms {
        settings.request_lives = Duration::from_millis(asked);
    }
    let day = Duration::from_hours(24);
    if settings.retention.is_some_and(|kept| kept < day) || settings.request_lives < day {
        return Err(Error::Malformed("retention and request lifetime must be at least a day"));
    }
    Ok(settings)
}

fn to_wire(settings: &Settings) -> pb::Settings {
    let devices = match settings.devices {
        DevicePolicy::Single => pb::DevicePolicy::Single,
        DevicePolicy::Dual => pb::DevicePolicy::Dual,
        DevicePolicy::Triple => pb::DevicePolicy::Triple,
        DevicePolicy::Multi => pb::DevicePolicy::Multi,
    };
    pb::Settings {
        devices: devices.into(),
        recall_within_ms: Some(millis(settings.recall_within)),
        edit_within_ms: Some(millis(settings.edit_within)),
        delete_within_ms: Some(millis(settings.delete_within)),
        retention_ms: Some(settings.retention.map_or(0, millis)),
        request_lives_ms: Some(millis(settings.request_lives)),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use im_core::wire::pb;
    use proto::im::{Settings, account::DevicePolicy};

    use super::apply;

    #[test]
    fn what_is_absent_stays() {
        let change = pb::Settings {
            devices: pb::DevicePolicy::Single.into(),
            edit_within_ms: Some(0),
            ..pb::Settings::default()
        };
        let changed = apply(Settings::default(), &change).unwrap();
        let expected = Settings {
            devices: DevicePolicy::Single,
            edit_within: Duration::ZERO,
            ..Settings::default()
        };
        assert_eq!(changed, expected);
    }

    #[test]
    fn a_retention_of_an_instant_is_a_mistake_and_none_is_for_ever() {
        let change = |retention_ms| pb::Settings {
            retention_ms: Some(retention_ms),
            ..pb::Settings::default()
        };
        assert!(apply(Settings::default(), &change(1_000)).is_err());
        let kept = apply(Settings::default(), &change(100_000_000)).unwrap();
        assert_eq!(kept.retention, Some(Duration::from_secs(100_000)));
        assert_eq!(apply(kept, &change(0)).unwrap().retention, None);
    }
}
