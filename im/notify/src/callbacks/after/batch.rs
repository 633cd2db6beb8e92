//! The body of an after-callback: the first events of one queue. Pure.

use proto::{
    im::{ConversationId, Sequence},
    store::View,
    time::LogTime,
};
use serde_json::{Value, json};
use state_chat::{
    callbacks,
    callbacks::{Ack, Entry, Front, SubscriptionId},
    model::{Answer, Query, QueryKind},
};

use crate::callbacks::{
    client::{Request, fields_of},
    wire::{self, Wire},
};

/// A request has no more events than fit into this, but at least one. Express takes 100 KiB.
const EVENTS_BYTES_MAX: usize = 96 << 10;

/// A request, and its acknowledgement.
pub(super) struct Batch {
    pub(super) request: Request,
    pub(super) ack: Ack,
    pub(super) count: u64,
}

/// Reads the events of a subscription.
pub(super) struct Reader<'a> {
    pub(super) rows: &'a dyn View,
    pub(super) now: LogTime,
    pub(super) wire: &'a Wire,
    pub(super) id: SubscriptionId,
}

impl Reader<'_> {
    /// At most `limit` events of a queue; `None`: it is empty.
    pub(super) fn batch(&self, queue: String, limit: usize) -> Option<Batch> {
        let Front { mut dropped, entries } = callbacks::front(self.rows, self.id, &queue, limit);
        let (mut events, mut bytes) = (Vec::new(), 0);
        for entry in &entries {
            let event = self.event(entry, std::mem::take(&mut dropped));
            bytes += event.to_string().len() + 1;
            if bytes > EVENTS_BYTES_MAX && !events.is_empty() {
                break;
            }
            events.push(event);
        }
        let (first, last) = (entries.first()?, entries.get(events.len().checked_sub(1)?)?);
        let dropped_total = callbacks::backlog(self.rows, self.id).dropped;
        let request = Request {
            id: format!("CB_{:x}_{}_{}", self.id.0, first.number, last.number),
            event: "events".to_owned(),
            fields: fields_of(json!({ "events": events, "droppedTotal": dropped_total })),
        };
        let count = last.position - first.position + 1;
        Some(Batch { request, ack: Ack { queue, position: last.position }, count })
    }

    fn event(&self, entry: &Entry, dropped: u64) -> Value {
        let Entry { number, previous, at, payload, .. } = entry;
        let event_id = |number: u64| format!("EV_{:x}_{number}", self.id.0);
        let mut fields = fields_of(serde_json::from_str(&payload.fields).unwrap_or_default());
        if let Some(cmid) = fields.get_mut("cmid") {
            // The outbox has its bytes as numbers.
            let key = serde_json::from_value(cmid.take()).ok();
            *cmid = key.map_or(Value::Null, wire::cmid);
        }
        let message = payload.message.as_ref();
        fields.extend(fields_of(json!({
            "id": event_id(*number),
            "event": payload.kind.name(),
            "at": at.0.to_string(),
            "previous": previous.map(event_id),
            "dropped": dropped,
            "seq": message.map(|(_, seq)| seq.0.to_string()),
            "message": message.and_then(|(conversation, seq)| self.message(conversation, *seq)),
        })));
        Value::Object(fields)
    }

    /// The message as it stands, unless it is gone with its conversation or by retention.
    fn message(&self, conversation: &ConversationId, seq: Sequence) -> Option<Value> {
        let query = Query { viewer: None, kind: QueryKind::Message(conversation.clone(), seq) };
        let Ok(Answer::Message(message)) = state_chat::query(self.rows, self.now, &query) else {
            return None;
        };
        Some(json!(self.wire.stored(self.rows, &message)))
    }
}
