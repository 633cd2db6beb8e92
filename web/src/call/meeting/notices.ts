// Notices about people: who came, left or raised a hand, and what a host did to one's microphone.

import { RoomEvent, Track } from "livekit-client";
import { t } from "../../words/meeting";
import type { CallContext, Feature } from "../features";
import { HAND } from "../hands";
import { displayName, maySend } from "../snapshot";
import { playSound } from "../sounds";
import { Digest } from "./digest";

/** Says them while the call lasts. */
export function notices({ room, say, people }: CallContext): Feature {
  const joined = new Digest((name, count) => say(count === 1 ? t("joined", { name }) : t("manyJoined", { count })));
  const left = new Digest((name, count) => say(count === 1 ? t("left", { name }) : t("manyLeft", { count })));
  const raised = new Digest((name, count) => say(count === 1 ? t("raised", { name }) : t("manyRaised", { count })));

  const clear = () => {
    for (const digest of [joined, left, raised]) digest.clear();
  };

  // At a move, the SDK reports all of the last room as gone and all of the next as new, partly before `Moved`.
  let isMoving = false;
  room.engine.prependListener("roomMoved", () => {
    clear();
    isMoving = true;
    queueMicrotask(() => {
      isMoving = false;
    });
  });

  room.on(RoomEvent.ParticipantConnected, (participant) => {
    if (!isMoving) joined.add(displayName(participant));
  });
  room.on(RoomEvent.ParticipantDisconnected, (participant) => {
    if (!isMoving) left.add(displayName(participant));
  });
  room.on(RoomEvent.ParticipantAttributesChanged, (changed, participant) => {
    if (!changed[HAND] || participant.isLocal) return;

    raised.add(displayName(participant));
    playSound("hand");
  });

  const local = room.localParticipant;
  room.engine.on("remoteMute", (sid, muted) => {
    // The SDK mutes the track only after this, so one that is muted already was muted here.
    const publication = local.trackPublications.get(sid);
    if (muted && publication?.source === Track.Source.Microphone && !publication.isMuted) say(t("hostMutedYou"));
  });

  let couldSpeak = maySend(local, Track.Source.Microphone);
  room.on(RoomEvent.ParticipantPermissionsChanged, () => {
    const canSpeak = maySend(local, Track.Source.Microphone);
    if (canSpeak !== couldSpeak) say(t(canSpeak ? "youMaySpeak" : "youMayNotSpeak"));
    couldSpeak = canSpeak;
  });

  return {
    title: () => {
      const hands = people().filter((person) => person.hand !== undefined && !person.local).length;
      return hands > 0 ? `✋ ${hands}` : undefined;
    },
    close: clear,
  };
}
