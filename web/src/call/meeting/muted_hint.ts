// "You are muted" for who speaks into a muted microphone. The sound is measured in the browser and goes nowhere.

import { RoomEvent, Track } from "livekit-client";
import { isTouch } from "../../core/keys";
import { t } from "../../words/meeting";
import type { CallContext, Feature } from "../features";

/** After these, another track may be the muted microphone, or none. */
const EVENTS = [
  RoomEvent.TrackMuted,
  RoomEvent.TrackUnmuted,
  RoomEvent.LocalTrackPublished,
  RoomEvent.LocalTrackUnpublished,
  RoomEvent.ActiveDeviceChanged,
] as const;

const PERIOD_MS = 150;
/** The level, as root mean square, from which a sample counts as speech: -34 dB. */
const SPEECH_LEVEL = 0.02;
/** Loud samples count up and quiet ones down. This many make speech, not a cough. */
const SPEECH_SAMPLES = 6;
/** Who is muted because it is loud around them is not told again and again. */
const AGAIN_AFTER_MS = 60_000;

/** Listens while the microphone is open but muted. */
export function mutedHint({ room, say }: CallContext): Feature {
  let listening: { track: MediaStreamTrack; stop(): void } | undefined;
  let saidAt = -Infinity;

  const heard = () => {
    if (performance.now() - saidAt < AGAIN_AFTER_MS || room.remoteParticipants.size === 0) return;
    saidAt = performance.now();
    say(t(isTouch() ? "youAreMuted" : "youAreMutedKeys"));
  };

  const listenTo = (track: MediaStreamTrack | undefined) => {
    if (track === listening?.track) return;
    listening?.stop();
    listening = track && { track, stop: listen(track, heard) };
  };

  const follow = () => {
    const publication = room.localParticipant.getTrackPublication(Track.Source.Microphone);
    // The stream has the device's own track, from before any processing.
    const track = publication?.isMuted ? publication.track?.mediaStream?.getAudioTracks()[0] : undefined;
    listenTo(track?.readyState === "live" ? track : undefined);
  };
  for (const event of EVENTS) room.on(event, follow);
  follow();

  return { close: () => listenTo(undefined) };
}

/** Calls `heard` while somebody speaks into `muted`, until what is returned is called. */
function listen(muted: MediaStreamTrack, heard: () => void): () => void {
  // A muted track is silent, and its copy has a switch of its own.
  const copy = muted.clone();
  copy.enabled = true;

  const context = new AudioContext();
  const analyser = new AnalyserNode(context);
  context.createMediaStreamSource(new MediaStream([copy])).connect(analyser);

  const samples = new Float32Array(analyser.fftSize);
  let loud = 0;
  const timer = setInterval(() => {
    analyser.getFloatTimeDomainData(samples);
    const level = Math.hypot(...samples) / Math.sqrt(samples.length);
    loud = level > SPEECH_LEVEL ? Math.min(loud + 1, SPEECH_SAMPLES) : Math.max(loud - 1, 0);
    if (loud === SPEECH_SAMPLES) heard();
  }, PERIOD_MS);

  return () => {
    clearInterval(timer);
    copy.stop();
    context.close().catch(() => {});
  };
}
