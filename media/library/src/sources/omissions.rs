//! The tracks of an HLS or DASH source that its file lacks. Pure.

use live_core::hls::Tag;

/// How many tracks a source offers, of which only one audio track is fetched.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OfferedTracks {
    /// Audio tracks that differ in more than their quality.
    pub audio: usize,
    /// Subtitles that are not part of the video's frames.
    pub subtitles: usize,
}

impl OfferedTracks {
    /// Those of an HLS playlist. All groups of one type have the same members (RFC 8216,
    /// 4.3.4.1.1), so only the first is counted.
    pub(crate) fn of_playlist(text: &str) -> Self {
        let count = |kind| {
            let tags = text.lines().filter_map(|line| Tag::read(line.trim()));
            let mut groups = tags
                .filter(|tag| tag.name == "EXT-X-MEDIA" && tag.attribute("TYPE") == Some(kind))
                .map(|tag| tag.attribute("GROUP-ID"));
            groups.next().map_or(0, |first| 1 + groups.filter(|group| *group == first).count())
        };
        Self { audio: count("AUDIO"), subtitles: count("SUBTITLES") }
    }

    /// Says what is left out, if anything is.
    pub(crate) fn warning(self) -> Option<String> {
        let Self { audio, subtitles } = self;
        let of_audio = (audio > 1).then(|| format!("1 of {audio} audio tracks"));
        let of_text = (subtitles > 0).then(|| format!("0 of {subtitles} text tracks"));
        let counts = Vec::from_iter(of_audio.into_iter().chain(of_text)).join(" and ");
        (!counts.is_empty()).then(|| format!("{counts} are fetched from the source"))
    }
}

#[cfg(test)]
mod tests {
    use super::OfferedTracks;

    #[test]
    fn other_languages_and_subtitles_are_missed_but_other_qualities_are_not() {
        let warning = |renditions: &[(&str, &str)]| {
            let line = |(kind, group): &(&str, &str)| {
                format!("#EXT-X-MEDIA:TYPE={kind},GROUP-ID={group}\n")
            };
            OfferedTracks::of_playlist(&String::from_iter(renditions.iter().map(line))).warning()
        };
        assert_eq!(warning(&[("AUDIO", "low"), ("AUDIO", "high"), ("CLOSED-CAPTIONS", "c")]), None);
        assert_eq!(
            warning(&[("AUDIO", "low"), ("AUDIO", "high"), ("AUDIO", "low"), ("SUBTITLES", "s")]),
            Some("1 of 2 audio tracks and 0 of 1 text tracks are fetched from the source".into())
        );
    }
}
