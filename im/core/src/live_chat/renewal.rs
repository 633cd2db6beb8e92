//! A guest's newer token or pass, which takes the place of the one that it has joined with.

use proto::im::live_chat::LiveChatId;

use super::{ChatMember, LiveChatError, LiveChats, attendance::push_missed};

impl LiveChats {
    /// Whether a session is in any live chat.
    #[must_use]
    pub fn has_joined(&self, session: u128) -> bool {
        self.joined.contains_key(&session)
    }

    /// Puts a guest with a newer credential in the place of its member, if it has one.
    ///
    /// # Errors
    /// `Closed` if the session is in another chat, for which the credential is not good.
    pub fn renew(
        &mut self,
        session: u128,
        room: &LiveChatId,
        mut renewed: ChatMember,
    ) -> Result<(), LiveChatError> {
        if self.joined.get(&session).into_iter().flatten().any(|joined| joined != room) {
            return Err(LiveChatError::Closed);
        }
        let Some(edge) = self.edges.get_mut(room) else { return Ok(()) };

        let newest = edge.position();
        let Some(member) = edge.speaker_mut(session) else { return Ok(()) };
        let missed_since = member.absent_since;
        let has_arrived = renewed.absent_since.is_none();
        renewed.absent_since = renewed.absent_since.map(|_| missed_since.unwrap_or(newest));
        renewed.host_proof = renewed.host_proof.or_else(|| member.host_proof.take());
        *member = renewed;

        if let Some(since) = missed_since.filter(|_| has_arrived) {
            push_missed(edge, room, session, since);
        }
        Ok(())
    }
}
