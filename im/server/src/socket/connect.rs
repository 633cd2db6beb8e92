//! Chat socket handshake: first frame, authentication, and a new or resumed session.

use std::{net::IpAddr, sync::Arc};

use cluster_http::{Error, rate_limit::SocketPermit};
use cluster_log::EndingWatch;
use im_core::{
    requests::output,
    resume_buffer::{Close, Owner, ResumeBuffer},
    token::User,
    wire::{
        Codec,
        pb::{self, client_frame, server_frame::Body},
    },
};
use proto::{error::ErrorCode, im::id::DeviceId};
use tokio::time::{Instant, timeout};

use super::{
    Principal, authenticate,
    frame_socket::{FrameSocket, SocketInput},
    guest::Guest,
    session::ChatConnection,
};
use crate::chat::Chat;

/// Runs a socket to its end.
pub(super) async fn enter(
    chat: Chat,
    mut frame_socket: FrameSocket,
    who: Option<Principal>,
    address: IpAddr,
    mut permit: SocketPermit,
) {
    // Boxed, so that an idle session does not hold the handshake's state.
    match Box::pin(admit(&chat, &mut frame_socket, who, address, &mut permit)).await {
        Ok(admitted) => {
            ChatConnection::new(chat, frame_socket, admitted).run(permit).await;
        }
        Err((close, error)) => {
            metrics::counter!("stoa_im_sockets_refused_total").increment(1);
            frame_socket.close(close, error.as_ref().map(output::error)).await;
        }
    }
}

/// A client that completed the handshake.
pub(super) struct ConnectedClient {
    pub(super) resume_buffer: Arc<ResumeBuffer>,
    pub(super) socket: u64,
    pub(super) expires_at_s: u64,
    pub(super) makers: Box<EndingWatch>,
    pub(super) guest: Option<Box<Guest>>,
}

type HandshakeRefusal = (Close, Option<Error>);

async fn admit(
    chat: &Chat,
    frame_socket: &mut FrameSocket,
    who: Option<Principal>,
    address: IpAddr,
    permit: &mut SocketPermit,
) -> Result<ConnectedClient, HandshakeRefusal> {
    let (rid, connect) = first_frame(chat, frame_socket).await?;
    let who = match who {
        Some(who) if connect.token.is_empty() => who,
        _ => authenticate(chat, &connect.token).map_err(refused)?,
    };
    let (mut user, provenance) = match who {
        Principal::User(user, provenance) => (user, provenance),
        Principal::Guest(guest) => {
            // Clients would take the level in its welcome for that of too old a server.
            chat.shared.log.require_floor().map_err(|error| refused(error.into()))?;
            let room = guest.room.to_string();
            let share = chat.shared.limiter.charge_guest(permit, &room, &guest.speaker.id, address);
            share.map_err(|error| (Close::TooFast, Some(error)))?;
            return admit_guest(chat, frame_socket, rid, guest).await;
        }
    };
    // Another node may have ended the login a moment ago.
    chat.catch_up().await.map_err(refused)?;
    // The session is bound to the account's epoch, so that a revocation ends it with any token.
    user.epoch = Some(chat.check_access(&user).await.map_err(refused)?);
    let device = device_of(&user, &connect)?;
    let resumed = connect
        .resume
        .as_ref()
        .and_then(|resume| resume_session(chat, &user, &device, resume, frame_socket.codec));
    let expires_at_s = user.expires_at_s;
    let (is_resumed, user_name) = (resumed.is_some(), user.user.clone());
    let (resume_buffer, socket, missed) = match resumed {
        Some((resume_buffer, socket, missed)) => {
            resume_buffer.set_link_makers(provenance.clone());
            (resume_buffer, socket, missed)
        }
        None => {
            let owner = Owner { user: user.user, device, login: user.login, epoch: user.epoch };
            let id = u128::from_be_bytes(chat.mint.bytes());
            let mut resume_buffer = ResumeBuffer::new(id, owner, frame_socket.codec);
            resume_buffer.shows_attachments = connect.shows_attachments;
            resume_buffer.set_link_makers(provenance.clone());
            let (resume_buffer, socket) = begin_session(chat, resume_buffer).await?;
            (resume_buffer, socket, Vec::new())
        }
    };
    // A suspension since the check above has not found this session.
    if chat.shared.log.require_active(user_name.as_str()).is_err() {
        resume_buffer.close(Close::Suspended);
    }

    let name = user_name.to_string();
    let connected = connected(chat, &resume_buffer, (name, expires_at_s), is_resumed);
    let frame = pb::ServerFrame { rid, push: 0, body: Some(Body::Connected(connected)) };
    let makers = Box::new(chat.shared.log.watch_ending(provenance));
    let admitted = ConnectedClient { resume_buffer, socket, expires_at_s, makers, guest: None };
    let mut sent = frame_socket.send(frame_socket.codec.encode(&frame)).await;
    for frame in missed {
        if sent.is_ok() {
            sent = frame_socket.send(frame).await;
        }
    }
    // A socket that broke meanwhile is noticed by the session, which then waits for the next one.
    Ok(admitted)
}

