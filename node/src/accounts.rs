//! The start of the parts that serve a node's customers: the rooms that accounts own, and the
//! applications.

use applications::ApplicationsPart;
use cluster_http::ApiState;
use im_server::Chat;
use live_service::LiveService;
use meetings::{MeetingParts, MeetingsPart};
use platform_auth::Reloadable;
use rooms_routes::RoomsApi;

use crate::{base::Base, library::MediaService};

pub(crate) fn start_meetings(
    Base { config, .. }: &Base,
    rooms: &RoomsApi,
    chat: &Chat,
    live: &LiveService,
    media: &MediaService,
) -> MeetingsPart {
    let (context, library, playback) = media.assets();
    MeetingsPart::start(MeetingParts {
        context,
        chat: chat.clone(),
        library,
        playback,
        rooms: rooms.clone(),
        files: live.recordings(),
        registry: live.registry(),
        rtmp_port: live.rtmp_port(),
        policy: Reloadable::new(config.meetings.policy(config.dev)),
    })
}

pub(crate) fn start_applications(
    base: &Base,
    api: &ApiState,
    live: &LiveService,
    media: &MediaService,
) -> ApplicationsPart {
    let renditions = media.renditions.clone();
    let running = Box::new(move || renditions.running());
    ApplicationsPart::start(api, &base.shared.applications, live.recordings(), running)
}
