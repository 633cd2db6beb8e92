//! Fuzz targets for stream ingest: RTMP server and client, AMF0, FLV, and pulled HLS.

use std::sync::Arc;

use live_core::{
    aac, amf,
    flv::{self, Context, Demuxer},
    hls::{Playlist, read_playlist},
    media::{Frame, Unit, VideoCodec},
    orientation::Orientation,
    record::SegmentPlaylist,
    rtmp::{Client, ClientEvent, Event, Server},
    ts,
};

/// Values as commands and metadata hold them.
pub fn amf0(data: &[u8]) {
    let Ok(values) = amf::read_all(data) else { return };
    let written = amf::write_all(&values);
    let again = amf::read_all(&written);
    // Numbers that are none are not equal to themselves: the bytes are.
    let Ok(again) = again else { panic!("what was read cannot be written and read: {again:?}") };
    assert_eq!(amf::write_all(&again), written, "values changed on the way");
}

/// A file or an HTTP-FLV stream. What was read must survive being written.
pub fn flv(data: &[u8]) {
    let read = |step: usize| {
        let (mut demuxer, mut units) = (Demuxer::default(), Vec::new());
        for part in data.chunks(step) {
            demuxer.handle_input(part);
            loop {
                match demuxer.poll_unit() {
                    Ok(Some(unit)) => units.push(unit),
                    Ok(None) => break,
                    Err(_) => return units,
                }
            }
        }
        units
    };
    mpeg_audio(data);
    let units = read(4_096);
    assert_eq!(units, read(97), "units depend on how their bytes came");
    units.iter().for_each(check);
    rewrite_pictures(&units);
    let mut out = bytes::BytesMut::from(&flv::header(true, true)[..]);
    let mut context = Context::default();
    for unit in &units {
        context = context.after(unit);
        flv::put_tag(&mut out, unit, context);
    }
    let mut again = Demuxer::default();
    again.handle_input(&out);
    while let Ok(Some(unit)) = again.poll_unit() {
        check(&unit);
    }
}

/// What an SRT encoder sends, or segments of another server's HLS. The input is read three times in
/// a row: as a segment, up to a reported loss, and to the end.
pub fn transport_stream(data: &[u8]) {
    let read = |step: usize| {
        let mut demuxer = ts::Demuxer::default();
        let result = (0..3).try_for_each(|round| {
            data.chunks(step).try_for_each(|part| demuxer.handle_input(part))?;
            if round == 1 {
                demuxer.handle_loss();
                return Ok(());
            }
            if round == 0 { demuxer.end_segment() } else { demuxer.finish() }
        });
        let demuxed: Vec<_> = std::iter::from_fn(|| demuxer.poll()).collect();
        (demuxed, result, demuxer.take_losses(), demuxer.dropped_track())
    };
    let outcome = read(4_096);
    assert_eq!(outcome, read(97), "the outcome depends on how the bytes came");

    // Ingest reads the parameter sets once more.
    let now = proto::time::Instant(0);
    let mut cache = live_core::gop_cache::GopCache::new(now, std::time::Duration::ZERO);
    for unit in outcome.0.iter().cloned().filter_map(live_core::media::Demuxed::into_unit) {
        cache.push(now, unit);
    }

    // Video that is announced begins with its configuration and a key frame.
    let mut is_configured = false;
    let mut has_begun = false;
    for unit in outcome.0.into_iter().filter_map(live_core::media::Demuxed::into_unit) {
        check(&unit);
        match unit {
            Unit::Video(config) => {
                is_configured = !config.record.is_empty();
                has_begun &= is_configured;
            }
            Unit::Frame(frame) if frame.kind == proto::media::MediaKind::Video => {
                has_begun |= frame.keyframe;
                assert!(is_configured && has_begun, "a frame cannot be decoded");
            }
            Unit::Frame(_) | Unit::Audio(_) | Unit::Data(_) => {}
        }
    }
}

/// What renditions and the still pictures of HLS do with a publisher's video.
fn rewrite_pictures(units: &[Unit]) {
    let mut config = None;
    for unit in units {
        match (unit, config) {
            (Unit::Video(next), _) => config = Some(next),
            (Unit::Frame(frame), Some(config)) => {
                let user_data = live_core::sei::UserData::of(config.codec, &frame.data);
                user_data.add_to(config.codec, &mut frame.clone());
                drop(live_core::idr::repeatable(config, &frame.data));
            }
            _ => {}
        }
    }
}

