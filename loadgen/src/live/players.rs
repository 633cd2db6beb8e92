//! Minimal players: each is a socket that sends a player's request and lets the kernel discard the
//! response.

use std::{
    io::{ErrorKind, Write as _},
    mem::MaybeUninit,
    net::{SocketAddr, TcpStream},
};

use anyhow::{Context as _, Result, bail};
use socket2::Socket;
use tokio::time::{Duration, sleep_until};

use crate::clock;

/// `MSG_TRUNC` of tcp(7): what has come is dropped instead of copied.
pub(super) const THROW_AWAY: i32 = 0x20;
/// Every player is looked at this often: at 1 Mbit/s, 12 kB have come by then.
const EVERY: Duration = Duration::from_millis(100);
/// They are looked at in so many groups, one after the other, so that not all of them speak to the
/// server at once.
const GROUPS: u32 = 10;
/// Most that is dropped at once: what a socket holds.
const AT_ONCE_MAX: usize = 4 * 1024 * 1024;
/// Connected players must keep draining while others connect.
const SEATED_AT_ONCE: usize = 50;

/// One player.
struct Player {
    socket: Socket,
    /// What has come so far.
    bytes: u64,
}

/// Some players of one stream.
pub(super) struct Players {
    players: Vec<Player>,
    scrap: Vec<u8>,
}

/// Bytes received in an interval.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ReceivedBytes {
    /// Bytes for all of them.
    pub(super) all: u64,
    /// Bytes of the slowest player.
    pub(super) least: u64,
}

impl Players {
    /// Starts `count` players that send `asks` and nothing more.
    pub(super) async fn start(address: SocketAddr, asks: &[u8], count: usize) -> Result<Self> {
        let mut seated =
            Self { players: Vec::with_capacity(count), scrap: Vec::with_capacity(AT_ONCE_MAX) };
        for number in 0..count {
            let mut socket = TcpStream::connect(address).context("a player cannot connect")?;
            socket.write_all(asks)?;
            socket.set_nonblocking(true)?;
            seated.players.push(Player { socket: socket.into(), bytes: 0 });
            if number % SEATED_AT_ONCE == 0 {
                seated.watch(EVERY / GROUPS).await?;
            }
        }
        Ok(seated)
    }

    /// Swallows what comes for so long.
    pub(super) async fn watch(&mut self, time: Duration) -> Result<ReceivedBytes> {
        let before: Vec<u64> = self.players.iter().map(|player| player.bytes).collect();
        let (mut due, group) = (clock::now(), self.players.len().div_ceil(GROUPS as usize).max(1));
        let until = due + time;
        while due < until {
            for players in self.players.chunks_mut(group) {
                for player in players {
                    player.swallow(self.scrap.spare_capacity_mut())?;
                }
                due += EVERY / GROUPS;
                sleep_until(due).await;
            }
        }
        let came = self.players.iter().zip(before).map(|(player, before)| player.bytes - before);
        Ok(ReceivedBytes { all: came.clone().sum(), least: came.min().unwrap_or(0) })
    }
}

impl Player {
    fn swallow(&mut self, scrap: &mut [MaybeUninit<u8>]) -> Result<()> {
        match self.socket.recv_with_flags(scrap, THROW_AWAY) {
            Ok(0) => bail!("the server hung up on a player after {} bytes", self.bytes),
            Ok(count) => self.bytes += count as u64,
            Err(error) if error.kind() == ErrorKind::WouldBlock => {}
            Err(error) => return Err(error).context("a player's connection broke"),
        }
        Ok(())
    }
}
