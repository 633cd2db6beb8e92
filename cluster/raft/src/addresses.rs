//! Keeps the members' addresses true when nodes restart somewhere else.
//!
//! Every node searches for the members that it has no link to, which needs no leader. It asks each
//! linked member what that one advertises, and checks by certificate that the member answers there.
//! The leader writes what it has found into the membership.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use cluster_mesh::{Peers, QuicTransport, RpcClient, Service, Transport as _};
use futures_util::future::join_all;
use parking_lot::{Mutex, MutexGuard};
use proto::id::NodeId;
use serde::{Deserialize, Serialize};

use crate::{
    clock::{self, Ticks},
    location::{Advertised, Location},
    member::{Member, Nodes},
    membership::{self, MembershipManager},
};

const LOOK_EVERY: Duration = Duration::from_secs(1);
/// While links and membership stay as they are, addresses are checked this often.
const RECHECK_EVERY: Duration = Duration::from_secs(30);
const ANSWER_WITHIN: Duration = Duration::from_secs(2);
/// Addresses from other nodes that are searched.
const HINTS_MAX: usize = 256;

/// A node's answer to [`Service::Addresses`]. It crosses the mesh between different programs, so
/// its fields never change.
#[derive(Serialize, Deserialize)]
pub(crate) struct AddressReport {
    /// `None` while the node starts.
    advertised: Option<Advertised>,
    /// Where it has found others. These are only hints, which the receiver checks.
    locations: BTreeMap<NodeId, Location>,
}

#[derive(Default)]
struct Findings {
    advertised: Option<Advertised>,
    /// `cluster.peers`.
    seeds: Vec<String>,
    /// Where other nodes have found members.
    hints: BTreeSet<String>,
    /// The links over which `locations` were found.
    peers: Peers,
    locations: BTreeMap<NodeId, Location>,
}

/// What this node has found out about addresses.
#[derive(Default)]
pub(crate) struct AddressBook(Mutex<Findings>);

impl AddressBook {
    fn lock(&self) -> MutexGuard<'_, Findings> {
        self.0.lock()
    }

    pub(crate) fn advertise(&self, advertised: Advertised) {
        self.lock().advertised = Some(advertised);
    }

    pub(crate) fn advertised(&self) -> Option<Advertised> {
        self.lock().advertised.clone()
    }

    pub(crate) fn set_seeds(&self, seeds: Vec<String>) {
        self.lock().seeds = seeds;
    }

    /// The locations of this node, and of the members whose link has not changed since.
    pub(crate) fn locations(&self, peers: &Peers) -> BTreeMap<NodeId, Location> {
        let findings = self.lock();
        let mut locations = findings.locations.clone();
        locations.retain(|node, _| findings.peers.get(node) == peers.get(node));
        locations
    }

    pub(crate) fn report(&self, peers: &Peers) -> AddressReport {
        AddressReport { advertised: self.advertised(), locations: self.locations(peers) }
    }
}

/// The tasks that fill an [`AddressBook`].
#[derive(Clone)]
pub(crate) struct AddressTracker {
    pub(crate) me: NodeId,
    pub(crate) book: Arc<AddressBook>,
    pub(crate) quic: Arc<QuicTransport>,
    pub(crate) links: Arc<RpcClient>,
    pub(crate) administrator: MembershipManager,
    pub(crate) ticks: Ticks,
}

impl AddressTracker {
    fn view(&self) -> (Nodes, Peers) {
        let peers = self.quic.peers().borrow().clone();
        (membership::nodes(&self.administrator.membership()), peers)
    }

    fn misses_a_member(&self, nodes: &Nodes, peers: &Peers) -> bool {
        nodes.keys().any(|node| *node != self.me && !peers.contains_key(node))
    }

    /// While a member has no link, probes every address at which one may be. The mesh then dials
    /// those that were found.
    pub(crate) async fn search(self) {
        loop {
            self.administrator.park_while_single().await;
            self.ticks.wait(LOOK_EVERY).await;
            let (nodes, peers) = self.view();
            if !self.misses_a_member(&nodes, &peers) {
                continue;
            }

            // This node's stored address is among them: another member may have it by now.
            let mut addresses = BTreeSet::from_iter(membership::addresses(&nodes).into_values());
            {
                let findings = self.book.lock();
                addresses.extend(findings.seeds.iter().chain(&findings.hints).cloned());
            }
            join_all(addresses.iter().map(|address| self.quic.probe(address))).await;
        }
    }

