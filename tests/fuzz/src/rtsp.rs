//! Fuzz target for the RTSP client's handling of camera responses.

use live_core::media::{Demuxed, Unit};
use live_origin::{Dialer, rtsp::Player};
use tokio::{
    io::{AsyncWriteExt as _, copy, sink},
    net::TcpListener,
    runtime::Builder,
};

/// All that a camera ever says, whatever it is asked.
pub fn camera(data: &[u8]) {
    let runtime = Builder::new_current_thread().enable_all().build().expect("a runtime");
    runtime.block_on(async {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let at = listener.local_addr().expect("an address");
        let data = data.to_vec();
        tokio::spawn(async move {
            let (mut socket, _) = listener.accept().await?;
            let (mut asked, mut says) = socket.split();
            says.write_all(&data).await?;
            says.shutdown().await?;
            copy(&mut asked, &mut sink()).await
        });
        play(&format!("rtsp://me:se%3Acret@{at}/camera"), at).await;
    });
}

async fn play(url: &str, at: std::net::SocketAddr) {
    let url = url.parse().expect("an address");
    let Ok(mut player) = Player::open(&Dialer::default(), &url, &[at]).await else { return };
    while let Ok(Some(demuxed)) = player.next().await {
        if let Demuxed::Unit(Unit::Frame(frame)) = demuxed {
            assert!(frame.dts <= frame.pts, "shown before it is decoded");
        }
    }
}
