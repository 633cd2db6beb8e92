//! Entries of the outbox as objects of JSON Lines. Pure.

use aws_lc_rs::digest::{SHA256, digest};
use state_machine::{
    dates::{day_of, rfc3339},
    outbox::{Ack, Entry},
};

use crate::body;

/// Consecutive events of one day.
pub(super) struct Object {
    pub(super) path: String,
    pub(super) lines: Vec<u8>,
    /// What leaves the outbox once it is written.
    pub(super) acks: Vec<Ack>,
}

/// The objects below `folder` that hold these entries, in their order.
pub(super) fn objects(folder: &str, entries: &[Entry]) -> Vec<Object> {
    let day = |entry: &Entry| day_of(entry.webhook.created_at);
    let days = entries.chunk_by(|one, next| day(one) == day(next));
    days.filter_map(|entries| object(folder, entries)).collect()
}

fn object(folder: &str, entries: &[Entry]) -> Option<Object> {
    let mut lines = Vec::new();
    let mut acks = Vec::new();
    for Entry { sequence, dropped_before, webhook } in entries {
        let line = body::encode(webhook, *dropped_before);
        acks.push(Ack { sequence: *sequence, is_accepted: line.is_ok() });
        if let Ok(line) = line {
            lines.extend(line);
            lines.push(b'\n');
        }
    }

    let began_at = rfc3339(entries.first()?.webhook.created_at);
    let (date, time) = began_at.split_once('T')?;
    let time = time.get(.."00:00:00".len())?.replace(':', "");
    // A node that has lost its lease may still write. Named by its content, its object cannot
    // replace one that holds more.
    let hash = hex::encode(digest(&SHA256, &lines).as_ref().first_chunk::<8>()?);

    let path = format!("{folder}/{date}/{time}-{hash}.jsonl");
    Some(Object { path: path.trim_start_matches('/').to_owned(), lines, acks })
}

#[cfg(test)]
mod tests {
    use proto::time::LogTime;
    use serde_json::Value;
    use state_machine::outbox::{Entry, Webhook};

    use super::objects;
    use crate::body;

    fn entry(sequence: u64, at_ms: u64, dropped_before: u32) -> Entry {
        let payload = body::stream_fault(&"s".into(), "hls", "two\nlines");
        let webhook = Webhook { id: sequence, created_at: LogTime(at_ms), payload };
        Entry { sequence, dropped_before, webhook }
    }

    #[test]
    fn each_day_has_its_objects_and_each_event_one_line() {
        let entries = [entry(1, 86_398_500, 0), entry(2, 86_399_999, 3), entry(3, 86_400_000, 0)];
        let days = objects("events", &entries);
        let [first, second] = days.as_slice() else { panic!("two days") };
        assert!(first.path.starts_with("events/1970-01-01/235958-"), "{}", first.path);
        assert!(second.path.starts_with("events/1970-01-02/000000-"), "{}", second.path);

        let text = str::from_utf8(&first.lines).unwrap();
        let lines: Vec<Value> = text.lines().map(|it| serde_json::from_str(it).unwrap()).collect();
        assert_eq!(lines.len(), 2);
        assert_eq!(lines[1]["id"], "EV_0000000000000002");
        assert_eq!(lines[1]["numDropped"], 3);
    }

    #[test]
    fn an_object_replaces_only_one_with_the_same_events() {
        let path = |entries: &[Entry]| objects("", entries).remove(0).path;
        let entries = [entry(1, 0, 0), entry(2, 0, 0)];
        assert_eq!(path(&entries), path(&entries));
        assert_ne!(path(&entries), path(&entries[..1]));
        assert!(path(&entries).starts_with("1970-01-01/"));
    }
}
