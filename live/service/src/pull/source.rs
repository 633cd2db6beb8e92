//! Pull source URLs, their requests, and the private-address check against SSRF.

use std::{fmt, io, net::SocketAddr, str::FromStr, time::Duration};

use bytes::Bytes;
use live_core::{
    flv::{Demuxer, FlvError},
    hls::PlaylistError,
    mp4::{Mp4Demuxers, UnplayableFile},
    rtmp::{Target, TargetError},
    ts::TsError,
};
use live_origin::{
    Dialer,
    registry::StreamError,
    rtmp::{self, PlayError},
    rtsp::{self, RtspError},
};
use platform_outbound::{GuardedClient, PrivateAddress, Reach, ResolveError};
use reqwest::{Method, Response, StatusCode, Url, header};
use tokio::time::timeout;

use super::{
    PullProgress,
    hls::HlsReader,
    mp4_file::Mp4Reader,
    reader::{PullInput, PullReader},
    remote_file::RemoteFile,
    watchdog::FRAMELESS_FOR_MAX,
};

/// A server must be connected and answer within this time.
const CONNECTS_WITHIN: Duration = Duration::from_secs(10);
/// A server that sends nothing for this long has gone.
const SILENT_FOR_MAX: Duration = Duration::from_secs(15);
/// Most redirects followed.
const REDIRECTS_MAX: usize = 5;
/// Longest address.
const URL_BYTES_MAX: usize = 2_048;
const NO_SOURCE: &str = "source is neither rtmp://, rtmps://, rtsp://, rtsps:// nor an \
                         http:// or https:// address of a .flv, .m3u8 or .mp4, without name and password";
const UNESCAPED_PASSWORD: &str =
    "source is no URL; in a password, write %23 for #, %2F for / and %3F for ?";

/// The address of a stream of another server. What it prints is without the stream's name and what
/// follows: that is most often a secret.
#[derive(Clone, PartialEq, Eq)]
pub struct PullUrl {
    pub(super) url: String,
    way: PullProtocol,
}

#[derive(Clone, PartialEq, Eq)]
enum PullProtocol {
    Rtmp(Target),
    Flv(Url),
    Hls(Url),
    Mp4(Url),
    Rtsp(Url),
}

