//! Carries out the actions of mixing, as the mixes of `/v1/streams/{stream}/mix`.
//!
//! A session is not stored. The id of a mix's egress begins with a hash of it and ends at random,
//! because a session may be used again while its last egress is still remembered.

use std::collections::BTreeMap;

use live_service::routes::egress_id;
use md5::{Digest as _, Md5};
use proto::{
    egress::{Egress, EgressSpec},
    id::EgressId,
};
use serde_json::{Value, json};
use state_streams::{
    mixes::{MixAction, MixInput},
    stream_sessions::session,
};

use super::{Css, CssCaller, refusal};
use crate::{
    Failure,
    css::{mix::MixRequest, online::is_online},
};

/// The last characters of an egress's id, which are random. Each is made of one byte.
const RANDOM_BYTES: usize = 4;

impl Css {
    /// Starts the mix of a session, or changes it.
    pub(super) async fn mix(
        &self,
        caller: &CssCaller<'_>,
        request: &MixRequest,
    ) -> Result<Value, Failure> {
        if request.cancels {
            return self.cancel_mix(caller, &request.session).await;
        }
        let streams: Vec<_> = request.inputs().cloned().collect();
        let input = |stream| MixInput { stream, name: String::new() };
        let inputs = streams.iter().cloned().map(input).collect();
        let sizes = self.read(move |rows| {
            let sessions = streams.iter().filter_map(|stream| session(rows, stream.as_str()));
            let videos =
                sessions.filter(is_online).filter_map(|it| Some((it.stream, it.feed.video?)));
            videos.map(|(stream, it)| (stream, (it.width, it.height))).collect::<BTreeMap<_, _>>()
        });
        let sizes = sizes.await?;

        let running = self.egress_of(caller, &request.session);
        // Targets and a recording that were added through Stoa's own route stay.
        let present = running.as_ref().map(|egress| egress.spec.clone());
        let mut spec: Box<EgressSpec> = Box::new(present.unwrap_or_default());
        request.apply(&mut spec, |stream| sizes.get(stream).copied())?;

        let mixed = match running {
            Some(egress) if egress.stream != request.output => {
                let cause = "the session has another output: cancel it first";
                return Err(Failure::new("ResourceInUse", cause).within("MixStreamSessionId"));
            }
            Some(egress) => {
                self.api
                    .change_mix(&caller.provenance(), &egress, MixAction::Update { inputs, spec })
                    .await
            }
            None => {
                let id = id_in_session(caller, &request.session, rand::random());
                let account = caller.key.to_owned();
                self.api
                    .start_mix(
                        &caller.provenance(),
                        account,
                        id,
                        request.output.clone(),
                        inputs,
                        spec,
                    )
                    .await
            }
        };
        mixed.map(|_| json!({})).map_err(refusal)
    }

    pub(super) async fn cancel_mix(
        &self,
        caller: &CssCaller<'_>,
        session: &str,
    ) -> Result<Value, Failure> {
        self.context.log.linearizable().await?;
        let Some(egress) = self.egress_of(caller, session) else {
            let failure = Failure::new("InvalidParameter.CancelSessionNotExist", "it has no mix");
            return Err(failure.within("MixStreamSessionId"));
        };
        self.api
            .change_mix(&caller.provenance(), &egress, MixAction::End)
            .await
            .map_err(refusal)?;
        Ok(json!({}))
    }

    /// The egress that runs for a session.
    fn egress_of(&self, caller: &CssCaller<'_>, session: &str) -> Option<Egress> {
        let id = id_in_session(caller, session, [0; RANDOM_BYTES]);
        let start = id.as_str().get(..id.as_str().len() - RANDOM_BYTES)?;

        let state = self.context.log.state();
        let mut running = state.egresses.egresses().filter(|egress| egress.runs());
        let found = running.find(|egress| {
            egress.id.as_str().starts_with(start) && caller.reach.includes(egress.stream.as_str())
        });
        found.cloned()
    }
}

fn id_in_session(caller: &CssCaller<'_>, session: &str, random: [u8; RANDOM_BYTES]) -> EgressId {
    let hash = Md5::digest(format!("{}/{session}", caller.reach.prefix()));
    let mut bits = [0; 12];
    let bytes = hash.iter().take(bits.len() - RANDOM_BYTES).chain(&random);
    bits.iter_mut().zip(bytes).for_each(|(bit, byte)| *bit = *byte);
    egress_id(bits)
}
