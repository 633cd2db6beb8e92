//! What waits in the agenda.

use std::sync::Arc;

use im_core::{requests::FrameGuard, resume_buffer::ResumeBuffer};
use proto::im::UserId;
use sdk_core::{
    UploadOutcome,
    ids::Cmid,
    pb::{client_frame::Body as Request, server_frame::Body as Response},
};

use crate::{DeviceName, Fault};

/// Something that happens at a time.
#[derive(Debug)]
pub(crate) enum Event {
    Device(DeviceName, DeviceEvent),
    Server(ServerEvent),
}

/// Something that happens to a device.
#[derive(Debug)]
pub(crate) enum DeviceEvent {
    Start,
    Timeout,
    Socket(u64, SocketEvent),
    Upload { upload: u64, cmid: Cmid, outcome: UploadOutcome },
}

/// What a client hears of its socket.
#[derive(Debug)]
pub(crate) enum SocketEvent {
    Opened,
    Frame(Vec<u8>),
    Closed(Option<u16>),
}

/// Where a response goes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Caller {
    pub(crate) socket: u64,
    pub(crate) rid: u32,
    /// What happens to the response.
    pub(crate) fault: Option<Fault>,
}

/// Something that happens on the server.
#[derive(Debug)]
pub(crate) enum ServerEvent {
    Frame {
        socket: u64,
        bytes: Vec<u8>,
    },
    SocketEnded(u64),
    SessionEnded {
        node: usize,
        session: Arc<ResumeBuffer>,
        socket_number: u64,
    },
    Propose {
        node: usize,
        user: UserId,
        request: Box<Request>,
        guard: FrameGuard,
        caller: Caller,
    },
    Apply {
        node: usize,
        entries: usize,
        reply: Option<(Caller, Box<Response>)>,
    },
    Push {
        node: usize,
        entries: usize,
        reply: Option<(Caller, Box<Response>)>,
    },
    Respond(Caller, Box<Response>),
    /// Housekeeping may be due, or a stall over.
    Wake,
}
