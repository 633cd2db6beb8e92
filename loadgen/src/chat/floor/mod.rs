//! `stoa-loadgen chat-floor`: the least that one of three servers can do for the generator's
//! writers, as a measure for real ones.
//!
//! It reads the same frames as a node, and writes the same: `sent`, and the message to both users.
//! Neither leaves before this server and another have synced the message. All that a round has for
//! a socket is one write, on one thread. It keeps no rows, finds no duplicates, elects no leader,
//! and encrypts nothing. It authenticates nobody either, so it listens on loopback only.
//!
//! - `connection`: buffered sockets, HTTP and WebSocket frames
//! - `log`: the replicated log

mod connection;
mod log;

use std::{
    collections::HashMap,
    net::{Ipv4Addr, SocketAddr},
    path::PathBuf,
};

use anyhow::{Context as _, Result};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use bytes::Bytes;
use mio::{
    Events, Interest, Poll, Token,
    net::{TcpListener, TcpStream},
};
use prost::Message as _;
use slab::Slab;

use self::{
    connection::{Connection, Input, Role},
    log::{Log, LogMessage, Record},
};
use crate::{
    clock, self_monitor,
    wire::{ClientBody, ServerBody, pb},
};

const LISTENER: Token = Token(usize::MAX);
const EVENTS_MAX: usize = 1_024;

/// Flags of `stoa-loadgen chat-floor`.
#[derive(clap::Args)]
pub(crate) struct Args {
    /// The TCP port on 127.0.0.1.
    #[arg(long)]
    port: u16,
    /// The file of its log, which is overwritten.
    #[arg(long)]
    log: PathBuf,
    /// The leader's port, unless this is the leader.
    #[arg(long)]
    leader: Option<u16>,
}

struct Floor {
    poll: Poll,
    connections: Slab<Connection>,
    /// The leader's connections to its followers, or a follower's to its leader.
    peers: Vec<usize>,
    by_user: HashMap<String, usize>,
    /// The connections with frames that wait for the end of the round.
    unflushed: Vec<usize>,
    log: Log,
    /// The committed messages. Their count is also their sequence number.
    messages: u64,
}

/// Serves until it is killed.
///
/// # Errors
/// The port is taken, the leader does not listen, or the log cannot be written.
pub(crate) fn command(args: &Args) -> Result<()> {
    let address = |port| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    let mut floor = Floor {
        poll: Poll::new()?,
        connections: Slab::new(),
        peers: Vec::new(),
        by_user: HashMap::new(),
        unflushed: Vec::new(),
        log: Log::create(&args.log, args.leader.is_none())?,
        messages: 0,
    };
    if let Some(leader) = args.leader {
        let stream = std::net::TcpStream::connect(address(leader)).context("no leader listens")?;
        stream.set_nonblocking(true)?;
        let leader = floor.add(Connection::to_leader(TcpStream::from_std(stream))?)?;
        floor.peers.push(leader);
    }

    let mut listener = TcpListener::bind(address(args.port))
        .with_context(|| format!("cannot bind TCP port {}", args.port))?;
    floor.poll.registry().register(&mut listener, LISTENER, Interest::READABLE)?;
    let mut events = Events::with_capacity(EVENTS_MAX);
    loop {
        // An interrupted wait is a short one.
        let _interrupted = floor.poll.poll(&mut events, None);
        for event in &events {
            if event.token() != LISTENER {
                floor.serve(event.token().0);
                continue;
            }
            while let Ok((stream, _)) = listener.accept() {
                floor.add(Connection::accepted(stream)?)?;
            }
        }
        floor.end_round()?;
    }
}

impl Floor {
    fn add(&mut self, mut connection: Connection) -> Result<usize> {
        let token = Token(self.connections.vacant_key());
        let interest = Interest::READABLE | Interest::WRITABLE;
        self.poll.registry().register(&mut connection.stream, token, interest)?;
        Ok(self.connections.insert(connection))
    }

    /// A connection that ends, or sends what the floor cannot use, is closed.
    fn serve(&mut self, number: usize) {
        if self.read(number).is_none() {
            self.connections.try_remove(number);
            self.peers.retain(|peer| *peer != number);
            self.by_user.retain(|_, connection| *connection != number);
        }
    }

