//! Drives a [`Session`] over TCP or TLS.

use std::{io, pin::Pin, time::Duration};

use platform_runtime::spawn;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    sync::mpsc,
};

use super::{
    Ack, Callers, Link, REPORTS_MAX, Reports,
    clock::{Clock, wall_time},
    dial::{Endpoint, TcpOrTls},
};
use crate::carriers::{
    LinkStatus, Report,
    session::{Output, ReportId, Session},
};

/// Bytes that a carrier may leave unread before its connection is dropped.
const UNWRITTEN_BYTES_MAX: usize = 1 << 20;
const READ_BYTES: usize = 16 * 1024;
/// How long the last reply on a connection may take.
const LAST_WRITE_WITHIN: Duration = Duration::from_millis(100);

pub(crate) fn spawn_socket(name: &str, session: Session, endpoint: Endpoint) -> (Link, Reports) {
    let (link, callers) = Callers::new(name, LinkStatus::Connecting);
    let (reports, stream) = mpsc::channel(REPORTS_MAX);
    let (ack_sender, acks) = mpsc::channel(REPORTS_MAX);
    let (clock, socket) = (Clock::start(), Socket::None);
    let driver = Driver { session, endpoint, callers, clock, socket, reports, ack_sender, acks };
    spawn::task(driver.run());
    (link, stream)
}

struct Driver {
    session: Session,
    endpoint: Endpoint,
    callers: Callers,
    clock: Clock,
    socket: Socket,
    reports: mpsc::Sender<(Report, Ack)>,
    ack_sender: mpsc::Sender<(ReportId, bool)>,
    acks: mpsc::Receiver<(ReportId, bool)>,
}

impl Driver {
    async fn run(mut self) {
        let mut buffer = vec![0; READ_BYTES];
        loop {
            while let Some(output) = self.session.poll(self.clock.now()) {
                self.on_output(output).await;
            }
            if self.session.is_closed() {
                return;
            }
            self.callers.set_status(self.session.status());
            self.receive(&mut buffer).await;
        }
    }

    async fn receive(&mut self, buffer: &mut [u8]) {
        let (session, clock) = (&mut self.session, self.clock);
        tokio::select! {
            request = self.callers.next() => match request {
                Some((ticket, text)) => session.handle_submit(clock.now(), ticket, &text),
                None => session.handle_close(clock.now()),
            },
            Some((id, is_stored)) = self.acks.recv() => session.handle_ack(id, is_stored),
            event = self.socket.next(buffer) => match event {
                Ok(Event::Connected) => session.handle_connected(clock.now(), wall_time()),
                Ok(Event::Read(bytes)) => session.handle_bytes(clock.now(), bytes),
                Err(cause) => session.handle_lost(clock.now(), &cause),
            },
            () = clock.sleep_until(session.wakes_at()) => {}
        }
    }

    async fn on_output(&mut self, output: Output) {
        match output {
            Output::Connect => {
                self.socket = Socket::Dialing(Box::pin(self.endpoint.clone().dial()));
            }
            Output::Send(bytes) => {
                if let Socket::Open(connection) = &mut self.socket {
                    connection.unwritten.extend(bytes);
                }
            }
            Output::Disconnect => {
                if let Socket::Open(connection) = std::mem::replace(&mut self.socket, Socket::None)
                {
                    _ = tokio::time::timeout(LAST_WRITE_WITHIN, connection.finish()).await;
                }
            }
            Output::Outcome(ticket, outcome) => self.callers.reply(ticket, outcome),
            Output::Report(id, report) => match self.ack_sender.clone().try_reserve_owned() {
                // If nobody takes it, the dropped `Ack` asks for it again.
                Ok(permit) => _ = self.reports.try_send((report, Ack { id, permit: Some(permit) })),
                Err(_) => {
                    self.callers.count_fault("too many reports await storage");
                    self.session.handle_ack(id, false);
                }
            },
            Output::Fault(cause) => self.callers.count_fault(&cause),
        }
    }
}

type Dialing = Pin<Box<dyn Future<Output = io::Result<Box<dyn TcpOrTls>>> + Send>>;

enum Socket {
    None,
    Dialing(Dialing),
    Open(Connection),
}

enum Event<'a> {
    Connected,
    Read(&'a [u8]),
}

impl Socket {
    /// Waits for the next event, or for the cause of a failure. Cancel-safe.
    async fn next<'a>(&mut self, buffer: &'a mut [u8]) -> Result<Event<'a>, String> {
        match self {
            Self::None => std::future::pending().await,
            Self::Dialing(dialing) => {
                let stream = dialing.await;
                *self = Self::None;
                let stream = stream.map_err(|error| format!("cannot connect: {error}"))?;
                let (reader, writer) = tokio::io::split(stream);
                *self = Self::Open(Connection { reader, writer, unwritten: Vec::new() });
                Ok(Event::Connected)
            }
            Self::Open(connection) => match connection.exchange(buffer).await {
                Ok(0) => Err("the carrier closed the connection".to_owned()),
                Ok(length) => Ok(Event::Read(buffer.get(..length).unwrap_or_default())),
                Err(error) => Err(format!("connection lost: {error}")),
            },
        }
    }
}

type Writer = tokio::io::WriteHalf<Box<dyn TcpOrTls>>;

struct Connection {
    reader: tokio::io::ReadHalf<Box<dyn TcpOrTls>>,
    writer: Writer,
    unwritten: Vec<u8>,
}

impl Connection {
    /// Reads, and writes meanwhile, so that neither side waits for the other.
    async fn exchange(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.unwritten.len() > UNWRITTEN_BYTES_MAX {
            return Err(io::Error::other("the carrier does not read"));
        }
        tokio::select! {
            biased;
            Err(error) = write(&mut self.writer, &mut self.unwritten) => Err(error),
            read = self.reader.read(buffer) => read,
        }
    }

    async fn finish(mut self) -> io::Result<()> {
        write(&mut self.writer, &mut self.unwritten).await?;
        self.writer.shutdown().await
    }
}

/// Writes everything. Cancel-safe: what is written is removed at once.
async fn write(writer: &mut Writer, unwritten: &mut Vec<u8>) -> io::Result<()> {
    while !unwritten.is_empty() {
        match writer.write(unwritten).await? {
            0 => return Err(io::ErrorKind::WriteZero.into()),
            length => _ = unwritten.drain(..length),
        }
    }
    writer.flush().await
}
