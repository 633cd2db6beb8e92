//! The decision whether the feature level may rise, from what the members have told.

use std::{collections::BTreeMap, time::Duration};

use cluster_mesh::Peers;
use proto::{id::NodeId, level::Level};
use tokio::time::Instant;

use crate::hello::Hello;

/// What the next level waits for.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Obstacle {
    #[error("this node belongs to no cluster yet")]
    NoMembers,
    #[error("node {} is not reached: start it or remove it", .0.0)]
    Unlinked(NodeId),
    #[error("node {} is linked but does not answer: look at its log", .0.0)]
    Silent(NodeId),
    #[error("node {} runs {program}, which knows no higher level: upgrade it", .node.0)]
    TooOld { node: NodeId, program: String },
    #[error("node {} holds the level: `stoa cluster level release` lets it rise", .0.0)]
    Held(NodeId),
    #[error("level {to} comes in {} h {} min, or with `stoa cluster level raise`", .minutes / 60, .minutes % 60)]
    Waiting { to: Level, minutes: u64 },
    #[error("no node knows a higher level")]
    Highest,
}

/// A member's answer over one connection.
struct MemberHello {
    hello: Hello,
    since: Instant,
}

/// What the members have told over their current connections.
#[derive(Default)]
pub(super) struct Readiness {
    members: Vec<NodeId>,
    links: Peers,
    hellos: BTreeMap<NodeId, MemberHello>,
}

impl Readiness {
    /// Forgets what was told over earlier connections: after a restart it may be another program.
    pub(super) fn set_links(&mut self, members: Vec<NodeId>, links: Peers) {
        self.hellos
            .retain(|node, _| members.contains(node) && links.get(node) == self.links.get(node));
        (self.members, self.links) = (members, links);
    }

    pub(super) fn tell(&mut self, now: Instant, node: NodeId, hello: Hello) {
        let since = self.hellos.get(&node).map_or(now, |member| member.since);
        self.hellos.insert(node, MemberHello { hello, since });
    }

    /// The level to raise to from `level`. A single node does not `wait`.
    pub(super) fn next(
        &self,
        now: Instant,
        level: Level,
        wait: Duration,
    ) -> Result<Level, Obstacle> {
        let hellos = self.members.iter().map(|node| match self.hellos.get(node) {
            Some(member) => Ok((*node, member)),
            None if self.links.contains_key(node) => Err(Obstacle::Silent(*node)),
            None => Err(Obstacle::Unlinked(*node)),
        });
        if !self.hellos.is_empty()
            && self.hellos.values().all(|member| member.hello.highest <= level)
        {
            return Err(Obstacle::Highest);
        }
        let hellos: Vec<_> = hellos.collect::<Result<_, _>>()?;
        let oldest = hellos.iter().min_by_key(|(_, member)| member.hello.highest);
        let (node, oldest) = oldest.ok_or(Obstacle::NoMembers)?;
        let to = oldest.hello.highest;
        if to <= level {
            return Err(Obstacle::TooOld { node: *node, program: oldest.hello.program.clone() });
        }
        self.no_holder()?;
        let since = hellos.iter().map(|(_, member)| member.since).max().unwrap_or(now);
        let left = wait.saturating_sub(now.saturating_duration_since(since));
        if hellos.len() > 1 && !left.is_zero() {
            return Err(Obstacle::Waiting { to, minutes: left.as_secs().div_ceil(60) });
        }
        Ok(to)
    }

    /// Fails if a member that has answered holds the level.
    pub(super) fn no_holder(&self) -> Result<(), Obstacle> {
        let holder = self.hellos.iter().find(|(_, member)| member.hello.is_held);
        holder.map_or(Ok(()), |(node, _)| Err(Obstacle::Held(*node)))
    }

    /// Whether a member's program serves below `floor`, and so is in no hurry to reach it.
    pub(super) fn serves_below(&self, node: NodeId, floor: Level) -> bool {
        self.hellos.get(&node).is_some_and(|member| member.hello.lowest < floor)
    }
}

#[cfg(test)]
mod tests {
    use super::{Duration, Hello, Instant, Level, NodeId, Obstacle, Readiness};
    use crate::clock;

    const DAY: Duration = Duration::from_hours(24);

    /// Node 2 knows `highest` and answers over connection `link`; node 1 knows level 5.
    fn poll(readiness: &mut Readiness, now: Instant, link: u64, highest: Option<u16>) {
        let hello = |highest| Hello { highest: Level(highest), ..Hello::default() };
        readiness.set_links(vec![NodeId(1), NodeId(2)], [(NodeId(1), 0), (NodeId(2), link)].into());
        readiness.tell(now, NodeId(1), hello(5));
        if let Some(highest) = highest {
            readiness.tell(now, NodeId(2), hello(highest));
        }
    }

    #[test]
    fn the_level_that_all_know_comes_after_a_day() {
        let (mut readiness, now) = (Readiness::default(), clock::instant());
        poll(&mut readiness, now, 1, Some(4));
        poll(&mut readiness, now + DAY / 2, 1, Some(4));
        let waiting = Obstacle::Waiting { to: Level(4), minutes: 720 };
        assert_eq!(readiness.next(now + DAY / 2, Level(2), DAY), Err(waiting));
        assert_eq!(readiness.next(now + DAY, Level(2), DAY), Ok(Level(4)));
    }

    #[test]
    fn a_new_connection_forgets_the_answer_and_restarts_the_day() {
        let (mut readiness, now) = (Readiness::default(), clock::instant());
        poll(&mut readiness, now, 1, Some(5));
        poll(&mut readiness, now + DAY, 2, None);
        assert_eq!(readiness.next(now + DAY, Level(4), DAY), Err(Obstacle::Silent(NodeId(2))));
        poll(&mut readiness, now + DAY, 2, Some(5));
        let waiting = Obstacle::Waiting { to: Level(5), minutes: 1440 };
        assert_eq!(readiness.next(now + DAY, Level(4), DAY), Err(waiting));
    }
}