    fn read(&mut self, number: usize) -> Option<()> {
        self.connections.get_mut(number)?.fill().ok()?;
        loop {
            let connection = self.connections.get_mut(number)?;
            match connection.next_input() {
                None => return connection.flush().ok(),
                Some(Input::Follower) => self.peers.push(number),
                Some(Input::Request) => connection.respond(&metrics(self.messages, &self.log)),
                Some(Input::Frame(frame)) if connection.role == Role::Peer => {
                    self.log.receive(&LogMessage::decode(frame).ok()?);
                }
                Some(Input::Frame(frame)) => {
                    self.on_client_frame(number, pb::ClientFrame::decode(frame).ok()?)?;
                }
            }
        }
    }

    fn on_client_frame(&mut self, number: usize, frame: pb::ClientFrame) -> Option<()> {
        let connection = self.connections.get_mut(number)?;
        match frame.body? {
            ClientBody::Connect(connect) => {
                connection.user = subject_of(&connect.token)?;
                self.by_user.insert(connection.user.clone(), number);
                self.queue(number, frame.rid, ServerBody::Connected(pb::Connected::default()));
            }
            ClientBody::Send(pb::Send {
                to: Some(pb::send::To::User(to)), cmid, content, ..
            }) => {
                self.log.propose(&Record {
                    sender: Bytes::from(connection.user.clone()),
                    recipient: Bytes::from(to),
                    rid: frame.rid,
                    at: clock::unix_s() * 1_000,
                    cmid,
                    content: Bytes::from(content?.encode_to_vec()),
                });
            }
            ClientBody::Ack(_) => {}
            _ => return None,
        }
        Some(())
    }

    /// What is committed leaves before the next sync, and does not wait for it. A sync may commit
    /// the batch for which the next one has waited.
    fn end_round(&mut self) -> Result<()> {
        loop {
            if let Some(batch) = self.log.take_batch() {
                self.send_to_peers(&batch);
            }
            self.deliver_committed();

            let Some(synced) = self.log.sync()? else { return Ok(()) };
            self.send_to_peers(&synced);
        }
    }

    fn send_to_peers(&mut self, message: &LogMessage) {
        for peer in &self.peers {
            if let Some(peer) = self.connections.get_mut(*peer) {
                peer.put_frame(message);
                // A broken connection is closed when it is read.
                let _broken = peer.flush();
            }
        }
    }

    fn deliver_committed(&mut self) {
        let mut committed = self.log.take_committed();
        while !committed.is_empty()
            && let Ok(record) = Record::decode_length_delimited(&mut committed)
        {
            self.messages += 1;
            self.deliver(&record);
        }

        for number in self.unflushed.drain(..) {
            if let Some(connection) = self.connections.get_mut(number) {
                let _broken = connection.flush();
            }
        }
    }

    fn deliver(&mut self, record: &Record) -> Option<()> {
        let sender = str::from_utf8(&record.sender).ok()?;
        let recipient = str::from_utf8(&record.recipient).ok()?;
        let here = [sender, recipient].map(|user| self.by_user.get(user).copied());
        if here == [None, None] {
            return None;
        }

        let conversation = ["c", sender.min(recipient), sender.max(recipient)].join(":");
        let seq = self.messages;
        if let [Some(number), _] = here {
            let conversation = conversation.clone();
            let sent = pb::Sent { conversation, seq, at: record.at, duplicate: false };
            self.queue(number, record.rid, ServerBody::Sent(sent));
        }

        let message = Some(pb::Message {
            seq,
            at: record.at,
            sender: sender.to_owned(),
            cmid: record.cmid.clone(),
            content: pb::Content::decode(record.content.clone()).ok(),
            ..pb::Message::default()
        });
        let push = pb::MessagePush { conversation, message, sender_read: None };
        for number in here.into_iter().flatten() {
            self.queue(number, 0, ServerBody::Message(push.clone()));
        }
        Some(())
    }

    fn queue(&mut self, number: usize, rid: u32, body: ServerBody) {
        if self.connections.get_mut(number).is_some_and(|connection| connection.queue(rid, body)) {
            self.unflushed.push(number);
        }
    }
}

/// The metrics that the generator reads, by a node's names.
fn metrics(messages: u64, log: &Log) -> String {
    let cpu_s = self_monitor::cpu_s("self");
    let syncs = log.syncs;
    format!(
        "stoa_im_messages_total {messages}\nprocess_cpu_seconds_total {cpu_s}\n\
         stoa_wal_fsyncs_total {syncs}\nstoa_wal_entries_total {syncs}\n"
    )
}

/// The user whom a token names.
fn subject_of(token: &str) -> Option<String> {
    let claims = URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    let claims: serde_json::Value = serde_json::from_slice(&claims).ok()?;
    Some(claims.get("sub")?.as_str()?.to_owned())
}
