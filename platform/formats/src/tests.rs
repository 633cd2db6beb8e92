//! Files are put together by hand here. `tests/e2e/files/pictures.test.mjs` has real ones.

use std::io::Cursor;

use crate::{
    Damage, Error, Inspection, MediaType, Orientation, Size, exif, first_webp_frame, inspect,
};

const SECRET: &[u8] = b"secret place";

fn look(file: &[u8]) -> Inspection {
    inspect(&mut Cursor::new(file)).unwrap()
}

fn damage(file: &[u8]) -> Damage {
    match inspect(&mut Cursor::new(file)) {
        Err(Error::Damaged(damage)) => damage,
        other => panic!("not damaged: {other:?}"),
    }
}

fn contains(file: &[u8], part: &[u8]) -> bool {
    file.windows(part.len()).any(|window| window == part)
}

/// Cleans a file and checks what holds for all: no secret, nothing more to remove, the same look.
fn cleaned(file: &[u8]) -> Vec<u8> {
    let (before, mut clean) = (look(file), Vec::new());
    before.write_clean(&mut Cursor::new(file), &mut clean).unwrap();
    let after = look(&clean);
    assert!(!contains(&clean, SECRET) && after.is_clean(), "{clean:?}");
    let looks = |found: &Inspection| (found.media_type, found.size(), found.orientation);
    assert_eq!(looks(&before), looks(&after));
    clean
}

/// Little-endian Exif with a maker and an orientation.
fn exif_of_a_camera(orientation: u8) -> Vec<u8> {
    let make = [0x0F, 1, 2, 0, 12, 0, 0, 0, 38, 0, 0, 0];
    let turn = [0x12, 1, 3, 0, 1, 0, 0, 0, orientation, 0, 0, 0];
    [b"II*\0\x08\0\0\0\x02\0".as_slice(), &make, &turn, &[0; 4], SECRET].concat()
}

fn length(body: &[u8], more: u32) -> u32 {
    u32::try_from(body.len()).unwrap() + more
}

fn segment(marker: u8, parts: &[&[u8]]) -> Vec<u8> {
    let body = parts.concat();
    [&[0xFF, marker], &length(&body, 2).to_be_bytes()[2..], &body].concat()
}

fn png_chunk(name: &[u8], body: &[u8]) -> Vec<u8> {
    let crc = crc32fast::hash(&[name, body].concat());
    [&length(body, 0).to_be_bytes(), name, body, &crc.to_be_bytes()].concat()
}

fn riff(name: &[u8], parts: &[&[u8]]) -> Vec<u8> {
    let body = parts.concat();
    [name, &length(&body, 0).to_le_bytes(), &body, &[0][..body.len() % 2]].concat()
}

fn iso(name: &[u8], parts: &[&[u8]]) -> Vec<u8> {
    let body = parts.concat();
    [&length(&body, 8).to_be_bytes(), name, &body].concat()
}

fn words(numbers: &[u32]) -> Vec<u8> {
    numbers.iter().flat_map(|number| number.to_be_bytes()).collect()
}

fn jpeg() -> Vec<u8> {
    let scan = [segment(0xDA, &[&[0; 6]]), b"pix\xFF\0\xFF\xD1els".to_vec()].concat();
    [
        vec![0xFF, 0xD8],
        segment(0xE0, &[b"JFIF\0\x01\x01\0\0\x01\0\x01\x02\x02", SECRET]),
        segment(0xE1, &[exif::PREFIX, &exif_of_a_camera(6)]),
        segment(0xE1, &[b"http://ns.adobe.com/xap/1.0/\0", SECRET]),
        segment(0xE2, &[b"ICC_PROFILE\0colours"]),
        segment(0xE2, &[b"MPF\0", SECRET]),
        segment(0xC2, &[&[8, 0, 30, 0, 40, 1]]),
        scan.clone(),
        segment(0xFE, &[SECRET]),
        scan,
        [&[0xFF, 0xD9], SECRET].concat(),
    ]
    .concat()
}

fn png() -> Vec<u8> {
    [
        b"\x89PNG\r\n\x1A\n".to_vec(),
        png_chunk(b"IHDR", &[words(&[40, 30]), vec![8, 6, 0, 0, 0]].concat()),
        png_chunk(b"iCCP", b"colours"),
        png_chunk(b"eXIf", &exif_of_a_camera(8)),
        png_chunk(b"IDAT", b"pixels"),
        png_chunk(b"tEXt", SECRET),
        png_chunk(b"prVt", SECRET),
        png_chunk(b"IEND", b""),
        SECRET.to_vec(),
    ]
    .concat()
}

