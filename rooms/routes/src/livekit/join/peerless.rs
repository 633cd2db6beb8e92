//! The admission of a participant who has a token, but neither a socket nor a peer connection.

use axum::http::request::Parts;
use cluster_http::{Caller, Error};
use futures_util::{FutureExt as _, future::BoxFuture};
use rooms_signal::node_api::{Join, SessionEvent};
use tokio::sync::mpsc;

use super::AuthorizedJoin;
use crate::state::CallState;

/// A join that has passed the lock and the waiting room.
pub struct AdmittedJoin {
    /// The request for the control loop.
    pub join: Join,
    /// The bearer of the token.
    pub caller: Caller,
    /// What must succeed after the join, or the participant may not stay.
    pub after_join: BoxFuture<'static, Result<(), Error>>,
}

impl CallState {
    /// Admits the bearer of a request's token exactly as signalling does. The events of its session
    /// go into the queue.
    ///
    /// # Errors
    /// The token, the lock, the waiting room or a rate limit refuses the join, or the node stops.
    pub async fn admit_peerless(
        self,
        parts: Parts,
        events: mpsc::Sender<SessionEvent>,
    ) -> Result<AdmittedJoin, Error> {
        let mut visit = AuthorizedJoin::read_current(&self, &parts).await?;
        visit.before_join(&self, &parts).await?;

        let join = visit.join(&self, events);
        let caller = visit.caller.clone();
        let after_join = async move { visit.after_join(&self).await }.boxed();
        Ok(AdmittedJoin { join, caller, after_join })
    }
}
