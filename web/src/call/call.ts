// Call lifecycle: joins the room, keeps the page in sync with it, reports how it ended.

import {
  RoomEvent,
  Room,
  Track,
  type DisconnectReason,
  type LocalAudioTrack,
  type LocalVideoTrack,
  type RemoteTrack,
  type RoomOptions,
  type TextStreamReader,
} from "livekit-client";
import { CHAT_TOPIC, MESSAGE_CHARS_MAX, type Message } from "../chat/message";
import { keepAwake } from "../core/media/wake_lock";
import type { Ticket } from "../core/ticket";
import { homeRoom } from "../core/token";
import { withWords } from "../core/words";
import { startCaptures, type Wanted } from "../join/capture";
import { forgetLink } from "../join/kept_links";
import { CAMERA_RESOLUTION } from "../join/open";
import { endsForGood } from "../join/problem";
import type { JoinRequest } from "../join/view";
import { t } from "../words/call";
import { controls, publications, SOURCES } from "./controls";
import { CallDevices } from "./devices";
import { guardCall } from "./leaving/guard";
import { askToLeave } from "./leaving/ask";
import type { Meeting } from "./meeting/start";
import { onMissingTrack } from "./missing_tracks";
import { displayName, maySend, snapshot } from "./snapshot";
import { CallView, type Kept } from "./view";
import { wayBack } from "./way_back";

/**
 * The largest incoming stream of data, in bytes. More than a chat message, for tests and for who plays in the console.
 */
const STREAM_BYTES_MAX = 4 * 1024 * 1024;

/** Events after which the page is drawn again. */
const REDRAW_EVENTS = [
  RoomEvent.ConnectionStateChanged,
  RoomEvent.ParticipantConnected,
  RoomEvent.ParticipantDisconnected,
  RoomEvent.TrackPublished,
  RoomEvent.TrackUnpublished,
  RoomEvent.TrackSubscribed,
  RoomEvent.TrackUnsubscribed,
  RoomEvent.TrackMuted,
  RoomEvent.TrackUnmuted,
  RoomEvent.TrackStreamStateChanged,
  RoomEvent.LocalTrackPublished,
  RoomEvent.LocalTrackUnpublished,
  RoomEvent.ActiveSpeakersChanged,
  RoomEvent.ConnectionQualityChanged,
  RoomEvent.ParticipantNameChanged,
  RoomEvent.ParticipantAttributesChanged,
  RoomEvent.ParticipantPermissionsChanged,
  RoomEvent.Moved,
  RoomEvent.AudioPlaybackStatusChanged,
  RoomEvent.ActiveDeviceChanged,
] as const;

/** How a call ended, and what to bring into the next one. */
export interface Ending {
  reason: DisconnectReason | undefined;
  /** The devices that were on or starting. */
  wanted: Wanted;
  /** The chat with what was being written, for the next view of the same call. */
  kept: Kept;
}

/** A call that goes on. */
export interface Call {
  room: Room;
  view: CallView;
  /** Resolves when the call is over and its page is gone. */
  ended: Promise<Ending>;
}

/** Puts a call on the page, where a single press does not end it. */
export function showCall({ room, view, ended }: Call, mount: (element: HTMLElement, name: "call") => void): void {
  mount(view.element, "call");
  view.mounted();
  const isAtStake = (): boolean => room.remoteParticipants.size > 0 || view.leaveWarning !== undefined;
  const endGuard = guardCall(isAtStake, () => leave(room, view, true), () => void room.disconnect());
  void ended.then(({ reason }) => endGuard(endsForGood(reason)));
}

/** Leaves by the user's choice. It asks first if something would be lost, or if `alwaysAsks`. */
async function leave(room: Room, view: CallView, alwaysAsks = false): Promise<void> {
  const warning = view.leaveWarning;
  const choice = view.leaveChoice;
  const asks = alwaysAsks || warning !== undefined || choice !== undefined;
  if (asks && !(await askToLeave(view.element, warning, choice))) return;

  // The next user of a shared computer must not get in by the address.
  forgetLink(homeRoom(room.name));
  await Promise.all(view.features.map((feature) => feature.leaving?.()));
  await room.disconnect();
}

