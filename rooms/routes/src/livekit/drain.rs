//! The wait of a stopping node for its participants to be gone.

use std::time::Duration;

use rooms_signal::node_api::ControlLoopRequest;
use tokio::sync::oneshot;

use crate::GatewayState;

/// Two health checks of a load balancer: a client that is sent away sooner may be sent back.
const HEALTH_CHECKS: Duration = Duration::from_secs(5);

/// Has the node hand its participants to other nodes, if any can take them, and ends when it has
/// none left. `budget` is how long the caller will wait.
pub async fn until_empty(shared: &GatewayState, budget: Duration) {
    let (reply, empty) = oneshot::channel();
    let start_after = HEALTH_CHECKS.min(budget / 4);
    if shared.requests.send(ControlLoopRequest::Drain { start_after, reply }).await.is_ok() {
        // A node that dropped the reply has no participants either.
        let _ = empty.await;
    }
}
