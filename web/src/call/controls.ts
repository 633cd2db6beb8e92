// Call controls: applies user actions to the SDK's room.

import { LocalVideoTrack, RoomEvent, Track, type LocalAudioTrack, type LocalTrack, type Room } from "livekit-client";
import { CHAT_TOPIC, type Message } from "../chat/message";
import { deviceProblem, type DeviceUse } from "../core/problem";
import { randomCode } from "../core/random";
import { remember } from "../core/remember";
import { StatsCollector } from "../stats/collect";
import type { CallActions } from "./actions";
import type { CallDevices, Publications, Use } from "./devices";
import { displayName } from "./snapshot";

/** Events from the controls to the page. */
export interface Listener {
  /** Something the room gives no event for has changed. */
  changed: () => void;
  /** A notice for the user. */
  say: (text: string) => void;
  /** An own message is on its way. */
  sent: (message: Message) => void;
}

const USES: Record<MediaDeviceKind, DeviceUse> = { videoinput: "camera", audioinput: "microphone", audiooutput: "speaker" };

/** The controls of `room`. */
export function controls(room: Room, devices: CallDevices<LocalVideoTrack, LocalAudioTrack>, listener: Listener): CallActions {
  const local = room.localParticipant;
  const collector = new StatsCollector(room);
  /** Devices that are being switched: a second click must wait for the first. */
  const busy = new Set<DeviceUse>();
  const mayPublish = () => local.permissions?.canPublish !== false;

  async function change(use: DeviceUse, action: () => Promise<unknown>): Promise<void> {
    // Participants who may only listen still choose a speaker.
    if (busy.has(use) || (use !== "speaker" && !mayPublish())) return;
    busy.add(use);
    try {
      await action();
    } catch (error) {
      const { title, advice } = deviceProblem(error, use);
      if (!dismissed(error, use)) listener.say(`${title} ${advice}`);
    } finally {
      busy.delete(use);
      listener.changed();
    }
  }

  const toggle = (use: Use, kind: MediaDeviceKind) => {
    if (mayPublish()) void devices.toggle(use, room.getActiveDevice(kind));
  };

  return {
    toggleMicrophone: () => toggle("microphone", "audioinput"),
    toggleCamera: () => toggle("camera", "videoinput"),
    toggleScreen: () => void change("screen", () => (local.isScreenShareEnabled ? local.setScreenShareEnabled(false) : shareScreen(room))),
    flipCamera: () => void change("camera", () => flipCamera(room)),
    startAudio: () => void room.startAudio().then(listener.changed).catch(() => {}),
    leave: () => void room.disconnect(),
    sendChat: async (text) => {
      const info = await local.sendText(text, { topic: CHAT_TOPIC });
      listener.sent({ id: info?.id ?? randomCode(8), identity: local.identity, name: displayName(local), local: true, text, sentAt: Date.now() });
    },
    chooseDevice: (kind, id) => {
      remember(kind, id);
      const use = USES[kind];
      if ((use === "camera" || use === "microphone") && devices.isOpening(use)) void devices.open(use, id);
      void change(use, () => room.switchActiveDevice(kind, id));
    },
    activeDevice: (kind) => room.getActiveDevice(kind),
    collectStats: () => collector.collect(),
  };
}

/** What a call's devices need of `room`. */
export function publications(room: Room): Publications<LocalVideoTrack, LocalAudioTrack> {
  const local = room.localParticipant;
  const find = (use: Use) => local.getTrackPublication(use === "camera" ? Track.Source.Camera : Track.Source.Microphone);
  return {
    camera: (track) => local.publishTrack(track, { source: Track.Source.Camera }),
    microphone: (track) => local.publishTrack(track, { source: Track.Source.Microphone }),
    unpublish: (track) => local.unpublishTrack(track, true),
    isPublished: (use) => find(use) !== undefined,
    isEnabled: (use) => find(use)?.isMuted === false,
    enable: (use, on) => (use === "camera" ? local.setCameraEnabled(on) : local.setMicrophoneEnabled(on)),
    explain: deviceProblem,
  };
}

/** Shares a screen, unless the call is over before one was chosen. */
async function shareScreen(room: Room): Promise<void> {
  const tracks: LocalTrack[] = await room.localParticipant.createScreenTracks({ audio: true, contentHint: "detail" });
  const close = () => {
    for (const track of tracks) track.stop();
  };
  if (room.state === "disconnected") return close();
  room.once(RoomEvent.Disconnected, close);
  try {
    await Promise.all(tracks.map((track) => room.localParticipant.publishTrack(track)));
  } catch (error) {
    close();
    throw error;
  }
}

/** Turns to the camera that looks the other way. */
async function flipCamera(room: Room): Promise<void> {
  const track = room.localParticipant.getTrackPublication(Track.Source.Camera)?.videoTrack;
  if (!(track instanceof LocalVideoTrack)) return;
  const away = track.mediaStreamTrack.getSettings().facingMode === "environment";
  await track.restartTrack({ facingMode: away ? "user" : "environment" });
}

/** Whether the user just dismissed the browser's screen picker. */
function dismissed(error: unknown, use: DeviceUse): boolean {
  return use === "screen" && error instanceof Error && error.name === "NotAllowedError";
}
