//! The choice of a member's address, from what is stored, what it advertises and where its packets
//! come from. Pure.
//!
//! The types cross the mesh between different programs, so their fields never change.

use std::net::SocketAddr;

use serde::{Deserialize, Serialize};

use crate::member::Member;

/// The addresses that a node gives for itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Advertised {
    /// Those of its configuration, or else of its machine.
    pub member: Member,
    /// The operator chose the mesh address. Otherwise it yields to a stored one that works.
    pub is_address_configured: bool,
    /// The operator chose the URL. Otherwise it only follows the mesh address.
    pub is_http_configured: bool,
}

/// Where a running member is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Location {
    /// What the membership had when the member was located.
    pub stored: Member,
    /// What it should have.
    pub actual: Member,
    /// Set if the member answers at no address that could be stored.
    pub unreached: Option<UnreachedAddress>,
}

/// A member has a link, and does not answer at its address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnreachedAddress {
    /// Where it should answer.
    pub expected: String,
    /// Where its packets come from.
    pub source: String,
}

impl Advertised {
    /// The addresses that may be stored for a member whose link comes from `source`, the best
    /// first.
    pub(crate) fn candidates(&self, stored: &Member, source: SocketAddr) -> Vec<String> {
        let own = &self.member.address;
        if self.is_address_configured {
            return vec![own.clone()];
        }

        let mut candidates = vec![stored.address.clone()];
        // A name is an operator's choice, and will resolve to the new address soon.
        if stored.address.parse::<SocketAddr>().is_err() && split(&stored.address).is_some() {
            return candidates;
        }
        candidates.push(own.clone());
        // Another port is a mapping by NAT, which ends with the link.
        if split(own).is_some_and(|(_, port)| port == source.port()) {
            candidates.push(source.to_string());
        }
        candidates.dedup();
        candidates
    }

    /// The location of a member that answers at `address`.
    pub(crate) fn found_at(&self, stored: &Member, address: String) -> Location {
        let http = if self.is_http_configured {
            self.member.http.clone()
        } else {
            self.moved_http(stored, &address).unwrap_or_else(|| stored.http.clone())
        };
        Location { stored: stored.clone(), actual: Member { address, http }, unreached: None }
    }

    /// The location of a member that answers at none of its candidates.
    pub(crate) fn not_found(&self, stored: &Member, source: SocketAddr) -> Location {
        let expected = if self.is_address_configured { &self.member } else { stored };
        let unreached =
            UnreachedAddress { expected: expected.address.clone(), source: source.to_string() };
        Location { unreached: Some(unreached), ..self.found_at(stored, stored.address.clone()) }
    }

    /// A plain URL at the old mesh host moves along. Any other is a proxy's, and stays.
    fn moved_http(&self, stored: &Member, address: &str) -> Option<String> {
        let (old_host, _) = split(&stored.address).filter(|_| address != stored.address)?;
        let (http_host, _) = split(stored.http.strip_prefix("http://")?)?;
        let (new_host, _) = split(address)?;
        let (_, port) = split(&self.member.http)?;
        (http_host == old_host).then(|| format!("http://{new_host}:{port}"))
    }
}

impl Location {
    /// The mesh address at which the member is.
    #[must_use]
    pub fn address(&self) -> String {
        self.unreached.as_ref().map_or(&self.actual.address, |unreached| &unreached.source).clone()
    }

    pub(crate) fn has_moved(&self) -> bool {
        self.actual != self.stored
    }

    pub(crate) fn is_settled(&self) -> bool {
        !self.has_moved() && self.unreached.is_none()
    }

    /// A sentence for operators while the membership is wrong about this member.
    #[must_use]
    pub fn warning(&self, node: u16) -> Option<String> {
        if let Some(UnreachedAddress { expected, source }) = &self.unreached {
            return Some(format!(
                "Node {node} has a link from {source}, and does not answer at {expected}: correct its cluster.address, the name or the firewall."
            ));
        }
        let Self { stored, actual, .. } = self;
        let (is, was) = if actual.address == stored.address {
            (&actual.http, &stored.http)
        } else {
            (&actual.address, &stored.address)
        };
        self.has_moved().then(|| {
            format!("Node {node} is at {is}; the cluster has {was:?} until a leader stores that.")
        })
    }
}

/// What comes before the port, and the port.
fn split(address: &str) -> Option<(&str, u16)> {
    let (host, port) = address.rsplit_once(':')?;
    Some((host, port.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::{Advertised, Member};

    fn member(address: &str, http: &str) -> Member {
        Member { address: address.into(), http: http.into() }
    }

    fn guessed() -> Advertised {
        let member = member("10.0.0.2:7890", "http://10.0.0.2:7880");
        Advertised { member, is_address_configured: false, is_http_configured: false }
    }

    #[test]
    fn an_operators_address_comes_before_the_machines() {
        let candidates = |advertised: &Advertised, stored, source: &str| {
            advertised.candidates(&member(stored, ""), source.parse().unwrap()).join(" ")
        };
        for (stored, source, expected) in [
            ("10.0.0.1:7890", "10.1.0.2:7890", "10.0.0.1:7890 10.0.0.2:7890 10.1.0.2:7890"),
            ("10.0.0.1:7890", "10.1.0.2:40000", "10.0.0.1:7890 10.0.0.2:7890"),
            ("a.internal:7890", "10.0.0.2:7890", "a.internal:7890"),
        ] {
            assert_eq!(candidates(&guessed(), stored, source), expected);
        }
        let configured = Advertised { is_address_configured: true, ..guessed() };
        assert_eq!(candidates(&configured, "a.internal:7890", "10.1.0.2:7890"), "10.0.0.2:7890");
    }

    #[test]
    fn a_url_follows_its_node_unless_it_is_a_proxys() {
        let http = |advertised: &Advertised, stored, address: &str| {
            advertised.found_at(&member("10.0.0.1:7890", stored), address.into()).actual.http
        };
        for (stored, address, expected) in [
            ("http://10.0.0.1:7880", "[fd00::2]:7890", "http://[fd00::2]:7880"),
            ("http://10.0.0.1:8080", "10.0.0.1:7890", "http://10.0.0.1:8080"),
            ("https://a.example.org", "10.0.0.2:7890", "https://a.example.org"),
            ("http://proxy:80", "10.0.0.2:7890", "http://proxy:80"),
        ] {
            assert_eq!(http(&guessed(), stored, address), expected);
        }
        let configured = Advertised { is_http_configured: true, ..guessed() };
        assert_eq!(http(&configured, "https://old", "10.0.0.1:7890"), "http://10.0.0.2:7880");
    }

    #[test]
    fn an_address_at_which_the_member_does_not_answer_is_reported_and_not_stored() {
        let stored = member("10.0.0.1:7890", "");
        let configured = Advertised { is_address_configured: true, ..guessed() };
        let location = configured.not_found(&stored, "10.0.0.3:7890".parse().unwrap());
        assert_eq!((&location.actual, &*location.address()), (&stored, "10.0.0.3:7890"));
        assert!(location.warning(2).unwrap().contains("does not answer at 10.0.0.2:7890"));
    }
}