/// Admits a guest with a room token. There is nothing to load or resume, and no presence.
async fn admit_guest(
    chat: &Chat,
    frame_socket: &mut FrameSocket,
    rid: u32,
    guest: Box<Guest>,
) -> Result<ConnectedClient, HandshakeRefusal> {
    let resume_buffer = Guest::resume_buffer(chat, frame_socket.codec).map_err(refused)?;
    let socket = resume_buffer.reopen();
    let expires_at_s = guest.dates.expires_at_s;
    let connected =
        connected(chat, &resume_buffer, (guest.speaker.id.clone(), expires_at_s), false);
    let frame = pb::ServerFrame { rid, push: 0, body: Some(Body::Connected(connected)) };
    metrics::counter!("stoa_im_guests_total").increment(1);
    // A socket that broke meanwhile is noticed by the session.
    let _sent = frame_socket.send(frame_socket.codec.encode(&frame)).await;
    let makers = Box::new(chat.shared.log.watch_ending(guest.provenance.clone()));
    Ok(ConnectedClient { resume_buffer, socket, expires_at_s, makers, guest: Some(guest) })
}

async fn first_frame(
    chat: &Chat,
    frame_socket: &mut FrameSocket,
) -> Result<(u32, pb::Connect), HandshakeRefusal> {
    let patience = chat.limits.get().connect_after_max;
    let first = async {
        loop {
            match frame_socket.next().await {
                SocketInput::Alive => {}
                other => return other,
            }
        }
    };
    match timeout(patience, first).await {
        Ok(SocketInput::Frame(frame)) => match *frame {
            pb::ClientFrame { rid, body: Some(client_frame::Body::Connect(connect)), .. } => {
                Ok((rid, connect))
            }
            _ => Err((Close::BadFrame, Some(Error::Malformed("the first frame is not connect")))),
        },
        Ok(SocketInput::Misread(misread)) => {
            let fault = misread.faults.into_iter().next().map(|(_, fault)| Error::Field(fault));
            Err((Close::BadFrame, fault))
        }
        Ok(SocketInput::Unreadable | SocketInput::Alive) => Err((Close::BadFrame, None)),
        Ok(SocketInput::Lost) => Err((Close::Gone, None)),
        Err(_) => Err((Close::Idle, None)),
    }
}

/// The device of the token, of the first frame, or, for tokens without one, a name of its own for
/// each.
fn device_of(user: &User, connect: &pb::Connect) -> Result<DeviceId, HandshakeRefusal> {
    let malformed = || (Close::BadFrame, Some(Error::Malformed("device is not an id")));
    let named_device = match connect.device.as_str() {
        "" => None,
        text => Some(DeviceId::try_from(text).map_err(|_| malformed())?),
    };
    match (user.device.clone(), named_device) {
        (Some(device), Some(named_device)) if device != named_device => {
            let error = Error::Malformed("device is not the token's");
            Err((Close::Unauthorized(ErrorCode::MalformedRequest), Some(error)))
        }
        (Some(device), _) | (None, Some(device)) => Ok(device),
        (None, None) => Err(malformed()),
    }
}

