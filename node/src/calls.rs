//! The start of calls. Their control loop starts earlier, with the media threads.

use std::sync::Arc;

use cluster_http::ApiState;
use gateway::MeshForwarder;
use im_server::Chat;
use live_service::routes::LiveApi;
use phone_service::Telephone;
use proto::media::Codec;
use rooms_routes::{CallConfig, CallLinks, Calls, IceServers, RoomsApi};

use crate::{base::Base, media::Media, slides};

/// What the handlers of calls share with streams and the telephone.
pub(crate) fn api(
    Base { config, shared, .. }: &Base,
    media: &Media,
    api: &ApiState,
    forwarder: &Arc<MeshForwarder>,
    ice: IceServers,
) -> RoomsApi {
    let all = [Codec::Opus, Codec::Vp8, Codec::H264, Codec::Vp9, Codec::Av1];
    let chosen: Vec<Codec> =
        config.rtc.codecs.iter().filter_map(|mime| Codec::from_mime(mime)).collect();
    let config = CallConfig {
        dev: config.dev,
        region: config.cluster.region.clone(),
        ice,
        codecs: if chosen.is_empty() { all.to_vec() } else { chosen },
        rooms: shared.rooms.clone(),
        behind_proxy: config.behind_proxy,
        ..CallConfig::default()
    };
    RoomsApi::new(api.clone(), config, media.requests.clone(), forwarder.clone())
}

pub(crate) fn start(
    base: &Base,
    media: &Media,
    rooms: &RoomsApi,
    live: &LiveApi,
    chat: &Chat,
    phone: &Telephone,
) -> Calls {
    let links = CallLinks {
        egresses: Arc::new(live.clone()),
        captions: Arc::new(chat.clone()),
        attributes: Arc::new(phone.clone()),
    };
    let slides = slides::kept_in(&base.store);
    Calls::start(rooms.clone(), links, base.cluster.mesh(), slides, media.stop_sessions.clone())
}