/// Why a pull failed. Messages are user-facing and contain no secrets.
#[derive(Debug, thiserror::Error)]
pub enum PullError {
    #[error(
        "the address resolves to this machine or a private network; live.pull_private_networks allows it"
    )]
    PrivateAddress,
    #[error("host name does not resolve: {0}")]
    Name(#[source] io::Error),
    #[error(transparent)]
    Play(#[from] PlayError),
    #[error(transparent)]
    Rtsp(#[from] RtspError),
    #[error("{}", platform_outbound::explain(.0))]
    Http(reqwest::Error),
    #[error("the server answers {0}")]
    Status(StatusCode),
    #[error("the server answers {1} for {0}")]
    Unavailable(&'static str, StatusCode),
    #[error("{0} of the source has more than {1} bytes")]
    TooLarge(&'static str, usize),
    #[error("the source's key does not decrypt its segment")]
    WrongKey,
    #[error("the server has sent nothing for {} s", SILENT_FOR_MAX.as_secs())]
    Silent,
    #[error("could not follow the server's redirects")]
    Redirected,
    #[error(transparent)]
    Flv(#[from] FlvError),
    #[error(transparent)]
    Playlist(#[from] PlaylistError),
    #[error(transparent)]
    Segment(#[from] TsError),
    #[error(transparent)]
    File(#[from] UnplayableFile),
    #[error("the file cannot be read: {0}")]
    Read(#[source] io::Error),
    #[error("the file needs a server that states its length and answers range requests")]
    NoRanges,
    #[error("the download breaks off, or the file has changed")]
    CutOff,
    #[error("the source stream has ended")]
    Ended,
    #[error("the playlist has no new segments")]
    Stalled,
    #[error("frames of the source have stayed away for {} s", FRAMELESS_FOR_MAX.as_secs())]
    NoFrames,
    #[error(transparent)]
    Refused(#[from] StreamError),
    #[error("another publisher has taken the stream over")]
    TakenOver,
}

impl PullError {
    /// Whether the source has answered, but with something that cannot be played.
    pub(super) const fn is_about_format(&self) -> bool {
        matches!(
            self,
            Self::Flv(_)
                | Self::Playlist(_)
                | Self::Segment(_)
                | Self::File(_)
                | Self::TooLarge(..)
        )
    }
}

impl From<reqwest::Error> for PullError {
    fn from(error: reqwest::Error) -> Self {
        match ResolveError::behind(&error) {
            Some(ResolveError::Private(_)) => Self::PrivateAddress,
            Some(ResolveError::Unknown(cause)) => Self::Name(io::Error::other(cause.to_string())),
            None => Self::Http(error.without_url()),
        }
    }
}

impl FromStr for PullUrl {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let way = match text.parse::<Target>() {
            Ok(target) => PullProtocol::Rtmp(target),
            Err(TargetError::Scheme) => by_url(text)?,
            Err(TargetError::Host | TargetError::Stream | TargetError::Text) => {
                return Err("source is not like rtmp://host/application/stream");
            }
        };
        Ok(Self { url: text.to_owned(), way })
    }
}

/// Reads a URL that has a host and is not too long.
fn read_url(text: &str) -> Option<Url> {
    text.parse().ok().filter(|_| text.len() <= URL_BYTES_MAX).filter(Url::has_host)
}

/// Whether it is one of HTTP or HTTPS, without a name and a password.
fn is_web(url: &Url) -> bool {
    matches!(url.scheme(), "http" | "https")
        && url.username().is_empty()
        && url.password().is_none()
}

fn by_url(text: &str) -> Result<PullProtocol, &'static str> {
    let may_be_password = proto::egress::Target { url: text.into() }.may_have_unescaped_password();
    let url = read_url(text).ok_or(if may_be_password { UNESCAPED_PASSWORD } else { NO_SOURCE })?;
    match url.scheme() {
        // Cameras want a name and a password.
        "rtsp" | "rtsps" => Ok(PullProtocol::Rtsp(url)),
        _ if is_web(&url) && url.path().ends_with(".flv") => Ok(PullProtocol::Flv(url)),
        _ if is_web(&url) && url.path().ends_with(".m3u8") => Ok(PullProtocol::Hls(url)),
        _ if is_web(&url) && Mp4Reader::takes(&url) => Ok(PullProtocol::Mp4(url)),
        _ => Err(NO_SOURCE),
    }
}

impl fmt::Display for PullUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&proto::egress::Target { url: self.url.clone() }.masked_source())
    }
}

impl fmt::Debug for PullUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl PullUrl {
    /// Whether it is known to resolve to a private address.
    pub async fn resolves_to_private(&self) -> bool {
        let found = match &self.way {
            PullProtocol::Rtmp(target) => resolve(&target.host, target.port, false).await,
            PullProtocol::Flv(url)
            | PullProtocol::Hls(url)
            | PullProtocol::Mp4(url)
            | PullProtocol::Rtsp(url) => resolve_url(url, false).await,
        };
        matches!(found, Err(PullError::PrivateAddress))
    }

    /// Asks for the stream; `inside`: it may be at a private address. A file and a finished
    /// playlist are played whole and in real time, from where `progress` says.
    ///
    /// # Errors
    /// The address is not allowed, or its server does not serve the stream.
    pub async fn open(
        &self,
        dialer: &Dialer,
        mp4: Mp4Demuxers,
        inside: bool,
        progress: &PullProgress,
    ) -> Result<PullReader, PullError> {
        let input = Box::pin(self.connect(dialer, mp4, inside, progress)).await?;
        Ok(PullReader::new(input, progress.clone()))
    }

    async fn connect(
        &self,
        dialer: &Dialer,
        mp4: Mp4Demuxers,
        inside: bool,
        progress: &PullProgress,
    ) -> Result<PullInput, PullError> {
        match &self.way {
            PullProtocol::Rtmp(target) => {
                let at = resolve(&target.host, target.port, inside).await?;
                let player = rtmp::Player::open(dialer, target.clone(), &at).await?;
                Ok(PullInput::Rtmp(Box::new(player)))
            }
            PullProtocol::Rtsp(url) => {
                let at = resolve_url(url, inside).await?;
                Ok(PullInput::Rtsp(Box::new(rtsp::Player::open(dialer, url, &at).await?)))
            }
            PullProtocol::Flv(url) => {
                let response = http_get(url.clone(), inside).await?;
                Ok(PullInput::Flv(Box::new((response, Demuxer::default()))))
            }
            PullProtocol::Hls(url) => {
                let reader = HlsReader::open(url, inside, progress, mp4.open_segments).await?;
                Ok(PullInput::Hls(Box::new(reader)))
            }
            PullProtocol::Mp4(_) if progress.lock().has_ended => Err(PullError::Ended),
            PullProtocol::Mp4(url) => {
                let file = RemoteFile::open(url.clone(), inside).await?;
                Ok(PullInput::Mp4(Mp4Reader::start(file, mp4.open_file, progress)))
            }
        }
    }
}

/// Requests a file or stream, following redirects.
pub(super) async fn http_get(url: Url, inside: bool) -> Result<Response, PullError> {
    http_get_from(url, inside, None).await
}

/// The same from an offset on, if there is one.
pub(super) async fn http_get_from(
    url: Url,
    inside: bool,
    offset: Option<u64>,
) -> Result<Response, PullError> {
    let range = offset.map(|offset| format!("bytes={offset}-"));
    http_get_with(&http_client(inside)?, url, range.as_deref()).await
}

/// A client for [`http_get_with`], which keeps its connections between requests.
pub(super) fn http_client(inside: bool) -> Result<GuardedClient, PullError> {
    let builder = platform_outbound::client_builder().connect_timeout(CONNECTS_WITHIN);
    // Redirects are followed here, so that each server has the whole time.
    Ok(GuardedClient::new(builder, Reach::direct(inside), 0)?)
}

/// As [`http_get`], with a client that the caller keeps, and the value of a `Range` header.
pub(super) async fn http_get_with(
    client: &GuardedClient,
    mut url: Url,
    range: Option<&str>,
) -> Result<Response, PullError> {
    for _ in 0..=REDIRECTS_MAX {
        let request = client.request(Method::GET, url.clone());
        let mut request = request.map_err(|PrivateAddress| PullError::PrivateAddress)?;
        if let Some(range) = range {
            request = request.header(header::RANGE, range);
        }
        let response = timeout(SILENT_FOR_MAX, request.send()).await;
        let response = response.map_err(|_| PullError::Silent)??;
        let status = response.status();
        if status.is_success() {
            return Ok(response);
        }
        let next = response.headers().get(header::LOCATION).filter(|_| status.is_redirection());
        let next = next.and_then(|next| url.join(next.to_str().ok()?).ok());
        url = next.ok_or(PullError::Status(status))?;
    }
    Err(PullError::Redirected)
}

/// The next bytes of a response. Only the wait for them counts as silence: reqwest's own timeout
/// would also count the time in which the previous bytes were played.
pub(super) async fn next_chunk(response: &mut Response) -> Result<Option<Bytes>, PullError> {
    Ok(timeout(SILENT_FOR_MAX, response.chunk()).await.map_err(|_| PullError::Silent)??)
}

async fn resolve_url(url: &Url, inside: bool) -> Result<Vec<SocketAddr>, PullError> {
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    let of_cameras = if url.scheme() == "rtsps" { 322 } else { 554 };
    let port = url.port_or_known_default().unwrap_or(of_cameras);
    resolve(host, port, inside).await
}

/// The addresses of a host, if one may fetch from there.
async fn resolve(host: &str, port: u16, inside: bool) -> Result<Vec<SocketAddr>, PullError> {
    platform_outbound::resolve(host, port, |_| inside).await.map_err(|error| match error {
        ResolveError::Private(_) => PullError::PrivateAddress,
        ResolveError::Unknown(error) => PullError::Name(error),
    })
}

#[cfg(test)]
mod tests {
    use tokio::{
        io::{AsyncReadExt as _, AsyncWriteExt as _},
        net::TcpListener,
        time,
    };

    use super::{PullError, PullUrl, SILENT_FOR_MAX, http_get, next_chunk};

    #[tokio::test]
    async fn a_server_is_silent_only_while_it_is_waited_for() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/a.flv", listener.local_addr().unwrap()).parse().unwrap();
        let serve = async {
            let (mut socket, _) = listener.accept().await.unwrap();
            socket.read_u8().await.unwrap();
            socket.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\na").await.unwrap();
            socket
        };
        let (mut socket, response) = tokio::join!(serve, http_get(url, true));
        let mut response = response.unwrap();
        assert_eq!(next_chunk(&mut response).await.unwrap().unwrap(), "a");

        time::pause();
        time::sleep(SILENT_FOR_MAX * 2).await;
        time::resume();
        socket.write_all(b"b").await.unwrap();
        assert_eq!(next_chunk(&mut response).await.unwrap().unwrap(), "b");

        time::pause();
        assert!(matches!(next_chunk(&mut response).await, Err(PullError::Silent)));
    }

    #[tokio::test]
    async fn a_private_server_is_refused_by_name_and_by_address() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();

        for host in ["localhost", "127.0.0.1"] {
            let url = format!("http://{host}:{port}/a.flv").parse().unwrap();
            assert!(matches!(http_get(url, false).await, Err(PullError::PrivateAddress)), "{host}");
        }
    }

    #[test]
    fn a_source_is_rtmp_rtsp_flv_hls_or_mp4_and_keeps_its_key_to_itself() {
        for (url, shown) in [
            ("rtmp://a.example/live/key?sign=1", "rtmp://a.example/live/***"),
            ("rtmps://a.example/live/key", "rtmps://a.example/live/***"),
            ("https://a.example/live/key.flv?sign=1", "https://a.example/live/***"),
            ("http://a.example/key.m3u8", "http://a.example/***"),
            ("http://a.example/key.MP4?sign=1", "http://a.example/***"),
            ("rtsp://me:secret@a.example/Streaming/101", "rtsp://a.example/Streaming/***"),
            ("rtsp://me:12#34@a.example/Streaming/101", "rtsp://***/***"),
            ("rtsp://me:12/34@a.example/Streaming/101", "rtsp://***/***"),
            ("rtsp://me:se@cr?et@a.example/101", "rtsp://***/***"),
            ("https://a.example/show@1/key.m3u8", "https://a.example/show@1/***"),
        ] {
            assert_eq!(format!("{:?}", url.parse::<PullUrl>().unwrap()), shown);
        }
        for url in [
            "",
            "rtmp://a.example",
            "http://a.example/show.mpd",
            "rtsp:show",
            "http://me:secret@a.example/show.flv",
            "file:///show.flv",
        ] {
            assert!(url.parse::<PullUrl>().is_err(), "{url}");
        }
        assert!("rtsp://me:se#cret@a.example/101".parse::<PullUrl>().unwrap_err().contains("%23"));
    }
}