fn webp() -> Vec<u8> {
    let frame = riff(b"ANMF", &[&[0, 0, 0, 0, 0, 0, 39, 0, 0, 29, 0, 0, 0, 0, 0, 0], b"pixels"]);
    let header = riff(b"VP8X", &[&[0x0E, 0, 0, 0, 39, 0, 0, 29, 0, 0]]);
    let (exif, xmp) = (riff(b"EXIF", &[&exif_of_a_camera(6)]), riff(b"XMP ", &[SECRET, b"!"]));
    riff(b"RIFF", &[b"WEBP", &header, &frame, &frame, &exif, &xmp])
}

fn gif() -> Vec<u8> {
    let frame = b"\x21\xF9\x04\0\0\0\0\0,\0\0\0\0\x01\0\x01\0\0\x02\x02\x44\x01\0".as_slice();
    let looping = b"\x21\xFF\x0BNETSCAPE2.0\x03\x01\0\0\0";
    let comment = [b"\x21\xFE\x0C", SECRET, b"\0"].concat();
    [b"GIF89a\x28\0\x1E\0\0\0\0".as_slice(), looping, frame, &comment, frame, b";", SECRET].concat()
}

fn track(handler: &[u8], matrix: [u32; 9], tables: &[&[u8]]) -> Vec<u8> {
    let header = [words(&[0, 7, 7, 1, 0, 0, 0, 0, 0, 0]), words(&matrix)].concat();
    let tkhd = iso(b"tkhd", &[&header, &words(&[40 << 16, 30 << 16])]);
    let (hdlr, minf) = (iso(b"hdlr", &[&[0; 8], handler]), iso(b"minf", &[&iso(b"stbl", tables)]));
    iso(b"trak", &[&tkhd, &iso(b"mdia", &[&hdlr, &minf]), &iso(b"udta", &[SECRET])])
}

/// A movie of 2.5 s, turned clockwise, with a track of positions whose one sample is in `mdat`.
fn movie(handler: &[u8]) -> Vec<u8> {
    let start =
        [iso(b"ftyp", &[b"isom\0\0\0\0"]), iso(b"mdat", &[b"pix", SECRET, b"els"])].concat();
    let main = track(handler, [0, 1 << 16, 0, 0xFFFF_0000, 0, 0, 0, 0, 1 << 30], &[]);
    let stco = iso(b"stco", &[&words(&[0, 1, 27])]);
    let stsc = iso(b"stsc", &[&words(&[0, 1, 1, 2, 1])]);
    let stsz = iso(b"stsz", &[&words(&[0, 0, 2, 5, 7])]);
    let route = track(b"meta", [0; 9], &[&stco, &stsc, &stsz]);
    let mvhd = iso(b"mvhd", &[&words(&[0, 7, 7, 600, 1_500])]);
    let moov = iso(b"moov", &[&mvhd, &main, &route, &iso(b"meta", &[SECRET])]);
    [start, iso(b"uuid", &[SECRET]), moov, iso(b"sefd", &[SECRET])].concat()
}

/// An image turned anticlockwise, with Exif in `mdat` and XMP in `idat`.
fn heic() -> Vec<u8> {
    let start =
        [iso(b"ftyp", &[b"heic\0\0\0\0"]), iso(b"mdat", &[b"pix", SECRET, b"els"])].concat();
    let infe = |id, kind: &[u8]| iso(b"infe", &[&[2, 0, 0, 0, 0, id, 0, 0], kind, b"\0"]);
    let items = [infe(1, b"hvc1"), infe(2, b"Exif"), infe(3, b"mime")].concat();
    let place = |id, method, at| [vec![0, id, 0, method, 0, 0, 0, 1], words(&[at, 12])].concat();
    let places = [place(1, 0, 24), place(2, 0, 27), place(3, 1, 0)].concat();
    let ipco = iso(b"ipco", &[&iso(b"ispe", &[&words(&[0, 40, 30])]), &iso(b"irot", &[&[1]])]);
    let ipma = iso(b"ipma", &[&words(&[0, 1]), &[0, 1, 2, 1, 0x82]]);
    let parts = [
        iso(b"pitm", &[&[0, 0, 0, 0, 0, 1]]),
        iso(b"iinf", &[&[0, 0, 0, 0, 0, 3], &items]),
        iso(b"iloc", &[&[1, 0, 0, 0, 0x44, 0, 0, 3], &places]),
        iso(b"iprp", &[&ipco, &ipma]),
        iso(b"idat", &[SECRET]),
    ];
    [start, iso(b"meta", &[&[0; 4], &parts.concat()]), iso(b"mpvd", &[SECRET])].concat()
}

