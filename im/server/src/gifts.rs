//! Gifts and red envelopes between the log and this node's audiences.

use std::convert::Infallible;

use cluster_http::{Error, Reach};
use cluster_log::Update;
use im_core::{
    live_chat::{
        ChatMember, ViewerPass,
        gifts::{self, GiftNews, PUSH_EVERY},
    },
    requests,
    wire::pb,
};
use proto::{im::LiveChatId, store::View};
use state_chat::{
    audience::Person,
    envelopes,
    envelopes::{EnvelopeCommand, EnvelopeId, Envelopes, Output},
    gifts::Gifts,
};
use state_machine::Domain;
use tokio::time::{Instant, sleep_until};

use crate::chat::Chat;

impl Chat {
    /// Tells the members on this node of gifts and envelopes, whichever node took them.
    pub(crate) async fn push_gifts(&self) -> Infallible {
        let log = &self.shared.log;
        let mut gifts = log.subscribe::<Gifts>();
        let mut envelopes = log.subscribe::<Envelopes>();
        let has_audience = |room: &LiveChatId| self.live(|live| live.has_members(room));

        let mut news = GiftNews::default();
        let mut push_at = Instant::now();
        loop {
            tokio::select! {
                update = gifts.next() => {
                    events_of(update)
                        .filter(|event| has_audience(&event.room))
                        .for_each(|event| news.add_gifts(event));
                }
                update = envelopes.next() => {
                    events_of(update)
                        .filter(|envelope| has_audience(&envelope.id.room))
                        .for_each(|envelope| news.add_envelope(envelope));
                }
                () = sleep_until(push_at), if !news.is_empty() => {
                    // If the node is too busy to read, the news waits for the next push.
                    if self.push_gift_news(news.clone()).await.is_ok() {
                        news = GiftNews::default();
                    }
                    push_at = Instant::now() + PUSH_EVERY;
                }
            }
        }
    }

    /// The ranking and the open envelopes of a live chat, as a member sees them.
    pub(crate) async fn gifts_for(
        &self,
        room: LiveChatId,
        member: &ChatMember,
    ) -> Result<pb::LiveGifts, Error> {
        let person = person(&Reach::Everything, "sender", &member.id, member.guest)?;
        self.catch_up().await?;

        let now = self.shared.clock.now();
        let overview = move |rows: &dyn View| gifts::overview(rows, now, &room, &person);
        let mut overview = self.shared.log.read(overview).await?;
        if let Some(pass) = member.pass() {
            pass.hide_earlier_envelopes(&mut overview);
        }
        Ok(overview)
    }

    /// As [`Self::claim_envelope`], but an envelope from before the call went on air is only for
    /// those in the call, however easy its id is to guess.
    pub(crate) async fn claim_envelope_as_viewer(
        &self,
        id: EnvelopeId,
        claimer: Person,
        pass: ViewerPass,
    ) -> Result<pb::RedEnvelopeShare, Error> {
        // This node has applied the broadcast's start, so an envelope that it lacks is a later one.
        let (asked, viewer) = (id.clone(), claimer.clone());
        let is_hidden = self.shared.log.read(move |rows| {
            envelopes::existing(rows, &asked).is_ok_and(|found| !pass.shows(found.created_at.0))
                && envelopes::share_of(rows, &asked, &viewer).is_none()
        });
        if is_hidden.await? {
            return Err(envelopes::missing().into());
        }
        self.claim_envelope(id, claimer).await
    }

    /// Gives a person their share of an envelope.
    pub(crate) async fn claim_envelope(
        &self,
        id: EnvelopeId,
        claimer: Person,
    ) -> Result<pb::RedEnvelopeShare, Error> {
        // A repetition would succeed, and so enter the log. Refusals are screened out.
        let known = (id.clone(), claimer.clone());
        let known = self.shared.log.read(move |rows| envelopes::share_of(rows, &known.0, &known.1));
        if let Ok(Some(share)) = known.await {
            return Ok(gifts::write_share(share));
        }

        let luck = u64::from_be_bytes(self.mint.bytes());
        match self.shared.submit::<Envelopes>(&EnvelopeCommand::Claim { id, claimer, luck }).await?
        {
            Output::Share(share) => Ok(gifts::write_share(share)),
            Output::Envelope(_) | Output::Done => Err(Error::Internal),
        }
    }

    async fn push_gift_news(&self, news: GiftNews) -> Result<(), Error> {
        let now = self.shared.clock.now();
        let pushes = self.shared.log.read(move |rows| news.pushes(rows, now)).await?;
        for (room, push) in pushes {
            self.live(|live| live.push_gifts(&room, push));
        }
        Ok(())
    }
}

/// An account in reach, or a guest's identity, which belongs to its room.
pub(crate) fn person(
    reach: &Reach,
    field: &str,
    id: &str,
    is_guest: bool,
) -> Result<Person, Error> {
    if is_guest {
        Ok(Person::Guest(id.to_owned()))
    } else {
        requests::user(reach, field, id).map(Person::Account)
    }
}

/// What a gap has skipped is not pushed: the next push has the sums, and members can ask.
fn events_of<D: Domain>(update: Update<D>) -> impl Iterator<Item = D::Event> {
    match update {
        Update::Events { events, .. } => events.into_iter(),
        Update::Gap => Vec::new().into_iter(),
        Update::Done(never, _) => match never {},
    }
}
