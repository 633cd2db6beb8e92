//! Webhooks for streams that lose media.

use live_core::failover::public_name;
use live_origin::registry::StreamFault;
use proto::id::StreamName;
use rooms_webhooks::Webhooks;
use tokio::sync::broadcast::{Receiver, error::RecvError};

/// Sends `stream_fault` for each fault, until the registry is gone.
pub(super) async fn report(mut faults: Receiver<StreamFault>, webhooks: Webhooks) {
    loop {
        match faults.recv().await {
            Ok(StreamFault { stream, stage, reason }) => {
                let stream = StreamName::from(public_name(stream.as_str()));
                webhooks.notify_stream_fault(&stream, stage.name(), &reason);
            }
            Err(RecvError::Lagged(missed)) => {
                metrics::counter!("stoa_live_fault_events_lost_total").increment(missed);
            }
            Err(RecvError::Closed) => return,
        }
    }
}
