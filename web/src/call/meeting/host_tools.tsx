// Co-hosts, rules, stopping a camera or a shared screen, and the end for all; and what the others read of these.

import { ParticipantKind, type RemoteParticipant, RoomEvent } from "livekit-client";
import { askRoom } from "../../admission/hosts";
import { homeRoom } from "../../core/token";
import { isVerified } from "../../core/verified";
import { forgetLink } from "../../join/kept_links";
import { isOwnedRoom } from "../../join/owned_room";
import { ownEnd } from "../../join/waiting";
import { t } from "../../words/hosting";
import type { CallContext, Feature, MenuItem } from "../features";
import type { Person } from "../model";
import { forHosts } from "./host_dialog";
import { isAlone, watchDrops } from "./last_to_leave";
import { ask } from "./question";
import { askForName } from "./rename";
import { RulesDialog } from "./rules";

/** The server sends this to somebody whose camera or screen a host has stopped. */
const STOPPED_TOPIC = "stoa.track_stopped";

/** What the server says then. */
interface Stopped {
  source: "camera" | "screen";
  /** The host's name, if they are in the call. */
  by: string | null;
}

/** `hasBreakouts` says whether the meeting has other rooms, in which people may be. */
export function hostTools(call: CallContext, hasBreakouts: () => boolean): Feature {
  tellOfChanges(call);
  endForbiddenShare(call);
  call.room.on(RoomEvent.DataReceived, (payload, sender?: RemoteParticipant, _kind?: unknown, topic?: string) => {
    if (topic !== STOPPED_TOPIC || sender !== undefined) return;
    const { source, by } = JSON.parse(new TextDecoder().decode(payload)) as Stopped;
    call.say(by ? t(`${source}StoppedBy`, { name: by }) : t(`${source}Stopped`));
  });

  const rules: MenuItem = {
    label: t("rules"),
    icon: "people",
    group: "hostTools",
    run: () => forHosts(call).showDialog(t("rules"), () => <RulesDialog call={call} />),
  };
  const end: MenuItem = {
    label: t("endForAll"),
    icon: "leave",
    group: "hostTools",
    danger: true,
    run: () => askToEnd(call),
  };
  const hasDropped = watchDrops(call);
  const hostsOwnedRoom = () => isOwnedRoom(homeRoom(call.room.name)) && call.isHost() && !call.isCoHost();
  return {
    more: () => [...(call.isHost() ? [rules] : []), ...(mayEnd(call) ? [end] : [])],
    personMenu: (person) => (call.isHost() ? personItems(call, person) : []),
    leaveChoice: () => {
      const { remoteParticipants, isRecording } = call.room;
      const goesOn = remoteParticipants.size > 0 || isRecording || hasBreakouts() || (hostsOwnedRoom() && hasDropped());
      return goesOn && mayEnd(call) ? end : undefined;
    },
    // Otherwise a recording would go on, and those who were admitted could come back to the empty room.
    leaving: async () => {
      try {
        if (hostsOwnedRoom() && !hasDropped() && (await isAlone(call, hasBreakouts()))) await endForAll(call);
      } catch {
        // The host leaves all the same, and does not read that the meeting has ended.
      }
    },
  };
}

function tellOfChanges(call: CallContext): void {
  let before = call.meeting();
  let wasCoHost = false;
  call.onMeetingChange(() => {
    const now = call.meeting();
    if (call.isCoHost() !== wasCoHost) call.say(t(wasCoHost ? "youAreNoCoHost" : "youAreCoHost"));
    if (!call.isHost() && now.mutedOnEntry && !before.mutedOnEntry) call.say(t("joinedMuted"));
    if (!call.isHost() && now.onlyHostsShare && !before.onlyHostsShare) call.say(t("sharingClosed"));
    before = now;
    wasCoHost = call.isCoHost();
  });
}

/** The server has ended it already, but the SDK misses that while it is still publishing, and would go on capturing. */
function endForbiddenShare(call: CallContext): void {
  const local = call.room.localParticipant;
  const check = (): void => {
    const isForbidden = call.meeting().onlyHostsShare === true && !call.isHost();
    if (isForbidden && local.isScreenShareEnabled) local.setScreenShareEnabled(false).catch(() => {});
  };
  call.onMeetingChange(check);
  call.room.on(RoomEvent.LocalTrackPublished, check);
}

function personItems(call: CallContext, { identity, name, local, role, cameraOn, sharing }: Person): MenuItem[] {
  const visitor = `visitors/${encodeURIComponent(identity)}`;
  const stop = (source: Stopped["source"]) => () => askRoom<void>(call, "POST", `${visitor}/stop`, { source });
  const setCoHost = (coHost: boolean) => () => askRoom<void>(call, "PATCH", visitor, { coHost });
  const other = call.room.getParticipantByIdentity(identity);
  const mayAppoint = !call.isCoHost() && !local && other?.isAgent !== true && other?.kind !== ParticipantKind.SIP;
  const mayRename = !local && role === undefined && other?.isAgent !== true && !isVerified(identity);

  const items: (MenuItem | false)[] = [
    !local && cameraOn && { label: t("stopCamera"), icon: "cameraOff", run: stop("camera") },
    !local && sharing && { label: t("stopScreen"), icon: "screen", run: stop("screen") },
    mayRename && { label: t("rename"), icon: "pen", rare: true, run: () => askForName(call, identity, name) },
    mayAppoint && role === undefined && { label: t("makeCoHost"), icon: "shield", rare: true, run: setCoHost(true) },
    (mayAppoint || local) &&
      role === "coHost" && { label: t("unmakeCoHost"), icon: "shield", rare: true, run: setCoHost(false) },
  ];
  return items.filter((item) => item !== false);
}

/** A co-host may only while no host is in the call. */
function mayEnd(call: CallContext): boolean {
  const hasHost = call.meeting().hosts !== undefined;
  return call.isCoHost() ? !hasHost : call.isHost() && hasHost;
}

/** Only an owned room keeps its board, and offers its recordings after the call. */
function endText({ room }: CallContext): string {
  if (isOwnedRoom(homeRoom(room.name))) return t("endTextOwned");
  return room.isRecording ? `${t("endText")} ${t("downloadFirst")}` : t("endText");
}

function adviceAfterEnd({ room }: CallContext): string {
  if (!room.isRecording) return t("youEndedAdvice");
  return t(isOwnedRoom(homeRoom(room.name)) ? "recordingAtOwner" : "recordingAtOperator");
}

function askToEnd(call: CallContext): void {
  ask(forHosts(call), {
    title: t("endQuestion"),
    text: endText(call),
    action: t("endForAll"),
    danger: true,
    run: () => endForAll(call),
  });
}

async function endForAll(call: CallContext): Promise<void> {
  // The call may end before the answer comes.
  ownEnd.words = { title: t("youEnded"), advice: adviceAfterEnd(call) };
  await askRoom(call, "DELETE", "meeting").catch((error: unknown) => {
    ownEnd.words = undefined;
    throw error;
  });
  forgetLink(homeRoom(call.room.name));
}
