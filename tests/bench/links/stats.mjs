// Statistics of a browser (https://www.w3.org/TR/webrtc-stats/).

/** Figures that only grow. */
const PICTURES = {
  frames: "framesDecoded",
  freezes: "freezeCount",
  frozenFor: "totalFreezesDuration",
  pausedFor: "totalPausesDuration",
  dropped: "framesDropped",
  keyFrames: "keyFramesDecoded",
  packets: "packetsReceived",
  resent: "retransmittedPacketsReceived",
  parity: "fecPacketsReceived",
  parityBytes: "fecBytesReceived",
  asked: "nackCount",
  keysAsked: "pliCount",
  heldFor: "jitterBufferDelay",
  held: "jitterBufferEmittedCount",
};
const SOUND = {
  samples: "totalSamplesReceived",
  hidden: "concealedSamples",
  silent: "silentConcealedSamples",
  soundAsked: "nackCount",
  soundHeldFor: "jitterBufferDelay",
  soundHeld: "jitterBufferEmittedCount",
};

/** What a participant receives of the only other one, up to now. */
export function figures(participant) {
  return participant.run(
    async (pictures, sound) => {
      const [other] = window.room.remoteParticipants.values();
      const seen = { at: performance.now() };
      for (const [source, names] of [["camera", pictures], ["microphone", sound]]) {
        const receiver = other?.getTrackPublication(source)?.track?.receiver;
        const report = receiver ? [...(await receiver.getStats()).values()] : [];
        const inbound = report.find((stat) => stat.type === "inbound-rtp") ?? {};
        for (const [name, of] of Object.entries(names)) seen[name] = inbound[of] ?? 0;
        if (source === "camera") seen.width = inbound.frameWidth ?? 0;
      }
      return seen;
    },
    PICTURES,
    SOUND,
  );
}

/** What a participant's congestion control believes now, and what each layer of its camera has sent up to now. */
export function senderFigures(participant) {
  return participant.run(async () => {
    const { sender } = window.room.localParticipant.getTrackPublication("camera").track;
    const report = [...(await sender.getStats()).values()];
    const pair = report.find((stat) => stat.type === "candidate-pair" && stat.availableOutgoingBitrate);
    const remote = report.find((stat) => stat.type === "remote-inbound-rtp");

    const layers = report.filter((stat) => stat.type === "outbound-rtp").map((stat) => ({
      rid: stat.rid,
      targetKbps: Math.round((stat.targetBitrate ?? 0) / 1000),
      limit: stat.qualityLimitationReason,
      frames: stat.framesSent,
      keyFrames: stat.keyFramesEncoded,
      packets: stat.packetsSent,
      resent: stat.retransmittedPacketsSent,
    }));
    return { estimateKbps: Math.round((pair?.availableOutgoingBitrate ?? 0) / 1000), roundTripS: remote?.roundTripTime, layers };
  });
}

/** What came between two looks. */
export function since(before, after) {
  const grown = Object.fromEntries(Object.entries(after).map(([name, value]) => [name, value - before[name]]));
  const seconds = grown.at / 1000;
  const ms = (time, count) => Math.round((1000 * time) / Math.max(1, count));
  return {
    ...grown,
    width: after.width,
    rate: grown.frames / seconds,
    // A freeze that began before counts when it ends. One of over 5 s may be reported as a pause instead.
    frozen: Math.min(100, (100 * (grown.frozenFor + grown.pausedFor)) / seconds),
    concealed: (100 * (grown.hidden - grown.silent)) / Math.max(1, grown.samples),
    delayMs: ms(grown.heldFor, grown.held),
    soundDelayMs: ms(grown.soundHeldFor, grown.soundHeld),
  };
}
