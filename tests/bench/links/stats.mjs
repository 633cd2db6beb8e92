// Receiver statistics of a browser (https://www.w3.org/TR/webrtc-stats/).

/** Figures that only grow. */
const PICTURES = {
  frames: "framesDecoded",
  freezes: "freezeCount",
  frozenFor: "totalFreezesDuration",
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

/** What came between two looks. */
export function since(before, after) {
  const grown = Object.fromEntries(Object.entries(after).map(([name, value]) => [name, value - before[name]]));
  const seconds = grown.at / 1000;
  const ms = (time, count) => Math.round((1000 * time) / Math.max(1, count));
  return {
    ...grown,
    width: after.width,
    rate: grown.frames / seconds,
    // A freeze that began before counts when it ends.
    frozen: Math.min(100, (100 * grown.frozenFor) / seconds),
    concealed: (100 * (grown.hidden - grown.silent)) / Math.max(1, grown.samples),
    delayMs: ms(grown.heldFor, grown.held),
    soundDelayMs: ms(grown.soundHeldFor, grown.soundHeld),
  };
}
