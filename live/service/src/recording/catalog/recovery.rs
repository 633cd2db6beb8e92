//! What becomes of a growing file whose writer is gone: its mirror finishes it, or it is reported
//! as lost.
//!
//! A wrong guess costs nothing but a report. A writer that is still there, or comes back, delivers
//! its own version, and the catalog keeps the longer one.

use std::{collections::BTreeMap, io, time::Duration};

use cluster_store::RemovalHold;
use live_origin::record::{Label, Recordings};
use proto::{
    egress::{self, Thumbnails, command::EgressAction},
    id::NodeId,
    recorded_file::RecordedFile,
};
use rooms_webhooks::WebhookKind;
use state_machine::egress::Egresses;
use state_streams::recordings::{self, Outcome, PartHeader, PartState, RecordingCommand};
use tokio::time::{Instant, sleep_until};

use super::{ClusterCatalog, io_error};

/// The pause between checks.
const CHECK_EVERY: Duration = Duration::from_secs(2);
/// A node that is out of reach for so long is gone. One that restarts at once finishes its own
/// file.
const GONE_AFTER: Duration = Duration::from_secs(6);

struct Recovery<'a> {
    catalog: &'a ClusterCatalog,
    recordings: &'a Recordings,
    /// Since when this node has had a leader. What it saw before says nothing of other nodes.
    watching_since: Instant,
    /// When each member was last in reach.
    seen_at: BTreeMap<NodeId, Instant>,
    /// While this node has a mirror whose writer is out of reach.
    hold: Option<RemovalHold>,
}

/// Never ends.
pub(super) async fn run(catalog: &ClusterCatalog, recordings: &Recordings) {
    let watching_since = Instant::now();
    let seen_at = BTreeMap::new();
    let mut recovery = Recovery { catalog, recordings, watching_since, seen_at, hold: None };
    loop {
        // A part is opened by a command, and a mirror is sent by another node.
        let active = catalog.log.until_active();
        if catalog.log.has_leader() {
            match recovery.check().await {
                Ok(0) => active.await,
                Ok(_) => {}
                Err(error) => {
                    tracing::warn!(%error, "the recordings of other nodes cannot be checked; will retry");
                    live_origin::failures::RECORDINGS_STUCK.occurred(
                        "recovery",
                        format_args!("Other nodes' recordings cannot be checked: {error}"),
                    );
                }
            }
        } else {
            recovery.watching_since = Instant::now();
        }
        sleep_until(catalog.log.next_tick(CHECK_EVERY)).await;
    }
}

impl Recovery<'_> {
    /// Returns how many mirrors and open parts there were.
    async fn check(&mut self) -> io::Result<usize> {
        let log = &self.catalog.log;
        let present = &log.reachable() & &log.members();
        self.seen_at.extend(present.iter().map(|node| (*node, Instant::now())));

        let mirrors = self.catalog.mirrors.ids().await?;
        let open = self.catalog.rows(|rows| recordings::open_parts(rows, "")).await?;
        let is_only_copy =
            |part: &PartHeader| mirrors.contains(&part.id) && !present.contains(&part.writer);
        self.hold = open.iter().any(is_only_copy).then(|| self.catalog.store.hold_removal());

        // One that fails must not hold up the others.
        let mut result = Ok(());
        for id in &mirrors {
            let checked = self.check_mirror(*id).await;
            result = result.and(checked);
        }
        for part in open.iter().filter(|part| !mirrors.contains(&part.id)) {
            let checked = self.check_part(part).await;
            result = result.and(checked);
        }
        result.map(|()| mirrors.len() + open.len())
    }

    /// Deletes a mirror that is not needed any more, or finishes it.
    async fn check_mirror(&self, id: u64) -> io::Result<()> {
        let ClusterCatalog { log, mirrors, .. } = self.catalog;
        let read = || self.catalog.rows(move |rows| recordings::part(rows, id));
        let mut part = read().await?;
        if part.is_none() {
            // Fragments may be quicker than the log.
            log.linearizable().await.map_err(io_error)?;
            part = read().await?;
        }
        if part.is_none() && !self.catalog.blobs.volume().stamp_folder().await? {
            return Ok(());
        }

        let Some(part) = part.filter(|part| part.state != PartState::Closed) else {
            return mirrors.remove(id).await;
        };
        let is_orphan = part.state == PartState::Abandoned || self.is_gone(part.header.writer);
        if is_orphan && mirrors.is_idle(id, GONE_AFTER) {
            self.recover(&part.header).await?;
        }
        Ok(())
    }

    async fn recover(&self, part: &PartHeader) -> io::Result<()> {
        let mirrors = &self.catalog.mirrors;
        let _paused = mirrors.pause().await;
        let is_cut = !mirrors.is_whole(part.id);
        let label = Label { source: part.source.clone(), id: part.id, is_cut, is_joined: false };

        if self.recordings.recover(mirrors.path(part.id), part.name.clone(), label).await? {
            metrics::counter!("stoa_recording_parts_recovered_total").increment(1);
            let name = &part.name;
            let node = part.writer.0;
            // No finding: it is mended.
            tracing::warn!(name, node, "finished the recording of a node that is gone");
            self.stop_waiting_for_writer(part);
        }
        mirrors.remove(part.id).await
    }

    /// Reports an open part as lost, if this node is the one to know that.
    async fn check_part(&self, part: &PartHeader) -> io::Result<()> {
        let ClusterCatalog { log, growing, webhooks, .. } = self.catalog;
        let is_responsible = if part.writer == log.node() {
            growing.get(part.id).is_none()
        } else {
            let mirror = part.mirror.filter(|mirror| !self.is_gone(*mirror));
            self.is_gone(part.writer)
                && mirror.map_or_else(|| log.is_leader(), |it| it == log.node())
        };
        if !is_responsible || self.recordings.has_file(part.id).await? {
            return Ok(());
        }

        if self.catalog.submit(&RecordingCommand::Abandon { id: part.id }).await? == Outcome::Done {
            let name = &part.name;
            let node = part.writer.0;
            tracing::error!(name, node, "a recording is lost with its node");
            live_origin::failures::RECORDING_FAILED
                .occurred("lost", format_args!("The recording {name} is lost with node {node}"));
            metrics::counter!("stoa_recording_failures_total").increment(1);

            let fault = format!("node {node} is gone with the file that it was recording");
            let failure = RecordedFile::failed(part.source.clone(), part.began_at, fault);
            webhooks.notify_recording(WebhookKind::RecordingFailed, &failure);
            self.stop_waiting_for_writer(part);
        }
        Ok(())
    }

    /// An egress that has ended on a node that is gone waits only for its open parts. If the
    /// command is lost, it waits until its time-out.
    fn stop_waiting_for_writer(&self, part: &PartHeader) {
        let Some(egress) = part.source.egress.clone().filter(|_| self.is_gone(part.writer)) else {
            return;
        };
        let action =
            EgressAction::FilesFinished { node: part.writer, thumbnails: Thumbnails::default() };
        drop(self.catalog.log.submit::<Egresses>(&egress::EgressCommand { egress, action }));
    }

    /// A node that is in reach now is not gone, however long ago the last check was.
    fn is_gone(&self, node: NodeId) -> bool {
        let log = &self.catalog.log;
        let seen_at = self.seen_at.get(&node).map_or(self.watching_since, |at| *at);
        let is_present = log.reachable().contains(&node) && log.members().contains(&node);
        !is_present && seen_at.max(self.watching_since).elapsed() >= GONE_AFTER
    }
}
