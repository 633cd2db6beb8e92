//! Example origin for testing players: loops an FLV file in real time, without access control.
//!
//! `cargo run -p live-origin --example serve -- FILE.flv 127.0.0.1:8080`, then
//! `http://127.0.0.1:8080/live/show.m3u8` or `.flv`.

use std::time::Duration;

use live_core::{
    flv::Demuxer,
    media::Unit,
    url_signing::{AccessRules, StreamAccess},
};
use live_origin::{Hls, StreamRegistry, hls, http, registry};
use tokio::{net::TcpListener, time::Instant};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut arguments = std::env::args().skip(1);
    let file = arguments.next().ok_or("which FLV file?")?;
    let address = arguments.next().unwrap_or_else(|| "127.0.0.1:8080".to_owned());
    let mut demuxer = Demuxer::default();
    let mut units = Vec::new();
    for piece in std::fs::read(file)?.chunks(10_000) {
        demuxer.handle_input(piece);
        while let Some(unit) = demuxer.poll_unit()? {
            units.push(unit);
        }
    }
    let open = AccessRules { open: true, ..AccessRules::default() };
    let access = StreamAccess { push: open.clone(), play: open };
    let registry = StreamRegistry::new(registry::Config { access, ..registry::Config::default() });
    let hls = Hls::new(registry.clone(), hls::Config::default());
    tokio::spawn(publish(registry.clone(), units));
    axum::serve(TcpListener::bind(address).await?, http::router(registry, hls)).await?;
    Ok(())
}

async fn publish(registry: StreamRegistry, units: Vec<Unit>) {
    while let Ok(publisher) = registry.publish_as(&"show".into()) {
        let began = Instant::now();
        for unit in &units {
            if let Unit::Frame(frame) = unit {
                tokio::time::sleep_until(began + Duration::from_micros(frame.dts.0)).await;
            }
            publisher.push(unit.clone());
        }
    }
}