/// As browsers record: the segment and the cluster have no size.
fn webm(track: &[u8]) -> Vec<u8> {
    let header = b"\x1A\x45\xDF\xA3\x87\x42\x82\x84webm\x18\x53\x80\x67\xFF".as_slice();
    let tracks = [b"\x16\x54\xAE\x6B\xFF\xAE\xFF", track].concat();
    [header, &tracks, b"\x1F\x43\xB6\x75\xFF\xA3\x86pixels\x12\x54\xC3\x67\x8C", SECRET].concat()
}

#[test]
fn a_jpeg_keeps_its_orientation_profile_and_scans_and_ends_at_its_end_marker() {
    let (found, clean) = (look(&jpeg()), cleaned(&jpeg()));
    assert_eq!((found.size(), found.orientation.to_exif()), (Size::new(30, 40), 6));
    assert!(found.is_progressive && contains(&clean, b"ICC_PROFILE\0colours"));
    assert!(clean.ends_with(b"pix\xFF\0\xFF\xD1els\xFF\xD9"));
}

#[test]
fn a_png_keeps_its_orientation_and_profile_and_loses_unknown_chunks() {
    let clean = cleaned(&png());
    assert_eq!(look(&clean).size(), Size::new(30, 40));
    assert!(contains(&clean, b"colours") && clean.ends_with(&png_chunk(b"IEND", b"")));
}

#[test]
fn a_webp_gets_its_length_and_flags_corrected_and_is_measured_as_stored() {
    let clean = cleaned(&webp());
    assert_eq!((&clean[4..8], clean[20]), (&length(&clean[8..], 0).to_le_bytes()[..], 0x0A));
    assert_eq!((look(&clean).size(), look(&clean).is_animated), (Size::new(40, 30), true));
    assert!(first_webp_frame(&clean).unwrap().0.ends_with(b"\x27\0\0\x1D\0\0pixels"));
}

#[test]
fn a_gif_keeps_its_frames_and_looping() {
    let clean = cleaned(&gif());
    assert!(look(&clean).is_animated && contains(&clean, b"NETSCAPE") && clean.ends_with(b"\0;"));
}

#[test]
fn a_movie_loses_its_user_data_dates_and_route_while_no_sample_moves() {
    let clean = cleaned(&movie(b"vide"));
    let found = look(&clean);
    assert_eq!((found.media_type, found.duration_ms), (MediaType::Mp4, Some(2_500)));
    assert_eq!((found.size(), found.orientation.to_exif()), (Size::new(30, 40), 6));
    assert_eq!(clean[24..42], [b"pix".as_slice(), &[0; 12], b"els"].concat());
    assert!(!contains(&clean, &words(&[7, 7])) && !contains(&clean, b"meta"));
}

#[test]
fn what_lies_between_the_samples_goes_unless_the_tables_leave_a_doubt() {
    // Two chunks of three bytes, with a dash camera's position between them.
    let file = |handler: &[u8], stsz: &[u32]| {
        let stco = iso(b"stco", &[&words(&[0, 2, 24, 39])]);
        let stsc = iso(b"stsc", &[&words(&[0, 1, 1, 1, 1])]);
        let trak = track(handler, [0; 9], &[&stco, &stsc, &iso(b"stsz", &[&words(stsz)])]);
        let mdat = iso(b"mdat", &[b"pix", b"gps 48.2 16.", b"els"]);
        [iso(b"ftyp", &[b"isom\0\0\0\0"]), mdat, iso(b"moov", &[&trak])].concat()
    };
    let samples = |handler, stsz| cleaned(&file(handler, stsz))[24..42].to_vec();

    assert_eq!(samples(b"vide", &[0, 0, 2, 3, 3]), [b"pix".as_slice(), &[0; 12], b"els"].concat());
    // More samples than the chunks have, and QuickTime's size of 1 for any uncompressed audio.
    assert_eq!(samples(b"vide", &[0, 0, 3, 3, 3, 3]), b"pixgps 48.2 16.els");
    assert_eq!(samples(b"soun", &[0, 1, 2]), b"pixgps 48.2 16.els");
}

#[test]
fn subtitles_go_from_a_chat_video_and_stay_in_one_of_the_library() {
    let mut file = movie(b"vide");
    let handler = file.windows(4).position(|window| window == b"meta").unwrap();
    file[handler..handler + 4].copy_from_slice(b"sbtl");
    assert!(!contains(&cleaned(&file), b"sbtl"));

    let found = crate::inspect_with_matroska(&mut Cursor::new(&file)).unwrap();
    let mut served = Vec::new();
    found.write_clean(&mut Cursor::new(&file), &mut served).unwrap();
    assert!(contains(&served, b"sbtl") && served[24..42] == file[24..42]);
}

