//! Grant checks: what a caller's token allows.

use platform_auth::{Claims, INVITED_CLAIM, KeyGrant, WATCHES_CLAIM};
use proto::id::RoomName;
use serde_json::Value;

use crate::{Caller, Error};

/// Whether a top-level claim of a token is `true`.
pub fn has_claim(claims: &Claims, claim: &str) -> bool {
    claims.token.flag(claim)
}

/// Whether a token is a viewer's pass and grants nothing else.
pub(super) fn is_viewer_pass(claims: &Claims) -> bool {
    let mut others = KeyGrant::ALL.into_iter().filter(|grant| *grant != KeyGrant::RoomJoin);
    has_claim(claims, WATCHES_CLAIM)
        && !claims.grant.room_join
        && !has_claim(claims, INVITED_CLAIM)
        && !others.any(|grant| grant.is_claimed_by(&claims.token))
}

/// Whether a room's token is that of a participant or a viewer, or is a link, and no back end's.
pub(super) fn is_for_attending(claims: &Claims) -> bool {
    claims.grant.room_join
        || has_claim(claims, WATCHES_CLAIM)
        || platform_auth::invite_link::Role::of(claims).is_some()
        || claims.token.lineage().is_some()
}

impl Caller {
    /// An operator of the cluster.
    ///
    /// # Errors
    /// The token lacks `nodeAdmin`.
    pub fn require_node_admin(&self) -> Result<(), Error> {
        self.check_not_withheld(KeyGrant::NodeAdmin)?;
        require(has_claim(self, "nodeAdmin"), "nodeAdmin")
    }

    /// A back end that manages every stream and recording.
    ///
    /// # Errors
    /// The token lacks `roomRecord`, or names a room.
    pub fn require_record_all(&self) -> Result<(), Error> {
        require(self.grant.room_record && self.grant.room.is_none(), "roomRecord for all rooms")
    }

    /// An administrator of a room. An operator's token that names no room is for every room.
    ///
    /// # Errors
    /// The token lacks `roomAdmin`, or is not for this room.
    pub fn require_room_admin(&self, room: &RoomName) -> Result<(), Error> {
        require(self.grant.room_admin, "roomAdmin")?;
        match self.grant.room {
            Some(_) => self.require_room(room),
            None => require(has_claim(self, "nodeAdmin"), "room"),
        }
    }

    /// An administrator of a room, or a client that may join it.
    ///
    /// # Errors
    /// The token is neither's.
    pub fn require_room_access(&self, room: &RoomName) -> Result<(), Error> {
        if self.grant.room_admin {
            return self.require_room_admin(room);
        }
        self.require_room_join()?;
        self.require_room(room)?;
        self.identity.as_ref().map(drop).ok_or(Error::IdentityMissing)
    }

    /// A token that names this room, whatever it grants there.
    ///
    /// # Errors
    /// It names another room, or none.
    pub fn require_room(&self, room: &RoomName) -> Result<(), Error> {
        if self.grant.room.as_ref() == Some(room) { Ok(()) } else { Err(Error::WrongRoom) }
    }

    /// May join a room.
    ///
    /// # Errors
    /// The token lacks `roomJoin`.
    pub fn require_room_join(&self) -> Result<(), Error> {
        require(self.grant.room_join, "roomJoin")
    }

    /// May open and close rooms.
    ///
    /// # Errors
    /// The token lacks `roomCreate`.
    pub fn require_room_create(&self) -> Result<(), Error> {
        require(self.grant.room_create, "roomCreate")
    }

    /// May list rooms.
    ///
    /// # Errors
    /// The token lacks `roomList`.
    pub fn require_room_list(&self) -> Result<(), Error> {
        require(self.grant.room_list, "roomList")
    }

    /// The room of a participant's token, to which its `roomCreate` and `roomList` are confined. A
    /// back end's token names a room only for `roomAdmin`.
    pub fn participant_room(&self) -> Option<&RoomName> {
        self.grant.room.as_ref().filter(|_| self.grant.room_join)
    }

    /// Refuses a participant's token for another room, and another application's key.
    ///
    /// # Errors
    /// The token is such a one.
    pub fn require_reach(&self, room: &RoomName) -> Result<(), Error> {
        self.reach().require(room.as_str())?;
        self.participant_room().map_or(Ok(()), |_| self.require_room(room))
    }

    /// May move participants into a room.
    ///
    /// # Errors
    /// Its `destinationRoom` is missing, or is another.
    pub fn require_destination(&self, room: &RoomName) -> Result<(), Error> {
        match &self.grant.destination_room {
            Some(granted) if granted == room => Ok(()),
            Some(_) => Err(Error::WrongRoom),
            None => Err(Error::GrantMissing("destinationRoom")),
        }
    }

    /// May invite viewers: `roomAdmin`, in a token that names the room.
    ///
    /// # Errors
    /// The token lacks those grants, or is for another room.
    pub fn require_host(&self, room: &RoomName) -> Result<(), Error> {
        require(self.grant.room_admin, "roomAdmin")?;
        self.grant.room.as_ref().ok_or(Error::RoomMissing)?;
        self.require_room(room)
    }

    /// May manage the egresses of a room: `roomRecord` or `roomAdmin` for it, or `roomRecord`
    /// without a room, as back ends have it.
    ///
    /// # Errors
    /// The token lacks those grants, or is for another room.
    pub fn require_egress(&self, room: &RoomName) -> Result<(), Error> {
        require(self.grant.room_record || self.grant.room_admin, "roomRecord")?;
        self.reach().require(room.as_str())?;
        match self.grant.room {
            Some(_) => self.require_room(room),
            None => require(self.grant.room_record, "room"),
        }
    }

    /// May manage the ingresses of a room, or of all rooms: `roomAdmin` or `ingressAdmin` for the
    /// room; `ingressAdmin` or `roomRecord` without one.
    ///
    /// # Errors
    /// The token lacks those grants, or is for another room.
    pub fn require_ingress(&self, room: Option<&RoomName>) -> Result<(), Error> {
        let is_ingress_admin = self.is_ingress_admin();
        if self.grant.room.is_none() {
            room.map_or(Ok(()), |room| self.reach().require(room.as_str()))?;
            return require(is_ingress_admin || self.grant.room_record, "ingressAdmin");
        }
        require(is_ingress_admin || self.grant.room_admin, "ingressAdmin")?;
        if !is_ingress_admin {
            self.refuse_co_host("manage ingresses, whose keys would outlast the role")?;
        }
        self.require_room(room.ok_or(Error::WrongRoom)?)
    }

    /// Whether the token has the grant `ingressAdmin`.
    #[must_use]
    pub fn is_ingress_admin(&self) -> bool {
        let claim = self.token.video.as_ref().and_then(|video| video.other.get("ingressAdmin"));
        claim.and_then(Value::as_bool) == Some(true)
    }
}

const fn require(is_granted: bool, grant: &'static str) -> Result<(), Error> {
    if is_granted { Ok(()) } else { Err(Error::GrantMissing(grant)) }
}
