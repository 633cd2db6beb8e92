// A microphone that the system has muted. iOS does that for a telephone call or another app, and does not always undo
// it. The SDK tells the others, but not the user, and reopens only a camera.

import { type LocalTrack, type Participant, RoomEvent, Track, TrackEvent } from "livekit-client";
import { isTouch } from "../../core/keys";
import { t } from "../../words/meeting";
import type { CallContext, Feature } from "../features";

/** Tells the user, and reopens a phone's microphone when the user returns to the page or turns it on. */
export function systemMute({ room, say }: CallContext): Feature {
  const microphone = () => room.localParticipant.getTrackPublication(Track.Source.Microphone)?.track;
  const warn = () => {
    if (isMutedBySystem(microphone())) say(t("mutedBySystem"));
  };

  const reopen = async () => {
    const track = microphone();
    if (document.hidden || !isMutedBySystem(track)) return;

    // On a computer it is a switch, which a new track would not change.
    // A restart that fails has ended the track. The button then shows that, and its next press tries again.
    if (isTouch()) await track?.restartTrack().catch(() => track.mute());
    warn();
  };
  const onUnmuted = (_: unknown, { isLocal }: Participant) => void (isLocal && reopen());
  const watch = () => void microphone()?.off(TrackEvent.UpstreamPaused, warn).on(TrackEvent.UpstreamPaused, warn);

  document.addEventListener("visibilitychange", reopen);
  room.on(RoomEvent.TrackUnmuted, onUnmuted).on(RoomEvent.LocalTrackPublished, watch);
  watch();

  return { close: () => document.removeEventListener("visibilitychange", reopen) };
}

/** The stream has the device's own track, from before any processing. */
function isMutedBySystem(track: LocalTrack | undefined): boolean {
  return track?.isMuted === false && track.mediaStream?.getAudioTracks()[0]?.muted === true;
}