async fn begin_session(
    chat: &Chat,
    resume_buffer: ResumeBuffer,
) -> Result<(Arc<ResumeBuffer>, u64), HandshakeRefusal> {
    let resume_buffer = Arc::new(resume_buffer);
    let socket = resume_buffer.reopen();
    let name = &resume_buffer.owner.user;
    let must_load = chat.hub(|hub| hub.attach(Instant::now(), Arc::clone(&resume_buffer)));
    if must_load && let Err(error) = chat.load(name).await {
        chat.hub(|hub| {
            hub.disconnected(Instant::now(), name);
            hub.detach(&resume_buffer);
        });
        return Err(refused(error));
    }
    Ok((resume_buffer, socket))
}

/// The resumed session, the number of its new socket, and what its client missed. In one step, so
/// that it does not end meanwhile.
fn resume_session(
    chat: &Chat,
    user: &User,
    device: &DeviceId,
    resume: &pb::Resume,
    codec: Codec,
) -> Option<(Arc<ResumeBuffer>, u64, Vec<bytes::Bytes>)> {
    let id = u128::from_str_radix(&resume.session, 16).ok()?;
    chat.hub(|hub| {
        let resume_buffer = hub.session(&user.user, id)?;
        let owner = &resume_buffer.owner;
        let is_same = owner.device == *device
            && owner.login == user.login
            && owner.epoch == user.epoch
            && resume_buffer.codec == codec;
        if !is_same {
            return None;
        }
        let missed = resume_buffer.missed(resume.push)?;
        let socket = resume_buffer.reopen();
        hub.connected(Instant::now(), &user.user);
        metrics::counter!("stoa_im_sessions_resumed_total").increment(1);
        Some((resume_buffer, socket, missed))
    })
}

fn connected(
    chat: &Chat,
    resume_buffer: &ResumeBuffer,
    (user, token_expires_at): (String, u64),
    resumed: bool,
) -> pb::Connected {
    let limits = chat.limits.get();
    let number = |value: usize| u32::try_from(value).unwrap_or(u32::MAX);
    pb::Connected {
        session: resume_buffer.name(),
        user,
        server_time: chat.shared.clock.now().0,
        ping_every_ms: u32::try_from(limits.ping_every.as_millis()).unwrap_or(u32::MAX),
        resumed,
        limits: Some(pb::Limits {
            frame_bytes: number(limits.frame_bytes_max),
            frames_per_second: limits.frames_per_second,
            frames_burst: limits.frames_burst,
            sends_per_second: limits.sends_per_second,
            sends_burst: limits.sends_burst,
            pulls_per_second: limits.pulls_per_second,
            pulls_burst: limits.pulls_burst,
            batch_frames: number(super::session::BATCH_FRAMES_MAX),
            requests_in_flight: number(limits.in_flight_max),
            presence_subscriptions: number(im_core::hub::SUBSCRIPTIONS_MAX),
        }),
        token_expires_at,
        feature_level: chat.shared.log.level().0.into(),
    }
}

fn refused(error: Error) -> HandshakeRefusal {
    let code = error.code();
    let close = match code {
        ErrorCode::AccountDisabled
        | ErrorCode::AccountNotFound
        | ErrorCode::GrantMissing
        | ErrorCode::NameNotOwned
        | ErrorCode::KeyNotPermitted => Close::Forbidden(code),
        ErrorCode::ApplicationSuspended => Close::Suspended,
        // None of these is about the token: another try, here or elsewhere, may do.
        ErrorCode::NodeOverloaded
        | ErrorCode::NodeDraining
        | ErrorCode::NoLeader
        | ErrorCode::OutcomeUnknown
        | ErrorCode::Internal => Close::Draining,
        _ => Close::Unauthorized(code),
    };
    (close, Some(error))
}
