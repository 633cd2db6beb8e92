// What hosts do to others: mute, keep muted, lower hands, remove. The server does it, so it holds for every client.

import { Track } from "livekit-client";
import type { JSX } from "preact";
import { problemText, Refusal } from "../../core/api";
import { removeAndBlock, setMutedByHost } from "../../admission/hosts";
import { t } from "../../words/meeting";
import type { CallContext, Feature, MenuItem } from "../features";
import { HAND } from "../hands";
import type { Person } from "../model";
import { ask } from "./question";

/** How many people are dealt with at once when it is done to all. */
const AT_ONCE_MAX = 4;
/** A whole class can be more than the server takes in a second: how often a request is tried, and how far apart. */
const TRIES_MAX = 10;
const RETRY_AFTER_MS = 1_000;

/** Lines in people's menus, and buttons above their list. Guests get nothing. */
export function hosting(call: CallContext): Feature {
  return {
    personMenu: (person) => (call.isHost() ? personItems(call, person) : []),
    people: () => call.isHost() && <ForAll call={call} />,
  };
}

/** A co-host does nothing that lasts to another host. */
function outranks(call: CallContext, { local, role }: Person): boolean {
  return !local && !(call.isCoHost() && role !== undefined);
}

function personItems(call: CallContext, person: Person): MenuItem[] {
  const { identity, name, local, microphoneOn, maySpeak, hand } = person;
  const isBelow = outranks(call, person);
  const remove = () =>
    ask(call, {
      title: t("removeQuestion", { name }),
      text: t("removeText"),
      action: t("remove"),
      danger: true,
      run: () => removeAndBlock(call, identity),
    });

  const items: (MenuItem | false)[] = [
    !local && microphoneOn && { label: t("mute"), icon: "micOff", run: () => mute(call, identity) },
    isBelow && maySpeak && { label: t("keepMuted"), icon: "soundOff", run: () => setMutedByHost(call, identity, true) },
    // A host whom another host has muted can undo that.
    !maySpeak && { label: t("allowUnmute"), icon: "mic", run: () => setMutedByHost(call, identity, false) },
    !local && hand !== undefined && { label: t("lowerTheirHand"), icon: "hand", run: () => lowerHand(call, identity) },
    isBelow && { label: t("removeFromCall"), icon: "out", danger: true, run: remove },
  ];
  return items.filter((item) => item !== false);
}

function ForAll({ call }: { call: CallContext }): JSX.Element | null {
  const others = () => call.people().filter(({ local }) => !local);
  const barred = others().filter((person) => isKeptMuted(call, person));
  const raised = call.people().filter(({ hand }) => hand !== undefined);
  if (others().length === 0) return null;

  const muteAll = (isKept: boolean) =>
    forEach(call, others(), (identity) => {
      const isBelow = others().some((person) => person.identity === identity && outranks(call, person));
      return isKept && isBelow ? setMutedByHost(call, identity, true) : mute(call, identity);
    });
  const askToMute = () =>
    ask(call, {
      title: t("muteAllQuestion"),
      text: t("muteAllText"),
      option: t("muteAllKeep"),
      action: t("muteAll"),
      run: muteAll,
    });

  const button = (label: string, people: Person[], work: (identity: string) => Promise<void>) => {
    const press = () => void forEach(call, people, work).catch((error: unknown) => call.say(problemText(error)));
    return (
      people.length > 0 && (
        <button type="button" class="quiet" onClick={press}>
          {label}
        </button>
      )
    );
  };

  return (
    <div class="host-actions">
      <button type="button" class="quiet" onClick={askToMute}>
        {t("muteAll")}
      </button>
      {button(t("allowAll"), barred, (identity) => setMutedByHost(call, identity, false))}
      {button(t("lowerAll"), raised, (identity) => lowerHand(call, identity))}
    </div>
  );
}

/** Who may publish nothing at all probably came as a listener, and is allowed to speak only one by one. */
function isKeptMuted({ room }: CallContext, { identity, maySpeak }: Person): boolean {
  return !maySpeak && room.getParticipantByIdentity(identity)?.permissions?.canPublish === true;
}

/** Mutes all sound of a person but that of a shared screen. */
async function mute(call: CallContext, identity: string): Promise<void> {
  const publications = call.room.getParticipantByIdentity(identity)?.audioTrackPublications.values() ?? [];
  for (const { trackSid, source, isMuted } of [...publications]) {
    if (isMuted || source === Track.Source.ScreenShareAudio) continue;
    await call.api().room("MutePublishedTrack", { room: call.room.name, identity, trackSid, muted: true });
  }
}

async function lowerHand(call: CallContext, identity: string): Promise<void> {
  await call.api().room("UpdateParticipant", { room: call.room.name, identity, attributes: { [HAND]: "" } });
}

/** Does `work` for all, also after it has failed for one, and then fails with the first cause. */
async function forEach(call: CallContext, people: Person[], work: (identity: string) => Promise<void>): Promise<void> {
  const waiting = people.map(({ identity }) => identity);
  const failures: unknown[] = [];

  const worker = async () => {
    while (waiting.length > 0) {
      const identity = waiting.shift() ?? "";
      await withinLimit(work, identity).catch((error: unknown) => {
        const hasLeft = call.room.getParticipantByIdentity(identity) === undefined;
        if (!hasLeft) failures.push(error);
      });
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE_MAX }, worker));

  if (failures.length > 0) throw failures[0];
}

async function withinLimit(work: (identity: string) => Promise<void>, identity: string): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await work(identity);
    } catch (error) {
      if (!(error instanceof Refusal) || error.status !== 429 || tries === TRIES_MAX) throw error;
      await new Promise((resolve) => setTimeout(resolve, RETRY_AFTER_MS));
    }
  }
}
