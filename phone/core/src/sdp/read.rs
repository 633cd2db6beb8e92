//! What a peer's description says about its audio.

use std::net::{IpAddr, SocketAddr};

use base64::{Engine as _, engine::general_purpose::STANDARD};
use live_core::phone_protocol::PhoneCodec;
use sdp_types::{Attribute, Media, Session};

use super::{MasterKey, PLAIN, Payload, SECURE, SUITE, SdpError, usual_type};

/// Media sections of one description.
const SECTIONS_MAX: usize = 8;

/// An audio section over RTP that is not refused.
pub(super) struct RemoteAudio {
    /// Its place among all sections of its description.
    pub(super) index: usize,
    pub(super) address: Option<SocketAddr>,
    pub(super) profile: &'static str,
    /// Those that are known, in the peer's order.
    pub(super) formats: Vec<(u8, Payload)>,
    pub(super) sends: bool,
    pub(super) receives: bool,
    /// With the tag of its line.
    pub(super) key: Option<(u32, MasterKey)>,
    /// The sections before it and after it, as an answer refuses them.
    pub(super) refused: [String; 2],
}

impl RemoteAudio {
    /// All such sections, in their order. The policy chooses among them.
    pub(super) fn read_all(text: &[u8]) -> Result<Vec<Self>, SdpError> {
        let session =
            Session::parse(&without_stray_lines(text)).map_err(|_| SdpError::Malformed)?;
        if session.medias.len() > SECTIONS_MAX {
            return Err(SdpError::Malformed);
        }

        let mut sections = Vec::new();
        for (index, media) in session.medias.iter().enumerate() {
            let profile =
                [PLAIN, SECURE].into_iter().find(|it| media.proto.eq_ignore_ascii_case(it));
            if let Some(profile) = profile.filter(|_| media.media == "audio" && media.port != 0) {
                sections.push(Self::read(&session, index, media, profile)?);
            }
        }
        Ok(sections)
    }

    fn read(
        session: &Session,
        index: usize,
        media: &Media,
        profile: &'static str,
    ) -> Result<Self, SdpError> {
        let connection = media.connections.first().or(session.connection.as_ref());
        let ip = connection.ok_or(SdpError::Malformed)?.connection_address.parse::<IpAddr>().ok();
        // This is how RFC 2543 put a call on hold.
        let is_held = ip.is_some_and(|ip| ip.is_unspecified());
        let direction = direction(&media.attributes).or_else(|| direction(&session.attributes));
        let (sends, receives) = direction.unwrap_or((true, true));

        let sections = || session.medias.iter();
        Ok(Self {
            index,
            address: ip
                .filter(|_| !is_held)
                .map(|ip| SocketAddr::new(ip.to_canonical(), media.port)),
            profile,
            formats: media.fmt.split_whitespace().filter_map(|it| format(media, it)).collect(),
            sends,
            receives: receives && !is_held,
            key: values(media, "crypto").find_map(key),
            refused: [
                sections().take(index).map(refusal).collect(),
                sections().skip(index + 1).map(refusal).collect(),
            ],
        })
    }
}

fn values<'m>(media: &'m Media, name: &'m str) -> impl Iterator<Item = &'m str> {
    let named = media.attributes.iter().filter(move |it| it.attribute == name);
    named.filter_map(|it| it.value.as_deref())
}

/// Whether the peer sends, and whether it receives.
fn direction(attributes: &[Attribute]) -> Option<(bool, bool)> {
    attributes.iter().find_map(|it| match it.attribute.trim() {
        "sendrecv" => Some((true, true)),
        "sendonly" => Some((true, false)),
        "recvonly" => Some((false, true)),
        "inactive" => Some((false, false)),
        _ => None,
    })
}

fn format(media: &Media, written: &str) -> Option<(u8, Payload)> {
    let number = written.parse::<u8>().ok().filter(|number| *number < 128)?;
    let mut maps = values(media, "rtpmap").filter_map(|value| value.trim().split_once(' '));
    let Some((_, encoding)) = maps.find(|(of, _)| *of == written) else {
        let is_static =
            |codec: &PhoneCodec| *codec != PhoneCodec::Opus && usual_type(*codec) == number;
        return PhoneCodec::ALL
            .into_iter()
            .find(is_static)
            .map(|codec| (number, Payload::Audio(codec)));
    };

    let mut parts = encoding.trim().split('/');
    let name = parts.next()?;
    let clock_hz: u32 = parts.next()?.parse().ok()?;
    if name.eq_ignore_ascii_case("telephone-event") {
        return Some((number, Payload::Events { clock_hz }));
    }
    let codec =
        PhoneCodec::ALL.into_iter().find(|codec| codec.name().eq_ignore_ascii_case(name))?;
    (clock_hz == codec.clock_hz()).then_some((number, Payload::Audio(codec)))
}

/// A line with session parameters or a master key identifier asks for another kind of packet, and
/// is passed over.
fn key(line: &str) -> Option<(u32, MasterKey)> {
    let [tag, SUITE, parameters] = line.split_whitespace().collect::<Vec<_>>()[..] else {
        return None;
    };
    let inline = parameters.strip_prefix("inline:").filter(|rest| !rest.contains([':', ';']))?;
    let bytes = STANDARD.decode(inline.split('|').next()?).ok()?;
    Some((tag.parse().ok()?, MasterKey(bytes.try_into().ok()?)))
}

fn refusal(media: &Media) -> String {
    let first = media.fmt.split_whitespace().next().unwrap_or("0");
    let line = format!("m={} 0 {} {first}", media.media, media.proto);
    line.chars().filter(|c| !c.is_control()).take(100).chain("\r\n".chars()).collect()
}

/// Leaves out what telephones get wrong, `sdp-types` refuses, and no call needs: lines that are not
/// of the form `k=value`, the origin, whose name may have spaces, and NULs and carriage returns.
fn without_stray_lines(text: &[u8]) -> Vec<u8> {
    let is_field = |line: &&[u8]| line.iter().position(|byte| *byte == b'=') == Some(1);
    let lines = text.split_inclusive(|byte| *byte == b'\n').filter(is_field);
    let bytes = lines.filter(|line| !line.starts_with(b"o=")).flatten();
    bytes.copied().filter(|byte| !b"\0\r".contains(byte)).collect()
}
