//! A batch at work: plans, probes sockets, claims, and sends.

use std::{
    collections::BTreeSet,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use futures_util::{TryStreamExt as _, stream::FuturesUnordered};
use parking_lot::Mutex;
use proto::{
    error::{ErrorCode, NodeError},
    time::LogTime,
};
use state_chat::push::{ClaimedPage, HolderAction, Kind};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::{Dispatcher, Tasks};
use crate::push::{
    compose::Composer,
    holder::{Batch, Delivery, claimed_pages},
    plan::Planner,
    service::Clients,
};

/// Most pushes of one probe and one claim.
const PAGE_PUSHES_MAX: usize = 500;
/// Most requests under way to one service, so that one that hangs leaves room for the others.
const LANE_REQUESTS_MAX: usize = 128;
/// A push that has waited so long since its claim is retried under a new one. This also stops a
/// holder that was suspended.
const CLAIM_GOOD_FOR: Duration = Duration::from_secs(20);

impl Dispatcher {
    /// A batch that fails stays unsettled.
    pub(super) async fn run_batch(self: Arc<Self>, batch: Batch) -> Result<(), NodeError> {
        let unread = Arc::clone(&self.holder().unread);
        let planner = Arc::new(Mutex::new(Planner::new(batch.tasks.clone(), unread)));
        let (mut admitted, mut pages, mut is_planned) = (Vec::new(), Tasks::new(), false);
        while !is_planned {
            let (shared, now) = (Arc::clone(&planner), self.log.now());
            let plan = self.read(move |rows| shared.lock().step(rows, now)).await?;
            admitted.extend(self.holder().admit(plan, now));
            is_planned = planner.lock().is_done();
            while admitted.len() >= PAGE_PUSHES_MAX || (is_planned && !admitted.is_empty()) {
                let page: Vec<_> = admitted.drain(..admitted.len().min(PAGE_PUSHES_MAX)).collect();
                let count = u32::try_from(page.len()).map_err(|_| ErrorCode::Internal)?;
                let room = Arc::clone(&self.pushes).acquire_many_owned(count).await;
                pages.spawn(
                    Arc::clone(&self).send_page(page, room.map_err(|_| ErrorCode::Internal)?),
                );
            }
        }
        while let Some(ended) = pages.join_next().await {
            ended.map_err(|_| ErrorCode::Internal)??;
        }
        self.holder().finish(&batch);
        Ok(())
    }

    async fn send_page(
        self: Arc<Self>,
        mut page: Vec<Delivery>,
        mut room: OwnedSemaphorePermit,
    ) -> Result<(), NodeError> {
        let users: BTreeSet<_> = page.iter().map(|one| one.candidate.id.user.clone()).collect();
        let connected = self.service.prober.connected(users.into_iter().collect()).await;
        self.holder().leave_out_connected(&mut page, &connected, self.log.now());
        if page.is_empty() {
            return Ok(());
        }
        let clients = self.clients().await?;
        let has_apns = page.iter().any(|one| one.candidate.kind == Kind::Apns);
        let claimed_at = self.claim(claimed_pages(&page), &clients, has_apns).await?;
        let send = |delivery| self.send(&clients, Arc::new(delivery), claimed_at, room.split(1));
        let sends: FuturesUnordered<_> = page.into_iter().map(send).collect();
        drop(room);
        sends.try_collect::<()>().await?;
        self.lanes.lock().retain(|_, lane| Arc::strong_count(lane) > 1);
        // Apple may have asked for a new token meanwhile.
        if has_apns { self.share_apns_token(&clients).await } else { Ok(()) }
    }

    /// Nothing is sent before this has succeeded.
    pub(super) async fn claim(
        &self,
        pages: Vec<ClaimedPage>,
        clients: &Clients,
        has_apns: bool,
    ) -> Result<LogTime, NodeError> {
        if has_apns {
            self.share_apns_token(clients).await?;
        }
        let at = self.submit(HolderAction::Claim(pages)).await?;
        self.claimed_at.fetch_max(at.0, Ordering::Release);
        Ok(at)
    }

    async fn send(
        &self,
        clients: &Arc<Clients>,
        delivery: Arc<Delivery>,
        claimed_at: LogTime,
        _room: Option<OwnedSemaphorePermit>,
    ) -> Result<(), NodeError> {
        let lane = self.lane(&delivery.candidate.service);
        let _turn = (lane.acquire().await, self.requests.acquire().await);
        // Boxed, so that waiting pushes stay small.
        Box::pin(self.request(clients, delivery, claimed_at)).await
    }

    async fn request(
        &self,
        clients: &Arc<Clients>,
        delivery: Arc<Delivery>,
        claimed_at: LogTime,
    ) -> Result<(), NodeError> {
        if self.log.require_active(delivery.candidate.id.user.as_str()).is_err() {
            self.holder().drop_suspended(&delivery);
            return Ok(());
        }

        let (now, policy) = (self.log.now(), self.holder().policy);
        let Some(closed) = self.holder().begin(&delivery, now) else { return Ok(()) };
        let shared = (Arc::clone(clients), Arc::clone(&delivery), closed.clone());
        let unread = Arc::clone(&self.holder().unread);
        let composed = self.read(move |rows| {
            let (clients, delivery, closed) = &shared;
            let (secret, id) = (&clients.secret, &delivery.candidate.id);
            Composer { rows, now, policy, secret, id }.delivery(
                &delivery.candidate,
                delivery.is_silent,
                closed,
                &unread,
            )
        });
        let (composed, now) = (composed.await?, self.log.now());
        if self.cancel.is_cancelled() {
            return Err(ErrorCode::NodeDraining.into());
        }
        match composed {
            Err(why) => self.holder().drop_obsolete(&delivery, why, now),
            Ok(_) if now.since(claimed_at) > CLAIM_GOOD_FOR => {
                self.holder().put_off(&delivery, now);
            }
            Ok((push, badge)) => {
                if !self.holder().note_composed(&delivery, &push, badge, now) {
                    return Ok(());
                }
                let notification = self.with_avatar_link(&push.notification);
                let report = clients.providers.send(&push.target, &notification, now).await;
                self.holder().handle_answer((&delivery, &closed), &push, &report, self.log.now());
            }
        }
        Ok(())
    }

    fn lane(&self, service: &str) -> Arc<Semaphore> {
        let new = || Arc::new(Semaphore::new(LANE_REQUESTS_MAX));
        Arc::clone(self.lanes.lock().entry(service.to_owned()).or_insert_with(new))
    }
}
