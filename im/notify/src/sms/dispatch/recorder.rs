//! Reports on their way to the log, in batches.

use cluster_log::LogClient;
use state_chat::sms::{Report, Sms, SmsCommand};
use tokio::sync::mpsc;

use crate::carriers::Ack;

/// Most reports in one command. Their senders wait when as many are queued.
const REPORTS_MAX: usize = 256;

/// Takes reports, each with the acknowledgement that its carrier awaits.
pub(super) type Recorder = mpsc::Sender<(Report, Option<Ack>)>;

/// The future ends when every sender is dropped and all their reports are applied.
pub(super) fn start(log: LogClient) -> (Recorder, impl Future<Output = ()>) {
    let (recorder, mut pending): (Recorder, _) = mpsc::channel(REPORTS_MAX);
    let recording = async move {
        let mut batch = Vec::new();
        while pending.recv_many(&mut batch, REPORTS_MAX).await > 0 {
            let (reports, acks): (Vec<_>, Vec<_>) = batch.drain(..).unzip();
            if log.submit_until_applied::<Sms>(&SmsCommand::Record(reports)).await.is_ok() {
                acks.into_iter().flatten().for_each(Ack::confirm);
            }
        }
    };
    (recorder, recording)
}