    /// Locates the linked members, and as leader stores the addresses that have changed.
    pub(crate) async fn track(self) {
        self.quic.until_bound().await;

        let mut settled = None;
        loop {
            self.ticks.wait(LOOK_EVERY).await;
            let (nodes, peers) = self.view();
            let advertised = self.book.advertised();
            let inputs = (nodes, peers, advertised);
            let is_fresh = |(known, until): &_| *known == inputs && clock::instant() < *until;
            if self.quic.address().is_none() || settled.as_ref().is_some_and(is_fresh) {
                continue;
            }

            let (nodes, peers, _) = &inputs;
            let locations = self.locate_all(nodes, peers).await;
            let previous = {
                let mut findings = self.book.lock();
                findings.peers.clone_from(peers);
                std::mem::replace(&mut findings.locations, locations.clone())
            };
            // Found twice in a row, so that one lost probe moves no node.
            for (node, location) in &locations {
                if location.has_moved() && previous.get(node) == Some(location) {
                    self.store(*node, location).await;
                }
            }

            let is_settled = locations == previous
                && locations.values().all(Location::is_settled)
                && !self.misses_a_member(nodes, peers);
            settled = is_settled.then(|| (inputs, clock::instant() + RECHECK_EVERY));
        }
    }

    async fn store(&self, node: NodeId, Location { stored, actual, .. }: &Location) {
        if let Err(error) = self.administrator.relocate(node, stored, actual).await {
            tracing::debug!(node = node.0, %error, "new address not yet stored");
        }
    }

    async fn locate_all(&self, nodes: &Nodes, peers: &Peers) -> BTreeMap<NodeId, Location> {
        let linked = nodes.iter().filter(|(node, _)| peers.contains_key(node));
        let answers = join_all(linked.map(|(node, (stored, _))| self.locate(*node, stored))).await;

        let mut locations = BTreeMap::new();
        let mut hints = BTreeSet::new();
        let mut views_of_me = Vec::new();
        for (node, location, mut found_there) in answers.into_iter().flatten() {
            locations.insert(node, location);
            found_there.remove(&node);
            views_of_me.extend(found_there.remove(&self.me));
            found_there.retain(|other, _| !peers.contains_key(other));
            hints.extend(found_there.values().map(Location::address));
        }
        self.book.lock().hints = hints.into_iter().take(HINTS_MAX).collect();

        if let Some((stored, _)) = nodes.get(&self.me)
            && let Some(location) = self.locate_myself(stored, views_of_me).await
        {
            locations.insert(self.me, location);
        }
        locations
    }

    /// A linked member's location, and those that it has found. `None` if it does not say, as
    /// programs without [`Service::Addresses`] do not.
    async fn locate(
        &self,
        node: NodeId,
        stored: &Member,
    ) -> Option<(NodeId, Location, BTreeMap<NodeId, Location>)> {
        let report = self.links.call(node, Service::Addresses, &(), ANSWER_WITHIN).await;
        let AddressReport { advertised, locations } = report.ok()?;
        let advertised = advertised?;
        let source = self.quic.remote_address(node)?;

        for address in advertised.candidates(stored, source) {
            if self.answers_at(node, &address).await {
                return Some((node, advertised.found_at(stored, address), locations));
            }
        }
        Some((node, advertised.not_found(stored, source), locations))
    }

    /// Only others can tell where this node is reached: behind NAT it may not reach itself.
    async fn locate_myself(&self, stored: &Member, mut views: Vec<Location>) -> Option<Location> {
        let advertised = self.book.advertised()?;
        views.retain(|view| view.stored == *stored);
        // A member that still reaches the stored address keeps it from changing.
        views.sort_by_key(|view| (view.unreached.is_some(), view.actual.address != stored.address));

        let Some(view) = views.into_iter().next() else {
            let address = self.probe_myself(&advertised, stored).await;
            return Some(
                advertised.found_at(stored, address.unwrap_or_else(|| stored.address.clone())),
            );
        };

        let address = view.actual.address;
        let is_believed = address == stored.address
            || address == advertised.member.address
            || self.answers_at(self.me, &address).await;
        let location = advertised.found_at(stored, address);
        is_believed.then_some(Location { unreached: view.unreached, ..location })
    }

    /// Where this node reaches itself. That does not count against a stored address while linked
    /// members may know better, unless another is configured.
    async fn probe_myself(&self, advertised: &Advertised, stored: &Member) -> Option<String> {
        let is_alone = self.quic.peers().borrow().is_empty();
        let is_same = advertised.member.address == stored.address;
        if is_same || !(is_alone || advertised.is_address_configured) {
            return None;
        }
        for address in advertised.candidates(stored, self.quic.address()?) {
            if self.answers_at(self.me, &address).await {
                return Some(address);
            }
        }
        None
    }

    async fn answers_at(&self, node: NodeId, address: &str) -> bool {
        self.quic.probe(address).await.contains(&node)
    }
}
