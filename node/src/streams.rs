//! Connects live streams to the other parts of a node.

use std::sync::Arc;

use cluster_admin::Process;
use cluster_http::Error;
use futures_util::future::BoxFuture;
use im_server::Announcer;
use live_origin::edge::Readiness;
use live_service::{
    LiveLinks, LivePart, LiveService,
    routes::{LiveApi, LiveChats, LiveConfig},
};
use proto::{egress::command::Quota, id::RoomName};
use rooms_routes::{Calls, RoomsApi};
use serde_json::Value;

use crate::{base::Base, chat::ChatServices, library::MediaService, slides};

/// What the handlers of streams share with calls, the telephone and the library.
pub(crate) fn api(Base { config, .. }: &Base, live: &LiveService, rooms: &RoomsApi) -> LiveApi {
    let quota =
        Quota { egresses: config.egress.active_per_key, minutes: config.egress.minutes_per_key };
    let live = LiveConfig {
        rtmp_port: live.rtmp_port(),
        quota,
        origin: Some(live.origin()),
        images: config.images(),
        is_mixing_disabled: !live.has_worker(),
    };
    LiveApi::new(rooms.clone(), live, config.behind_proxy)
}

/// Lets the back end admit publishers and viewers, and serves the streams. The library must have
/// started: an encoder that came before its failover would take its name.
pub(crate) fn start(
    base: &Base,
    live: &Arc<LiveService>,
    api: &LiveApi,
    calls: &Calls,
    chat: &ChatServices,
    library: &MediaService,
    process: &Arc<Process>,
) -> LivePart {
    let reviews = library.stream_reviews();
    api.set_stream_reviews(move |stream| reviews.find(stream));
    live.registry().set_back_end(chat.stream_back_end());

    let links = LiveLinks {
        chats: Arc::new(NodeLiveChats(Announcer::new(Some(chat.chat().clone())))),
        posters: slides::kept_in(&base.store),
        web_egresses: Some(library.web_egresses()),
    };
    let process = Arc::clone(process);
    let readiness: Readiness = Arc::new(move || {
        let process = Arc::clone(&process);
        Box::pin(async move { process.readiness().await == Some(Ok(())) })
    });
    let calls = calls.state().clone();
    let mesh = base.cluster.mesh();
    LivePart::start(Arc::clone(live), api, links, calls, &mesh, readiness)
}

/// Gives the routes of streams their way to chat.
struct NodeLiveChats(Announcer);

impl LiveChats for NodeLiveChats {
    fn rooms_have_chat(&self) -> bool {
        self.0.rooms_have_chat()
    }

    fn signal<'a>(
        &'a self,
        room: &'a RoomName,
        kind: &'a str,
        data: &'a Value,
    ) -> BoxFuture<'a, Result<(), Error>> {
        Box::pin(self.0.signal(room, kind, data))
    }

    fn end<'a>(&'a self, room: &'a RoomName) -> BoxFuture<'a, Result<(), Error>> {
        Box::pin(self.0.end(room))
    }
}