/** The room's options for `request`. */
export function roomOptions(request: JoinRequest, single: boolean | undefined): RoomOptions {
  const { videoinput, audioinput, audiooutput } = request.devices;
  return {
    adaptiveStream: true,
    dynacast: true,
    // The SDK would leave before the user has answered whether to close the tab.
    disconnectOnPageLeave: false,
    videoCaptureDefaults: { resolution: CAMERA_RESOLUTION, ...(videoinput !== undefined && { deviceId: videoinput }) },
    ...(audioinput !== undefined && { audioCaptureDefaults: { deviceId: audioinput, echoCancellation: true, noiseSuppression: true, autoGainControl: true } }),
    ...(audiooutput !== undefined && { audioOutput: { deviceId: audiooutput } }),
    ...(single !== undefined && { singlePeerConnection: single }),
    dataStream: { maxPayloadByteLength: STREAM_BYTES_MAX },
  };
}

/** Joins; throws the SDK's error when that fails. `room` has not been connected before. */
export async function joinCall(room: Room, ticket: Ticket, request: JoinRequest): Promise<Call> {
  // The first refreshed token comes while the room still connects, and the next only after five minutes.
  let { token } = ticket;
  room.engine.on("tokenRefreshed", (fresh) => {
    token = fresh;
  });

  const sounds = playSounds(room);
  try {
    // The SDK keeps the query when it reconnects.
    await room.connect(request.meeting ? `${ticket.url}?meeting=${request.meeting}` : ticket.url, ticket.token);
  } catch (error) {
    sounds.remove();
    throw error;
  }
  return startCall(room, () => ({ ...ticket, token }), request, sounds);
}

function startCall(room: Room, newestTicket: () => Ticket, request: JoinRequest, sounds: HTMLElement): Call {
  const devices = new CallDevices(request.captures, publications(room), {
    changed: () => redraw(),
    failed: ({ title, advice }) => view.toasts.say(`${title} ${advice}`),
  });
  const actions = controls(room, devices, {
    changed: () => redraw(),
    say: (text) => view.toasts.say(text),
    sent: (message) => {
      view.twins.isNew("stream", message);
      meeting?.sent(message);
      view.addMessage(message);
    },
    reacted: (emoji) => view.reactions?.show(emoji, t("you")),
    leave: () => void leave(room, view),
  });
  const view = new CallView(actions, request.kept);
  const show = (message: Message) => {
    if (view.twins.isNew("stream", message)) view.addMessage(message);
  };
  let meeting: Meeting | undefined;
  const look = () => snapshot(room, request.room, (use) => devices.isStarting(use), meeting?.state());
  const redraw = coalesce(() => view.render(look()));
  for (const event of REDRAW_EVENTS) room.on(event, redraw);
  room.registerTextStreamHandler(CHAT_TOPIC, (reader, from) => void receive(room, show, reader, from.identity));
  view.render(look());

  room.engine.on("tokenRefreshed", redraw);
  onMissingTrack(room, () => view.toasts.say(t("tracksMissing")));

  // Sound and pictures do not wait for the rest of a meeting.
  withWords(import("./meeting/start")).then(
    ({ startMeeting }) => {
      if (room.state !== "disconnected") meeting = startMeeting(room, newestTicket, view, redraw);
    },
    () => view.toasts.say(t("notLoaded")),
  );

  const endAwake = keepAwake();
  const ended = ending(room, devices).then((how) => {
    const kept = view.kept();
    endAwake();
    meeting?.close();
    for (const event of REDRAW_EVENTS) room.off(event, redraw);
    sounds.remove();
    view.remove();
    return { ...how, kept };
  });
  void publish(room, devices, request, view);
  return { room, view, ended };
}

type Devices = CallDevices<LocalVideoTrack, LocalAudioTrack>;

