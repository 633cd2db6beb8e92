//! How many objects there are, and how many of them lack a copy.
//!
//! The rows are counted by the nodes that they list. That count is kept until they change, so what
//! a node's death or removal means is known at once, however many objects there are.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use cluster_log::LogClient;
use proto::{error::NodeError, id::NodeId};
use state_cluster::objects::{self, Collection, Object};
use tokio::{sync::Mutex, time::Instant};

use crate::{
    CollectionStatus, NodeReport, PAGE_ROWS, Store, Volume,
    placement::{ClusterView, Health},
};

/// How often the gauges are set.
const PUBLISH_EVERY: Duration = Duration::from_secs(5);
/// A count that takes no longer is made afresh for every request of an operator.
const QUICK: Duration = Duration::from_millis(100);
/// A longer one is kept for so many times as long as it took.
const KEPT_FOR_TIMES: u32 = 20;

/// A number of objects, and their size without copies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Amount {
    pub(crate) objects: u64,
    pub(crate) bytes: u64,
}

/// Where some objects are.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Location {
    /// On these nodes, in order.
    Nodes(Vec<NodeId>),
    Bucket,
    Lost,
}

/// The objects of all collections by where they are.
#[derive(Debug, Default)]
pub(crate) struct Census(BTreeMap<(Collection, Location), Amount>);

/// The last census.
#[derive(Default)]
pub(crate) struct CensusCache {
    last: Mutex<Option<TimedCensus>>,
    is_current: AtomicBool,
}

struct TimedCensus {
    census: Arc<Census>,
    ended_at: Instant,
    took: Duration,
}

impl Amount {
    pub(crate) const fn add(&mut self, other: Self) {
        self.objects += other.objects;
        self.bytes = self.bytes.saturating_add(other.bytes);
    }

    /// Whether a node has room for an average one of these objects. A node that has not reported
    /// its room is taken to have it.
    pub(crate) fn fits(self, collection: Collection, report: Option<&NodeReport>) -> bool {
        let room = report.and_then(|report| report.room_bytes.get(&collection));
        room.is_none_or(|room| *room > self.bytes / self.objects.max(1))
    }
}

impl Census {
    /// Reads all rows of objects.
    pub(crate) async fn take(log: &LogClient) -> Result<Self, NodeError> {
        let mut census = Self::default();
        for collection in Collection::ALL {
            let mut after = None;
            loop {
                let look = log
                    .read(move |rows| objects::page(rows, collection, after.as_ref(), PAGE_ROWS));
                let page = look.await?;
                page.objects.iter().for_each(|object| census.count(object));

                after = page.next;
                if after.is_none() {
                    break;
                }
            }
        }
        Ok(census)
    }

    fn count(&mut self, object: &Object) {
        let mut nodes = object.nodes().to_vec();
        nodes.sort_unstable();
        let location = match nodes {
            _ if object.is_lost => Location::Lost,
            nodes if nodes.is_empty() => Location::Bucket,
            nodes => Location::Nodes(nodes),
        };

        let amount = self.0.entry((object.id.collection(), location)).or_default();
        amount.add(Amount { objects: 1, bytes: object.bytes() });
    }

    /// A collection's objects on disks, by the nodes that they list.
    pub(crate) fn on_disks(
        &self,
        collection: Collection,
    ) -> impl Iterator<Item = (&[NodeId], Amount)> {
        self.0.iter().filter_map(move |((of, location), amount)| match location {
            Location::Nodes(nodes) if *of == collection => Some((nodes.as_slice(), *amount)),
            _ => None,
        })
    }

    /// The objects on disks that list a node, by collection and all the nodes that they list.
    pub(crate) fn on_node(
        &self,
        node: NodeId,
    ) -> impl Iterator<Item = (Collection, &[NodeId], Amount)> {
        self.0.iter().filter_map(move |((collection, location), amount)| match location {
            Location::Nodes(nodes) if nodes.contains(&node) => {
                Some((*collection, nodes.as_slice(), *amount))
            }
            _ => None,
        })
    }

