//! The calls of `PerformRpc` that wait on this node for a participant's answer.

use std::collections::HashMap;

use bytes::Bytes;
use parking_lot::Mutex;
use proto::id::Identity;
use state_calls::agents::id_from;
use tokio::sync::mpsc;

/// Most calls of back ends that wait on one node.
const RPCS_MAX: usize = 4_096;
/// What the made-up identities of such calls begin with.
const RPC_CALLER_PREFIX: &str = "RPC_";
/// A call gets an acknowledgement and a response; what does not fit beside them is dropped.
const RPC_PACKETS_MAX: usize = 4;

/// The waiting calls.
#[derive(Debug, Default)]
pub struct BackEndRpcs {
    /// By the made-up identity of the caller, which only the callee learns.
    rpcs: Mutex<HashMap<Identity, mpsc::Sender<Bytes>>>,
}

/// A back end's call of a participant's method. Dropping it ends the wait.
pub(crate) struct PendingRpc<'a> {
    registry: &'a BackEndRpcs,
    /// The identity to call from.
    pub(crate) caller: Identity,
    /// The data packets that are sent to that identity.
    pub(crate) packets: mpsc::Receiver<Bytes>,
}

impl Drop for PendingRpc<'_> {
    fn drop(&mut self) {
        self.registry.rpcs.lock().remove(&self.caller);
    }
}

impl BackEndRpcs {
    /// Whether this identity is that of such a call.
    pub fn has_caller(&self, identity: &Identity) -> bool {
        self.rpcs.lock().contains_key(identity)
    }

    /// Begins a back end's call; `None` if too many wait.
    pub(crate) fn begin(&self) -> Option<PendingRpc<'_>> {
        let mut rpcs = self.rpcs.lock();
        if rpcs.len() >= RPCS_MAX {
            metrics::counter!("stoa_gateway_requests_refused_total").increment(1);
            return None;
        }

        let caller = Identity::from(id_from(RPC_CALLER_PREFIX, rand::random()));
        let (sender, packets) = mpsc::channel(RPC_PACKETS_MAX);
        rpcs.insert(caller.clone(), sender);
        Some(PendingRpc { registry: self, caller, packets })
    }

    /// Hands a data packet to the call that it is addressed to, and says whether there is one.
    pub fn answer(&self, to: &[Identity], packet: &Bytes) -> bool {
        let [caller] = to else { return false };
        if !caller.as_str().starts_with(RPC_CALLER_PREFIX) {
            return false;
        }
        let rpcs = self.rpcs.lock();
        let Some(call) = rpcs.get(caller) else { return false };
        // A copy: the packet counts against its sender for as long as it exists.
        let _ = call.try_send(Bytes::copy_from_slice(packet));
        true
    }
}