/** Resolves when the call is over, with the devices as the user wanted them last. */
function ending(room: Room, devices: Devices): Promise<Omit<Ending, "kept">> {
  const local = room.localParticipant;
  let published: Wanted = { camera: false, microphone: false };
  const keep = () => {
    // The SDK unpublishes everything on disconnect, which is not the user's choice.
    if (room.state !== "connected") return;

    published = { camera: local.isCameraEnabled, microphone: local.isMicrophoneEnabled };
  };
  for (const event of [RoomEvent.LocalTrackPublished, RoomEvent.LocalTrackUnpublished, RoomEvent.TrackMuted, RoomEvent.TrackUnmuted] as const) room.on(event, keep);
  return new Promise((resolve) => {
    room.once(RoomEvent.Disconnected, (reason) => {
      const wanted = { camera: published.camera || devices.isStarting("camera"), microphone: published.microphone || devices.isStarting("microphone") };
      devices.close();
      resolve({ reason, wanted });
    });
  });
}

/** Sends the camera and the microphone, as far as they are wanted and allowed. */
async function publish(room: Room, devices: Devices, { captures, wanted, devices: chosen }: JoinRequest, view: CallView): Promise<void> {
  devices.heldUntil = wayBack(room, () => {
    devices.stop();
    view.toasts.say(t("stillInMain"));
  });
  if (room.localParticipant.permissions?.canPublish === false) {
    devices.stop();
    view.toasts.say(t("onlyWatching"));
    return;
  }
  if (wanted !== undefined) void startCaptures(captures, wanted, { camera: chosen.videoinput, microphone: chosen.audioinput });
  for (const use of ["camera", "microphone"] as const) {
    if (!maySend(room.localParticipant, SOURCES[use])) captures[use].stop();
  }
  await devices.publishAll();
}

/** Plays all remote audio independently of the tiles, so that hidden participants stay audible. */
function playSounds(room: Room): HTMLElement {
  const holder = document.createElement("div");
  holder.hidden = true;
  document.body.append(holder);
  room.on(RoomEvent.TrackSubscribed, (track: RemoteTrack) => {
    if (track.kind === Track.Kind.Audio) holder.append(track.attach());
  });
  // By then the SDK has detached the track's elements.
  room.on(RoomEvent.TrackUnsubscribed, () => {
    for (const element of holder.querySelectorAll("audio")) if (element.srcObject === null) element.remove();
  });

  // iOS pauses the elements for a phone call, Siri or lost earphones. If it refuses to play, the page shows its button.
  const resume = (): void => {
    const isPaused = [...holder.querySelectorAll("audio")].some((element) => element.paused && !element.ended);
    if (isPaused && !document.hidden) room.startAudio().catch(() => {});
  };
  const resumePictures = (): void => {
    for (const video of document.querySelectorAll<HTMLVideoElement>(".call video")) {
      if (video.paused && video.srcObject !== null) video.play().catch(() => {});
    }
  };
  holder.addEventListener("pause", resume, { capture: true });
  holder.addEventListener("play", resumePictures, { capture: true });
  document.addEventListener("visibilitychange", resume);
  room.once(RoomEvent.Disconnected, () => document.removeEventListener("visibilitychange", resume));
  return holder;
}

async function receive(room: Room, show: (message: Message) => void, reader: TextStreamReader, identity: string): Promise<void> {
  try {
    const text = await readUpTo(reader, MESSAGE_CHARS_MAX);
    const participant = room.remoteParticipants.get(identity);
    const name = participant === undefined ? identity : displayName(participant);
    show({ id: reader.info.id, identity, name, local: false, text, sentAt: reader.info.timestamp });
  } catch {
    // Too long, or its sender left in the middle of it: there is no message.
  }
}

/** The beginning of a text, without collecting the rest. */
async function readUpTo(reader: TextStreamReader, limit: number): Promise<string> {
  let text = "";
  for await (const chunk of reader) {
    text += chunk;
    if (text.length >= limit) break;
  }
  return text.slice(0, limit);
}

/** Calls `action` once after any number of calls in a row. A timer, because frames stand still in hidden tabs. */
function coalesce(action: () => void): () => void {
  let waiting = false;
  return () => {
    if (waiting) return;
    waiting = true;
    setTimeout(() => {
      waiting = false;
      action();
    }, 0);
  };
}