    /// The counts of a volume's collection in a cluster that looks like `view`.
    pub(crate) fn status(&self, volume: &Volume, view: &ClusterView) -> CollectionStatus {
        let mut status = CollectionStatus::empty(volume.collection, view.copies);
        let own = self.0.iter().filter(|((collection, _), _)| *collection == volume.collection);

        for ((_, location), amount) in own {
            status.objects += amount.objects;
            status.bytes = status.bytes.saturating_add(amount.bytes);

            match location {
                Location::Lost => status.lost += amount.objects,
                Location::Bucket if volume.bucket().is_some() => status.in_bucket += amount.objects,
                Location::Bucket => status.unavailable += amount.objects,
                Location::Nodes(nodes) => match view.health(nodes) {
                    Health::Whole if view.shares_a_region(nodes) => {
                        status.sharing_a_region += amount.objects;
                    }
                    Health::Whole => {}
                    Health::UnderReplicated => status.under_replicated += amount.objects,
                    Health::Unavailable => status.unavailable += amount.objects,
                },
            }
        }
        status
    }
}

impl CensusCache {
    /// Notes that the rows have changed.
    pub(crate) fn invalidate(&self) {
        self.is_current.store(false, Ordering::Release);
    }

    /// The census for an operator: of the present rows, unless counting them is dear.
    pub(crate) async fn fresh(&self, log: &LogClient) -> Result<Arc<Census>, NodeError> {
        // The event of the last change may still be on its way.
        self.take_unless(log, |last| last.took > QUICK && self.may_keep(last)).await
    }

    async fn recent(&self, log: &LogClient) -> Result<Arc<Census>, NodeError> {
        self.take_unless(log, |last| self.may_keep(last)).await
    }

    fn may_keep(&self, last: &TimedCensus) -> bool {
        self.is_current.load(Ordering::Acquire)
            || last.ended_at.elapsed() < last.took * KEPT_FOR_TIMES
    }

    async fn take_unless(
        &self,
        log: &LogClient,
        is_enough: impl Fn(&TimedCensus) -> bool + Send,
    ) -> Result<Arc<Census>, NodeError> {
        let mut last = self.last.lock().await;
        if let Some(last) = last.as_ref().filter(|last| is_enough(last)) {
            return Ok(Arc::clone(&last.census));
        }

        // If this is cancelled or fails, the old census must not count as current.
        *last = None;
        self.is_current.store(true, Ordering::Release);
        let began_at = Instant::now();
        let census = Arc::new(Census::take(log).await?);

        let took = began_at.elapsed();
        *last = Some(TimedCensus { census: Arc::clone(&census), ended_at: Instant::now(), took });
        Ok(census)
    }
}

/// A volume's view in which only some of the linked nodes are in reach. A killed node looks linked
/// for a while.
pub(crate) fn view_among(volume: &Volume, answering: &BTreeSet<NodeId>) -> ClusterView {
    let mut view = volume.view();
    view.reachable.retain(|node| answering.contains(node) || *node == volume.node.id);
    view
}

/// Keeps the gauges up to date. Never ends.
pub(crate) async fn publish(store: Store) {
    let mut ticks = store.0.node.log.ticks(PUBLISH_EVERY);
    loop {
        ticks.tick().await;
        if let Ok(census) = store.0.census.recent(&store.0.node.log).await {
            for volume in store.volumes() {
                set_gauges(&census.status(volume, &volume.view()));
            }
        }
    }
}

fn set_gauges(status: &CollectionStatus) {
    for (name, value) in [
        ("stoa_storage_objects", status.objects),
        ("stoa_storage_bytes", status.bytes),
        ("stoa_storage_objects_under_replicated", status.under_replicated),
        ("stoa_storage_objects_sharing_a_region", status.sharing_a_region),
        ("stoa_storage_objects_unavailable", status.unavailable),
        ("stoa_storage_objects_lost", status.lost),
    ] {
        metrics::gauge!(name, "collection" => status.collection.name()).set(value as f64);
    }
}
