//! The admission of a participant who has a token, but neither a socket nor a peer connection.

use axum::http::request::Parts;
use cluster_http::{Caller, Error};
use futures_util::{FutureExt as _, future::BoxFuture};
use rooms_signal::node_api::{Join, SessionEvent};
use tokio::sync::mpsc;

use super::AuthorizedJoin;
use crate::GatewayState;

/// What [`admit_peerless`] returns: the request for the control loop, its caller, and the steps
/// that must succeed after the join.
type PeerlessJoin = (Join, Caller, BoxFuture<'static, Result<(), Error>>);

/// Admits the bearer of a request's token exactly as signalling does.
///
/// # Errors
/// The token, the lock, the waiting room or a rate limit refuses the join, or the node stops.
pub async fn admit_peerless(
    shared: GatewayState,
    parts: Parts,
    events: mpsc::Sender<SessionEvent>,
) -> Result<PeerlessJoin, Error> {
    let mut visit = AuthorizedJoin::read_current(&shared, &parts).await?;
    visit.before_join(&shared, &parts).await?;

    let join = visit.join(&shared, events);
    let caller = visit.caller.clone();
    let after_join = async move { visit.after_join(&shared).await }.boxed();
    Ok((join, caller, after_join))
}
