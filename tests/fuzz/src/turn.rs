//! The TURN server's parsers and sessions.

use std::net::SocketAddr;

use proto::time::LogTime;
use sfu_turn::protocol::{
    Action, Authenticator, Context, Peers, Quotas, REALM, Session, framing, proxy,
    stun::{Builder, Class, Message, attribute},
};

/// Records of a method, a pause, a length and a body. With method 0 the body is a raw packet;
/// otherwise it holds the attributes of a request, which is signed to get past authentication.
///
/// Only signed requests allocate, only the media port is relayed to, and responses parse.
pub fn session(mut data: &[u8]) {
    let [client, media] = [1, 2].map(|host| SocketAddr::from(([203, 0, 113, host], 7882)));
    let authenticator = &Authenticator::new(b"secret");
    let (quotas, peers) = (&Quotas::new(1, 1), &Peers::new([(media, media)], &[]));
    let mut context = Context { authenticator, quotas, peers, now: LogTime(0) };
    let mut session = Session::new(client);
    while let Some((&[method, pause_s, length], rest)) = data.split_first_chunk() {
        let body;
        (body, data) = rest.split_at(rest.len().min(length.into()));
        context.now.0 += u64::from(pause_s) * 2_000;
        assert_ne!(proxy::parse(body), Some(proxy::Header::Needs(0)));
        let _ = body.first_chunk().map(framing::detect);
        let length = body.first_chunk().copied().and_then(framing::message_length);
        assert!(length.is_none_or(|length| (4..=framing::MESSAGE_BYTES_MAX).contains(&length)));

        let packet = if method == 0 { body.to_vec() } else { sign(method, body, client, context) };
        let open = |_| {
            assert_ne!(method, 0, "an unsigned request allocates");
            Ok(media)
        };
        match session.on_client(context, &packet, open) {
            Action::Relay(target, _) => assert_eq!(target, media),
            Action::Reply(response) | Action::Refuse(_, Some(response)) => {
                assert!(Message::parse(&response).is_some());
            }
            Action::Ignore | Action::Refuse(_, None) => {}
        }
        assert!(session.on_peer(context, client, body).is_err());
        if let Ok(packet) = session.on_peer(context, media, body) {
            let payload = framing::parse_channel_data(&packet).map(|(_, payload)| payload);
            let payload = payload.or_else(|| Message::parse(&packet)?.get(attribute::DATA));
            assert_eq!(payload, Some(body));
        }
    }
}

/// A request with `attributes`, each one byte of type, one of length, and its value.
fn sign(method: u8, mut attributes: &[u8], client: SocketAddr, context: Context<'_>) -> Vec<u8> {
    let mut request = Builder::new((method & 0xf).into(), Class::Request, [method; 12]);
    while let Some((&[kind, length], rest)) = attributes.split_first_chunk() {
        let value;
        (value, attributes) = rest.split_at(rest.len().min(length.into()));
        request = request.attribute(kind.into(), value);
    }
    let user = context.authenticator.issue("ana", LogTime(1_000_000));
    request
        .attribute(attribute::USERNAME, user.username.as_bytes())
        .attribute(attribute::REALM, REALM.as_bytes())
        .attribute(attribute::NONCE, context.authenticator.nonce(client, context.now).as_bytes())
        .sign(&user.key(REALM))
        .finish()
}
