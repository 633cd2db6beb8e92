//! Which test probes which row of the table "Tokens and keys" in SECURITY.md. A new row fails here
//! until it has one.

use std::{fs, path::Path};

use self::{Kind::*, Prober::*};
use super::Verdicts;

/// The credentials of this model.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    AccessToken,
    AgentToken,
    ApiKey,
    BreakoutToken,
    BroadcastSignature,
    BroadcastUrl,
    CallToken,
    ChatToken,
    EdgeKey,
    ExportLink,
    FileLink,
    GroupLink,
    IngressKey,
    Invitation,
    InviteLink,
    InvitedViewersToken,

    LinksRoomToken,
    MiniProgramKey,
    OperatorsSession,
    OwnedStreamKey,
    OwnedStreamLink,
    OwnersToken,
    RecordingLink,
    RecordingUrl,
    RefreshToken,
    RefreshedToken,
    ReminderToken,
    SetupLink,
    ShortLink,
    SignedUpload,
    StreamHostLink,
    StreamKey,
    UndatedChatToken,
    VerifiedNamesToken,
    ViewersPass,
    WatchLink,
}

enum Prober {
    ThisModel(&'static [Kind]),
    /// A file, and the name of a test in it.
    Elsewhere(&'static str, &'static str),
}

const PROBERS: &[(&str, Prober)] = &[
    ("API key", ThisModel(&[ApiKey])),
    ("access token", ThisModel(&[AccessToken, OwnersToken])),
    ("short link", ThisModel(&[ShortLink])),
    ("an owned stream's key and link", ThisModel(&[OwnedStreamKey, OwnedStreamLink])),
    ("link of a recording", ThisModel(&[RecordingLink])),
    ("invite link", ThisModel(&[InviteLink])),
    // It needs a carrier, which calls one node.
    (
        "a meeting's PIN",
        Elsewhere(
            "node/tests/it/rights/meeting/owned.rs",
            "every_credential_of_an_owned_room_opens_what_the_manual_says_and_no_more",
        ),
    ),
    ("the link of a stream's host", ThisModel(&[StreamHostLink])),
    ("a link's room token", ThisModel(&[LinksRoomToken, VerifiedNamesToken])),
    ("token of a breakout room", ThisModel(&[BreakoutToken])),
    ("token of a conversation's call", ThisModel(&[CallToken])),
    ("refreshed token", ThisModel(&[RefreshedToken])),
    ("agent's token", ThisModel(&[AgentToken])),
    // It needs a port that the configuration names.
    (
        "TURN password",
        Elsewhere(
            "tests/e2e/reload.test.mjs",
            "a stream URL lasts while its API key does, and chat tokens and TURN credentials until a new seed",
        ),
    ),
    ("key of an ingress", ThisModel(&[IngressKey])),
    ("key of a mini program's session", ThisModel(&[MiniProgramKey])),
    ("URL of a broadcast", ThisModel(&[BroadcastUrl])),
    ("signature of that URL", ThisModel(&[BroadcastSignature])),
    ("a stream's key and watch link", ThisModel(&[StreamKey, WatchLink])),
    ("URL of a recording", ThisModel(&[RecordingUrl])),
    ("viewer's pass", ThisModel(&[ViewersPass])),
    ("invitation of a viewer", ThisModel(&[Invitation])),
    ("room token of an invited viewer", ThisModel(&[InvitedViewersToken])),
    ("reminder token", ThisModel(&[ReminderToken])),
    // It needs an asset that FFmpeg has probed.
    (
        "signed URL of an asset",
        Elsewhere("tests/e2e/applications.test.mjs", "the URL of an asset ends with a suspension"),
    ),
    ("signed upload", ThisModel(&[SignedUpload])),
    ("chat login", ThisModel(&[ChatToken, RefreshToken, UndatedChatToken])),
    ("link of a group", ThisModel(&[GroupLink])),
    ("link to a chat file", ThisModel(&[FileLink])),
    ("link to a person's export", ThisModel(&[ExportLink])),
    ("setup link", ThisModel(&[SetupLink])),
    ("operator's session", ThisModel(&[OperatorsSession])),
    ("edge key", ThisModel(&[EdgeKey])),
    // A cluster in memory has no certificate authority.
    (
        "join token",
        Elsewhere(
            "node/tests/it/rights/endings.rs",
            "all_that_a_key_has_made_ends_with_its_revocation",
        ),
    ),
];

#[test]
fn every_credential_in_the_security_policy_has_a_test_that_probes_it() {
    let policy = read("SECURITY.md");
    let section = policy.lines().skip_while(|line| *line != "## Tokens and keys");
    let table = section.skip_while(|line| !line.starts_with("|-")).skip(1);
    let first_cells = table.map_while(|row| row.strip_prefix('|')?.split('|').next());
    let mut listed: Vec<String> = first_cells.map(without_links).collect();

    let mut probed: Vec<&str> = PROBERS.iter().map(|(row, _)| *row).collect();
    listed.sort();
    probed.sort_unstable();
    assert_eq!(listed, probed);

    for (row, prober) in PROBERS {
        if let Elsewhere(file, test) = prober {
            assert!(read(file).contains(test), "{row}: {file} has no test {test:?}");
        }
    }
}

/// A row counts as probed only if the sequences have seen both.
pub(super) fn assert_all_were_accepted_and_refused(verdicts: &Verdicts) {
    for (row, prober) in PROBERS {
        let ThisModel(kinds) = prober else { continue };
        for wanted in kinds.iter().flat_map(|kind| [(*kind, true), (*kind, false)]) {
            assert!(verdicts.contains(&wanted), "{row}: no sequence has seen {wanted:?}");
        }
    }
}

fn read(file: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(file);
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{file}: {error}"))
}

/// Of `[text](target)`, only the text stays.
fn without_links(cell: &str) -> String {
    let mut text = cell.trim().replace('[', "");
    while let Some((before, rest)) = text.split_once("](") {
        text = format!("{before}{}", rest.split_once(')').unwrap().1);
    }
    text
}