/// The same bytes as the payloads of MP3 or MP2.
fn mpeg_audio(data: &[u8]) {
    let split = |step: usize| {
        let mut splitter = live_core::mpeg_audio::Splitter::default();
        let mut frames = Vec::new();
        for part in data.chunks(step) {
            splitter.handle_input(None, part);
            frames.extend(std::iter::from_fn(|| splitter.poll_frame()).map(|frame| frame.data));
        }
        frames
    };
    assert_eq!(split(4_096), split(97), "frames depend on how their bytes came");
}

/// Its playlists.
pub fn hls_playlist(data: &[u8]) {
    if let Ok(Playlist::Media(media)) = read_playlist(&String::from_utf8_lossy(data)) {
        assert!(media.target.as_secs() <= 600, "nobody waits so long");
        let resources =
            media.segments.iter().flat_map(|it| it.media.iter().chain(it.map.as_deref()));
        assert!(resources.filter_map(|it| it.range.as_ref()).all(|range| !range.is_empty()));
    }

    // An egress that has changed its node reads its own playlist from a bucket.
    let signed = format!("{}# MX_1\n", String::from_utf8_lossy(data));
    if let Some(playlist) = SegmentPlaylist::resume(&signed, "MX_1") {
        assert!(playlist.window(true).ends_with("#EXT-X-ENDLIST\n"), "a playlist does not end");
    }
}

/// A client's bytes to the server, including the handshake.
pub fn rtmp_server(data: &[u8]) {
    let run = |step: usize| {
        let (mut server, mut seen) = (Server::default(), Vec::new());
        for part in data.chunks(step) {
            server.handle_input(part);
            loop {
                match server.poll_event() {
                    Ok(Some(event)) => {
                        if let Event::Unit(unit) = &event {
                            check(unit);
                        }
                        seen.push(event);
                        server.accept();
                    }
                    Ok(None) => break,
                    Err(_) => return seen,
                }
            }
        }
        seen
    };
    assert_eq!(run(4_096), run(61), "events depend on how their bytes came");
}

/// What a server sends to a push or a player of ours.
pub fn rtmp_client(data: &[u8]) {
    let Ok(target) = "rtmp://host/live/name".parse::<live_core::rtmp::Target>() else {
        panic!("an address was refused");
    };
    let audio = aac::config(48_000, 2).map(|config| Unit::Audio(Arc::new(config)));
    for client in [Client::push_to, Client::play] {
        let mut client = client(target.clone());
        for part in data.chunks(500) {
            client.handle_input(part);
            while let Ok(Some(event)) = client.poll_event() {
                match event {
                    ClientEvent::Unit(unit) => check(&unit),
                    ClientEvent::Ready => client.push(audio.as_slice()),
                    ClientEvent::LegacyAudio(_) | ClientEvent::Ended => {}
                }
            }
        }
        client.finish();
        client.poll_output();
    }
}

/// What every unit promises.
fn check(unit: &Unit) {
    match unit {
        Unit::Frame(Frame { dts, pts, data, .. }) => {
            assert!(pts >= dts && !data.is_empty(), "a frame is empty or shown too early");
            let turned = Orientation::from_degrees(90).unwrap_or_default();
            for codec in [VideoCodec::H264, VideoCodec::Hevc] {
                let orientation = Orientation::declared_in(codec, data).unwrap_or(turned);
                let added = orientation.declare(codec, data.clone()).len() - data.len();
                assert!(added <= 12, "more than one SEI was added");
            }
        }
        Unit::Audio(config) => {
            let is_said = (1..=8).contains(&config.channels) && config.rate_hz > 0;
            assert!(is_said || config.record.is_empty(), "{config:?}");
        }
        Unit::Video(config) => {
            assert!(config.width <= 20_000 && config.height <= 20_000, "{config:?}");
            assert!(config.display_size().0 <= 4 * config.width + 2, "{config:?}");
        }
        Unit::Data(values) => assert!(amf::read_all(values).is_ok(), "players cannot read it"),
    }
}
