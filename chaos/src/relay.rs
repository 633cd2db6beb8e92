//! Command that runs the `chaos::shape` proxy, controlled from standard input.

use core::net::SocketAddr;
use std::{io, thread};

use anyhow::Result;
use chaos::shape::{LinkConditions, Shaper, ShaperCommand};
use clap::Args;
use tokio::{
    runtime,
    sync::{mpsc, oneshot},
};

use crate::say;

/// Where, and what is to happen.
#[derive(Args)]
pub(crate) struct Shape {
    /// Where clients send to; port 0 takes a free one, which is printed.
    #[arg(long, default_value = "127.0.0.1:0")]
    listen: SocketAddr,
    /// The node.
    #[arg(long)]
    to: SocketAddr,
    /// All clients share one link, as on a home network.
    #[arg(long)]
    shared: bool,
    /// Seed of the random impairments.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    #[command(flatten)]
    weather: LinkConditions,
}

/// Relays until the input ends.
///
/// # Errors
///
/// The address is taken.
pub(crate) fn shape(args: Shape) -> Result<()> {
    let (orders, taken) = mpsc::channel(16);
    runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
        let shaper = Shaper::new(args.listen, args.to, args.weather).await?;
        let shaper = shaper.with(args.shared, args.seed);
        say(&format!("listening on {}", shaper.address()?));
        thread::spawn(move || follow(&orders));
        shaper.run(taken).await
    })
}

/// Each line is a change; an empty one asks what happened so far. Every line is answered.
fn follow(orders: &mpsc::Sender<ShaperCommand>) {
    for line in io::stdin().lines().map_while(Result::ok) {
        let (order, count) = if line.trim().is_empty() {
            let (tell, count) = oneshot::channel();
            (ShaperCommand::Count(tell), Some(count))
        } else {
            match LinkConditions::read(&line) {
                Ok(weather) => (ShaperCommand::Change(weather), None),
                Err(error) => {
                    say(&format!("not understood: {}", error.kind()));
                    continue;
                }
            }
        };
        if orders.blocking_send(order).is_err() {
            return;
        }
        match count.map(oneshot::Receiver::blocking_recv) {
            Some(Ok(counts)) => say(&format!("{counts:?}")),
            Some(Err(_)) => return,
            None => say("changed"),
        }
    }
}
