//! The logic of mixed streams that REST shares with Tencent Cloud's API.

use cluster_http::{Error, Provenance};
use proto::{
    egress::{Egress, EgressSpec},
    id::{EgressId, StreamName},
};
use state_streams::mixes::{self, Mix, MixAction, MixCommand, MixInput, Mixes};

use super::{LiveApi, egress::minted};

impl LiveApi {
    /// The mix that makes a stream now, with its egress.
    ///
    /// # Errors
    /// The log is unavailable.
    pub async fn find_mix(&self, stream: &StreamName) -> Result<Option<(Mix, Egress)>, Error> {
        self.log.linearizable().await?;
        let stream = stream.clone();
        let Some(mix) = self.log.read(move |rows| mixes::of_stream(rows, &stream)).await? else {
            return Ok(None);
        };
        let egress = self.log.state().egresses.egress(&mix.egress).cloned();
        Ok(egress.filter(Egress::runs).map(|egress| (mix, egress)))
    }

    /// Starts a mix for an API key whose right to the streams was checked.
    ///
    /// # Errors
    /// The spec is invalid, the name is taken, or a quota is used up.
    pub async fn start_mix(
        &self,
        provenance: &Provenance,
        account: String,
        egress: EgressId,
        stream: StreamName,
        inputs: Vec<MixInput>,
        mut spec: Box<EgressSpec>,
    ) -> Result<Mix, Error> {
        self.config.require_mixer()?;
        // A mix that shows the stream's own encoder is meant for that stream's viewers, also while
        // that encoder is away.
        let shows_encoder = inputs.iter().any(|input| input.stream == stream);
        self.joins_show(&stream, shows_encoder).await?;
        spec.joins_show = shows_encoder;

        let quota = self.config.quota;
        let room_sid = minted("RM_", &rand::random::<[u8; 12]>()).into();
        let action = MixAction::Start { inputs, spec, account, quota, room_sid };
        self.submit_for::<Mixes>(provenance, &MixCommand { stream, egress, action }).await
    }

    /// Changes or ends the mix that an egress publishes.
    ///
    /// # Errors
    /// The spec is invalid, or the egress is no running mix.
    pub async fn change_mix(
        &self,
        provenance: &Provenance,
        egress: &Egress,
        mut action: MixAction,
    ) -> Result<Mix, Error> {
        if let MixAction::Update { spec, .. } = &mut action {
            spec.joins_show = egress.spec.joins_show;
        }
        let stream = egress.stream.clone();
        self.submit_for::<Mixes>(
            provenance,
            &MixCommand { stream, egress: egress.id.clone(), action },
        )
        .await
    }
}
