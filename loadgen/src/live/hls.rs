//! HLS players: each fetches the playlist and its newest segment once per segment duration.

use std::{
    cell::RefCell,
    net::SocketAddr,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use anyhow::{Context as _, Result, bail};
use socket2::SockRef;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _, Interest},
    net::TcpStream,
    task::JoinSet,
    time::{Duration, sleep},
};

use super::players::{ReceivedBytes, THROW_AWAY};

/// Segment duration in seconds, also configured on the other server.
pub(super) const SEGMENT_S: u64 = 2;
/// Longest head of an answer that is understood.
const HEAD_BYTES_MAX: usize = 8_192;
/// Most of a segment that is dropped at once.
const AT_ONCE_MAX: usize = 1024 * 1024;

/// Some players, each a task.
pub(super) struct Players {
    tasks: JoinSet<Result<()>>,
    bytes: Vec<Arc<AtomicU64>>,
}

impl Players {
    /// Starts `count` players of a playlist, evenly over the time of a segment.
    pub(super) fn start(address: SocketAddr, playlist: &str, count: usize) -> Self {
        let (mut tasks, mut all) = (JoinSet::new(), Vec::new());
        let apart = Duration::from_secs(SEGMENT_S) / u32::try_from(count.max(1)).unwrap_or(1);
        for number in 0..u32::try_from(count).unwrap_or(u32::MAX) {
            let (bytes, playlist) = (Arc::new(AtomicU64::new(0)), playlist.to_owned());
            all.push(Arc::clone(&bytes));
            tasks.spawn(async move {
                sleep(apart * number).await;
                play(address, playlist, &bytes).await
            });
        }
        Self { tasks, bytes: all }
    }

    /// Lets them play for so long.
    pub(super) async fn watch(&mut self, time: Duration) -> Result<ReceivedBytes> {
        let read = |all: &[Arc<AtomicU64>]| -> Vec<u64> {
            all.iter().map(|bytes| bytes.load(Ordering::Relaxed)).collect()
        };
        let before = read(&self.bytes);
        tokio::select! {
            () = sleep(time) => {}
            Some(ended) = self.tasks.join_next() => {
                ended??;
                bail!("a player stopped");
            }
        }
        let after = read(&self.bytes);
        let came = after.into_iter().zip(before).map(|(after, before)| after - before);
        Ok(ReceivedBytes { all: came.clone().sum(), least: came.min().unwrap_or(0) })
    }
}

async fn play(address: SocketAddr, mut playlist: String, bytes: &AtomicU64) -> Result<()> {
    let socket = TcpStream::connect(address).await.context("a player cannot connect")?;
    let mut connection = Connection { socket };
    let mut newest = String::new();
    loop {
        let text = connection.text(&playlist, bytes).await?;
        let last = text.lines().rfind(|line| !line.is_empty() && !line.starts_with('#'));
        let last = last.with_context(|| format!("nothing in {playlist}: {text}"))?;
        let last = beside(&playlist, last);
        if text.contains("#EXT-X-STREAM-INF") {
            playlist = last;
            continue;
        }
        if last != newest {
            connection.drop_file(&last, bytes).await?;
            newest = last;
        }
        sleep(Duration::from_secs(SEGMENT_S)).await;
    }
}

/// What a playlist means by a relative address.
fn beside(playlist: &str, name: &str) -> String {
    if name.starts_with('/') {
        return name.to_owned();
    }
    let folder = playlist.split('?').next().and_then(|path| path.rsplit_once('/'));
    format!("{}/{name}", folder.map_or("", |(folder, _)| folder))
}

/// A connection that is kept.
struct Connection {
    socket: TcpStream,
}

thread_local! {
    /// Where the kernel would put what it drops. One for each player would cost more than all that
    /// they do.
    static SCRAP: RefCell<Vec<u8>> = RefCell::new(Vec::with_capacity(AT_ONCE_MAX));
}

impl Connection {
    async fn text(&mut self, path: &str, bytes: &AtomicU64) -> Result<String> {
        let (mut body, length) = self.ask(path).await?;
        bytes.fetch_add(length as u64, Ordering::Relaxed);
        while body.len() < length {
            if self.socket.read_buf(&mut body).await? == 0 {
                bail!("the server hung up within {path}");
            }
        }
        Ok(String::from_utf8(body)?)
    }

    async fn drop_file(&mut self, path: &str, bytes: &AtomicU64) -> Result<()> {
        let (begun, length) = self.ask(path).await?;
        let mut left = length.saturating_sub(begun.len());
        bytes.fetch_add(begun.len() as u64, Ordering::Relaxed);
        while left > 0 {
            let socket = &self.socket;
            let most = left.min(AT_ONCE_MAX);
            let dropped = socket.async_io(Interest::READABLE, || {
                SCRAP.with_borrow_mut(|scrap| {
                    let scrap = scrap.spare_capacity_mut().get_mut(..most).unwrap_or_default();
                    SockRef::from(socket).recv_with_flags(scrap, THROW_AWAY)
                })
            });
            let count = dropped.await?;
            if count == 0 {
                bail!("the server hung up within {path}");
            }
            left -= count;
            bytes.fetch_add(count as u64, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Requests a file. Returns the body bytes that arrived with the headers, and the body's
    /// length.
    async fn ask(&mut self, path: &str) -> Result<(Vec<u8>, usize)> {
        let ask = format!("GET {path} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n");
        self.socket.write_all(ask.as_bytes()).await?;
        let mut head = Vec::with_capacity(HEAD_BYTES_MAX);
        let end = loop {
            if self.socket.read_buf(&mut head).await? == 0 || head.len() > HEAD_BYTES_MAX {
                bail!("no answer for {path}");
            }
            if let Some(at) = head.windows(4).position(|four| four == b"\r\n\r\n") {
                break at + 4;
            }
        };
        let body = head.split_off(end);
        let head = String::from_utf8(head)?.to_ascii_lowercase();
        let length = head.lines().find_map(|line| line.strip_prefix("content-length:"));
        match length {
            Some(length) if head.starts_with("http/1.1 200") => Ok((body, length.trim().parse()?)),
            _ => bail!("{path}: {head}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::beside;

    #[test]
    fn names_in_a_playlist_lie_beside_it() {
        assert_eq!(beside("/live/film.m3u8?a=b/c", "film/index.m3u8"), "/live/film/index.m3u8");
        assert_eq!(beside("/live/film.m3u8", "/elsewhere"), "/elsewhere");
    }
}
