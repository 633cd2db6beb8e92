//! Tokens for promoting a viewer into a call: chat token, invitation and room token.
//!
//! The flow is stateless. An invitation may be public: it is useless without the chat token of the
//! viewer it names, which only that viewer has. So it also ends with that token's broadcast.

use cluster_http::{Error, has_claim};
use platform_auth::{
    Claims, INVITED_CLAIM, LEEWAY_S, REMINDS_CLAIM, Token, VideoGrant, WATCHES_CLAIM,
    lineage::Lineage, viewing,
};
use proto::{id::RoomName, room::command::RevokedTokens};

/// Lifetime of a viewer's chat token: an evening.
const CHAT_TOKEN_S: u64 = 6 * 60 * 60;
/// Lifetime of an invitation: enough to get ready for the camera.
const INVITATION_S: u64 = 5 * 60;
/// Lifetime of the room token, which is refreshed during the call.
const ADMISSION_S: u64 = 10 * 60;
/// Lifetime of a reminder token. Pages get a new one whenever they read the stream's details.
const REMINDER_TOKEN_S: u64 = 60 * 60;

fn token(identity: &str, room: &RoomName, claim: &str, expires_at_s: u64) -> Token {
    let video = VideoGrant {
        room: Some(room.to_string()),
        can_publish: Some(false),
        can_subscribe: Some(false),
        can_publish_data: Some(true),
        ..VideoGrant::default()
    };
    Token {
        sub: identity.to_owned(),
        exp: Some(expires_at_s),
        video: Some(video),
        other: [(claim.to_owned(), true.into())].into(),
        ..Token::default()
    }
}

/// A chat token for a viewer of a room. An earlier token for the same room keeps the identity.
pub(crate) fn chat_token(
    before: Option<&Claims>,
    fresh: String,
    name: &str,
    room: &RoomName,
    now_s: u64,
) -> Token {
    let known = before.filter(|claims| {
        has_claim(claims, WATCHES_CLAIM) && claims.grant.room.as_ref() == Some(room)
    });
    let known = known.and_then(|claims| claims.identity.as_ref()).map(ToString::to_string);
    let pass =
        token(&known.unwrap_or(fresh), room, WATCHES_CLAIM, now_s.saturating_add(CHAT_TOKEN_S));
    Token { name: (!name.is_empty()).then(|| name.to_owned()), ..pass }
}

/// A token with which a viewer asks to be told when the stream of this room begins.
pub(crate) fn reminder_token(room: &RoomName, now_s: u64) -> Token {
    token("viewer", room, REMINDS_CLAIM, now_s.saturating_add(REMINDER_TOKEN_S))
}

/// An invitation of one viewer into a room, for which the viewer's tokens are `revoked` so far.
pub(crate) fn invitation(
    identity: &str,
    room: &RoomName,
    revoked: RevokedTokens,
    now_s: u64,
) -> Token {
    // A removal spares tokens of the last minute, for issuers with slow clocks. So the invitation
    // is dated back by that minute, but not behind an earlier removal, which reaches at most into
    // the next second. A revocation that reaches further is meant to hold for new tokens.
    let after_removal_s = revoked.issued_before_s.min(now_s.saturating_add(1));
    let issued_at_s = now_s.saturating_sub(LEEWAY_S).max(after_removal_s);
    let invitation = token(identity, room, INVITED_CLAIM, now_s.saturating_add(INVITATION_S));
    Token { nbf: Some(issued_at_s), ..invitation }
}

/// A room token in exchange for a viewer's chat token and invitation. It has the invitation's date,
/// so that both are revoked together.
///
/// # Errors
/// [`Error::GrantMissing`] or [`Error::WrongRoom`]: the two are not for each other, or not for this
/// room.
pub(crate) fn admission(
    pass: &Claims,
    invitation: &Claims,
    room: &RoomName,
    now_s: u64,
) -> Result<Token, Error> {
    if !has_claim(pass, WATCHES_CLAIM) {
        return Err(Error::GrantMissing(WATCHES_CLAIM));
    }
    let identity = pass.identity.as_ref().ok_or(Error::IdentityMissing)?;
    if !has_claim(invitation, INVITED_CLAIM) || invitation.identity.as_ref() != Some(identity) {
        return Err(Error::GrantMissing(INVITED_CLAIM));
    }
    if [pass, invitation].iter().any(|claims| claims.grant.room.as_ref() != Some(room)) {
        return Err(Error::WrongRoom);
    }
    let expires_at_s = now_s.saturating_add(ADMISSION_S);
    let mut token = Token {
        name: pass.token.name.clone(),
        nbf: invitation.token.issued_at_s(),
        ..Token::join(identity.as_str(), room.as_str(), expires_at_s)
    };
    if room.is_breakout_name() {
        // It then ends with a move out of that room.
        token.move_to(room);
    }
    let broadcast = viewing::broadcast_of(pass);
    let lineage = invitation.token.lineage().map(|lineage| Lineage { broadcast, ..lineage });
    Ok(lineage.iter().fold(token, Token::with_lineage))
}

#[cfg(test)]
mod tests {
    use platform_auth::fixtures::{NOW_S, keys};

    use super::{Claims, Error, RevokedTokens, RoomName, Token};
    use crate::routes::viewer_tokens as tokens;

    fn claims(token: &Token) -> Claims {
        keys().verify(&keys().sign(None, token).unwrap(), NOW_S).unwrap()
    }

    #[test]
    fn an_invitation_opens_the_room_with_the_pass_of_the_viewer_it_names_alone() {
        let (hall, other) = (RoomName::from("hall"), RoomName::from("other"));
        let pass =
            |who: &str, room| claims(&tokens::chat_token(None, who.to_owned(), "Eve", room, NOW_S));
        let invitation =
            |who, room| claims(&tokens::invitation(who, room, RevokedTokens::default(), NOW_S));
        let admit = |pass, invitation| tokens::admission(&pass, &invitation, &hall, NOW_S);

        let token = admit(pass("eve", &hall), invitation("eve", &hall)).unwrap();
        let Claims { identity, grant, .. } = claims(&token);
        assert_eq!((identity.unwrap().as_str(), grant.name.as_str()), ("eve", "Eve"));
        assert_eq!(grant.room, Some(hall.clone()));
        assert!(grant.room_join && grant.permission.can_publish && !grant.room_admin);

        let missing = |claim| Err(Error::GrantMissing(claim));
        assert_eq!(admit(pass("mallory", &hall), invitation("eve", &hall)), missing("invited"));
        assert_eq!(admit(pass("eve", &hall), pass("eve", &hall)), missing("invited"));
        assert_eq!(admit(invitation("eve", &hall), invitation("eve", &hall)), missing("watches"));
        assert_eq!(admit(pass("eve", &other), invitation("eve", &hall)), Err(Error::WrongRoom));
        assert_eq!(admit(pass("eve", &hall), invitation("eve", &other)), Err(Error::WrongRoom));
        let late = keys()
            .sign(None, &tokens::invitation("eve", &hall, RevokedTokens::default(), NOW_S - 600))
            .unwrap();
        assert!(keys().verify(&late, NOW_S).is_err());
    }
}
