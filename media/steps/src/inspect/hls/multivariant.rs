//! Rules for a multivariant playlist (RFC 8216, 4.3.4).

use std::collections::BTreeSet;

use super::{
    Violations,
    tags::{Line, repeated},
};
use crate::inspect::catalogue::Kind;

const INVALID: Kind = Kind::HLSInvalidMasterM3u8;
const GROUP_TYPES: [&str; 4] = ["AUDIO", "VIDEO", "SUBTITLES", "CLOSED-CAPTIONS"];
const VIDEO_CODECS: [&str; 8] = ["avc1", "avc3", "hvc1", "hev1", "dvh1", "dvhe", "av01", "vp09"];

pub(super) fn judge(lines: &[Line<'_>], violations: &mut Violations) {
    if let Some(line) = repeated(lines, &["EXT-X-VERSION", "EXT-X-START"]) {
        violations.add(INVALID, Some(line), format_args!("{} is repeated", line.tag));
    }
    let renditions = lines.iter().filter(|line| line.tag == "EXT-X-MEDIA");
    let groups: BTreeSet<_> =
        renditions.filter_map(|it| it.attribute("TYPE").zip(it.attribute("GROUP-ID"))).collect();
    for (index, line) in lines.iter().enumerate() {
        let required: &[&str] = match line.tag {
            "EXT-X-STREAM-INF" => {
                if !lines.get(index + 1).is_some_and(Line::is_uri) {
                    violations.add(INVALID, Some(line), "no URI follows EXT-X-STREAM-INF");
                }
                judge_variant(line, &groups, violations);
                &["BANDWIDTH"]
            }
            "EXT-X-I-FRAME-STREAM-INF" => &["BANDWIDTH", "URI"],
            "EXT-X-MEDIA" if line.attribute("TYPE") == Some("SUBTITLES") => {
                &["GROUP-ID", "NAME", "URI"]
            }
            "EXT-X-MEDIA" => &["TYPE", "GROUP-ID", "NAME"],
            "EXTINF" | "EXT-X-TARGETDURATION" | "EXT-X-MEDIA-SEQUENCE" | "EXT-X-ENDLIST" => {
                let cause = format_args!("{} belongs in a media playlist", line.tag);
                violations.add(INVALID, Some(line), cause);
                &[]
            }
            _ => &[],
        };
        if let Some(name) = required.iter().find(|name| line.attribute(name).is_none()) {
            violations.add(INVALID, Some(line), format_args!("{} lacks {name}", line.tag));
        }
    }
}

fn judge_variant(line: &Line<'_>, groups: &BTreeSet<(&str, &str)>, violations: &mut Violations) {
    if line.attribute("BANDWIDTH").is_some_and(|rate| rate.parse::<u64>().is_err()) {
        violations.add(INVALID, Some(line), "BANDWIDTH is no integer");
    }
    for kind in GROUP_TYPES {
        let group = line.attribute(kind).filter(|group| *group != "NONE");
        if group.is_some_and(|group| !groups.contains(&(kind, group))) {
            violations.add(INVALID, Some(line), format_args!("its {kind} group is not defined"));
        }
    }
    let lacking = match line.attribute("CODECS") {
        None => "CODECS",
        Some(codecs)
            if VIDEO_CODECS.iter().any(|codec| codecs.contains(codec))
                && line.attribute("RESOLUTION").is_none() =>
        {
            "RESOLUTION"
        }
        Some(_) => return,
    };
    violations.add(Kind::HLSMasterM3u8Recommended, Some(line), lacking);
}