#[test]
fn boxes_and_items_of_unknown_kinds_go() {
    let renamed = |mut file: Vec<u8>, name: &[u8]| {
        let at = file.windows(4).position(|window| window == name).unwrap();
        file[at..at + 4].copy_from_slice(b"novl");
        file
    };
    cleaned(&renamed(movie(b"vide"), b"udta"));
    cleaned(&renamed(heic(), b"Exif"));
}

#[test]
fn one_sync_word_alone_is_no_aac() {
    let frame = b"\xFF\xF1\x50\x40\x01\x1F\xFC\0";
    assert_eq!(look(&frame.repeat(2)).media_type, MediaType::Aac);
    assert_eq!(look(&[frame.as_slice(), &[0; 8]].concat()).media_type, MediaType::Unknown);
}

#[test]
fn a_container_without_video_is_audio() {
    assert_eq!(look(&movie(b"soun")).media_type, MediaType::M4a);
    assert_eq!(look(&webm(b"\xE1\x80")).media_type, MediaType::WebmAudio);
}

#[test]
fn a_heic_has_its_exif_and_xmp_blanked_in_place_and_its_video_cut_off() {
    let clean = cleaned(&heic());
    assert_eq!(clean.len(), heic().len() - 20);
    assert_eq!((look(&clean).size(), look(&clean).orientation.to_exif()), (Size::new(30, 40), 8));
    assert!(contains(&clean, b"pix") && contains(&clean, b"hvc1") && !contains(&clean, b"Exif"));
}

#[test]
fn a_webm_loses_tags_that_follow_a_cluster_of_unknown_size() {
    let clean = cleaned(&webm(b"\xE0\x86\xB0\x81\x28\xBA\x81\x1E"));
    assert_eq!(
        (look(&clean).media_type, look(&clean).size()),
        (MediaType::Webm, Size::new(40, 30))
    );
    assert!(contains(&clean, b"pixels"));
}

#[test]
fn a_file_that_is_cut_off_anywhere_is_refused_or_cleaned() {
    for file in [jpeg(), png(), webp(), gif(), movie(b"vide"), heic(), webm(b"")] {
        let starts = (0..file.len()).map(|end| &file[..end]);
        for start in starts.filter(|start| inspect(&mut Cursor::new(start)).is_ok()) {
            cleaned(start);
        }
    }
    assert_eq!(damage(&jpeg()[..60]), Damage::Missing("image data"));
    assert_eq!(damage(&movie(b"vide")[..50]), Damage::Missing("movie header"));
}

#[test]
fn a_file_with_more_parts_than_any_editor_writes_is_refused() {
    let frames = b"\x21\xF9\0\x21\xFE\0".repeat(140_000);
    assert_eq!(damage(&[&gif()[..13], &frames].concat()), Damage::TooManyParts);
}

#[test]
fn only_text_for_people_and_known_media_are_inline() {
    let long = "€".repeat(3_000);
    for text in ["Use <script>alert(1)</script>\r\n", "\u{FEFF}你好", "<3", "GIF89a is old", &long]
    {
        assert_eq!(look(text.as_bytes()).media_type, MediaType::Text, "{text}");
    }
    let active = ["<!DOCTYPE html>", "\u{FEFF}\n <svg/>", "<?xml ?>", "%PDF-1.7", "#!/bin/sh"];
    for file in active.map(str::as_bytes).into_iter().chain([b"\xFF\xFEa\0".as_slice(), b"PK\x03"])
    {
        assert!(!look(file).media_type.is_inline(), "{file:?}");
    }
    assert_eq!(look(b"\xFF\xFB\x90\0").media_type, MediaType::Mp3);
    assert!(MediaType::ALL.iter().all(|known| MediaType::from_mime(known.mime()) == *known));
}

#[test]
fn each_exif_orientation_brings_its_own_corner_to_the_top_left() {
    let stored = Size { width: 4, height: 3 };
    let corners = [(0, 0), (3, 0), (3, 2), (0, 2), (0, 0), (0, 2), (3, 2), (3, 0)];
    for (value, corner) in (1..).zip(corners) {
        let orientation = Orientation::from_exif(value);
        assert_eq!(orientation.stored_position(orientation.upright(stored), 0, 0), corner);
        assert_eq!(orientation.to_exif(), value);
    }
}

#[test]
fn a_size_is_never_enlarged_and_never_shrinks_to_nothing() {
    let fit = |width, height| Some(Size { width, height }.fit(320));
    assert_eq!(fit(4_000, 3_000), Size::new(320, 240));
    assert_eq!(fit(100, 50), Size::new(100, 50));
    assert_eq!(fit(1, 30_000), Size::new(1, 320));
}
