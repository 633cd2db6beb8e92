//! RTMP pull client.

use std::{fmt, io, net::SocketAddr, time::Duration};

use live_core::{
    flv::FlvError,
    media::Demuxed,
    rtmp::{Client, ClientEvent, RtmpError, Target},
};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    time::timeout,
};

use crate::connect::{Dialer, TcpOrTls};

/// A server of which nothing comes for this long, or that takes nothing, has gone.
const SILENT_FOR_MAX: Duration = Duration::from_secs(15);
/// Bytes read at once.
const READ_BYTES: usize = 64 * 1024;

/// Why another server's stream cannot be played, or no further. Messages are human-readable and
/// omit the stream's key.
#[derive(Debug, thiserror::Error)]
pub enum PlayError {
    /// The connection does not come up, or broke.
    #[error("{0}")]
    Io(#[from] io::Error),
    /// The server refused, or does not speak RTMP as we know it.
    #[error(transparent)]
    Rtmp(#[from] RtmpError),
    /// The server timed out.
    #[error("the server has been silent for 15 s")]
    Silent,
}

/// One stream that another server sends.
pub struct Player {
    client: Client,
    pipe: Box<dyn TcpOrTls>,
    buffer: Vec<u8>,
}

impl Player {
    /// Asks a server for a stream, at one of the addresses that its name stands for.
    ///
    /// # Errors
    /// [`PlayError::Io`]: no connection comes up.
    pub async fn open(dialer: &Dialer, from: Target, at: &[SocketAddr]) -> Result<Self, PlayError> {
        let pipe = dialer.dial(&from.host, at, from.tls).await?;
        Ok(Self { client: Client::play(from), pipe, buffer: vec![0; READ_BYTES] })
    }

    /// The next piece; `None`: the server says that the stream has ended.
    ///
    /// # Errors
    /// [`PlayError`]; nothing more comes then.
    pub async fn next(&mut self) -> Result<Option<Demuxed>, PlayError> {
        loop {
            while let Some(event) = self.client.poll_event()? {
                match event {
                    ClientEvent::Ready => {}
                    ClientEvent::Unit(unit) => return Ok(Some(Demuxed::Unit(unit))),
                    ClientEvent::LegacyAudio(audio) => {
                        return Ok(Some(Demuxed::LegacyAudio(audio)));
                    }
                    ClientEvent::Ended => return Ok(None),
                }
            }
            let count = timeout(SILENT_FOR_MAX, self.talk()).await;
            let count = count.map_err(|_| PlayError::Silent)??;
            let heard = self.buffer.get(..count).filter(|heard| !heard.is_empty());
            self.client.handle_input(heard.ok_or_else(closed)?);
        }
    }

    /// Why the stream's audio, or else its rotation, is not passed on, if it is not.
    #[must_use]
    pub fn left_out(&self) -> Option<FlvError> {
        self.client.left_out()
    }

    /// Sends pending output, then reads; returns the number of bytes read.
    async fn talk(&mut self) -> io::Result<usize> {
        while let Some(bytes) = self.client.poll_output() {
            self.pipe.write_all(&bytes).await?;
        }
        self.pipe.flush().await?;
        self.pipe.read(&mut self.buffer).await
    }
}

impl fmt::Debug for Player {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Player").finish_non_exhaustive()
    }
}

fn closed() -> io::Error {
    io::Error::new(io::ErrorKind::UnexpectedEof, "the server closed the connection")
}
