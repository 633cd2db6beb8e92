//! Hot HLS segments as in-memory files, which the kernel sends to any number of viewers zero-copy.

use std::{
    collections::VecDeque,
    fs::File,
    io::{self, Write as _},
    sync::Arc,
};

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use rustix::fs::{MemfdFlags, memfd_create};

/// Files of one stream that are remembered, those last asked for. Each that becomes one takes a
/// descriptor, and its memory twice.
const REMEMBERED_MAX: usize = 8;
/// Requests for a segment before it becomes a file. Behind a cache this is not reached; each
/// further viewer saves a copy.
const ASKED_MIN: u32 = 4;
/// Smaller ones are quickly copied.
const BYTES_MIN: usize = 32 * 1024;

/// The recently requested segments of one stream.
#[derive(Debug, Default)]
pub(super) struct HotSegments(Mutex<VecDeque<SegmentDemand>>);

#[derive(Debug)]
struct SegmentDemand {
    name: String,
    times: u32,
    file: Option<Arc<File>>,
}

impl HotSegments {
    /// Counts a request for a segment, and returns its file if it is hot.
    pub(super) fn file(&self, name: &str, bytes: &Bytes) -> Option<Arc<File>> {
        if bytes.len() < BYTES_MIN {
            return None;
        }
        let mut all = self.locked();
        let place = all.iter().position(|asked| asked.name == name);
        let mut asked = place
            .and_then(|place| all.remove(place))
            .unwrap_or_else(|| SegmentDemand { name: name.to_owned(), times: 0, file: None });
        asked.times = asked.times.saturating_add(1);
        let (is_due, file) = (asked.times == ASKED_MIN, asked.file.clone());
        if all.len() >= REMEMBERED_MAX {
            all.pop_front();
        }
        all.push_back(asked);
        drop(all);
        if !is_due {
            return file;
        }
        // Concurrent requests get a copy meanwhile.
        let made = make(bytes).map(Arc::new);
        let made = made
            .inspect_err(|error| tracing::debug!(%error, "cannot create in-memory segment file"))
            .ok()?;
        if let Some(asked) = self.locked().iter_mut().find(|asked| asked.name == name) {
            asked.file = Some(Arc::clone(&made));
        }
        Some(made)
    }

    /// Frees memory and descriptors once the stream has no viewers.
    pub(super) fn forget(&self) {
        self.locked().clear();
    }

    fn locked(&self) -> MutexGuard<'_, VecDeque<SegmentDemand>> {
        self.0.lock()
    }
}

fn make(bytes: &[u8]) -> io::Result<File> {
    let mut file = File::from(memfd_create("stoa-hls", MemfdFlags::CLOEXEC)?);
    file.write_all(bytes)?;
    Ok(file)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::FileExt as _;

    use super::*;

    #[test]
    fn what_many_ask_for_becomes_a_file_until_others_are_asked_for() {
        let (wanted, bytes) = (HotSegments::default(), Bytes::from(vec![7; BYTES_MIN]));
        let times = |name: &str, count| -> Vec<bool> {
            (0..count).map(|_| wanted.file(name, &bytes).is_some()).collect()
        };
        assert_eq!(times("1", 5), [false, false, false, true, true]);
        let mut read = vec![0; BYTES_MIN];
        wanted.file("1", &bytes).unwrap().read_exact_at(&mut read, 0).unwrap();
        assert_eq!(read, bytes);
        for other in 2..=REMEMBERED_MAX {
            assert_eq!(times(&other.to_string(), 1), [false]);
        }
        assert_eq!(times("1", 1), [true], "it was asked for last");
        for other in 0..REMEMBERED_MAX {
            assert_eq!(times(&format!("x{other}"), 1), [false]);
        }
        assert_eq!(times("1", 1), [false]);
        assert!((0..9).all(|_| wanted.file("small", &bytes.slice(1..)).is_none()));
    }
}
