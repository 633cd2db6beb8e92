//! Lets the participants who push and play by RTMP in through the gateway's admission.

use std::sync::Arc;

use cluster_http::endpoint::Endpoints;
use gateway::{GatewayState, livekit::join::admit_peerless};
use live_service::{
    LiveService,
    rtmp_sessions::{Admission, AdmittedJoin},
};

/// Starts serving RTMP sessions, and returns their endpoints.
pub(crate) fn endpoints(gateway: &GatewayState, live: &LiveService) -> Endpoints<()> {
    let shared = gateway.clone();
    let admission: Admission = Arc::new(move |request, events| {
        let admitting = admit_peerless(shared.clone(), request, events);
        Box::pin(async move {
            let (join, caller, after_join) = admitting.await?;
            Ok(AdmittedJoin { join, caller, after_join })
        })
    });
    live.start_rtmp_sessions(gateway, admission)
}
