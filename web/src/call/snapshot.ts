// Snapshot of the SDK's room as a view model.

import { ConnectionState, LocalVideoTrack, Track, type Participant, type Room, type TrackPublication } from "livekit-client";
import { homeRoom } from "../core/token";
import { roomTitle } from "../join/owned_room";
import type { Use } from "./devices";
import { HAND, handPlaces } from "./hands";
import { type MeetingState, roleOf } from "./host_role";
import type { CallModel, Connection, DeviceState, Person, Picture, Tile } from "./model";

/** The whiteboard as a video, for recordings and streams. Pages draw the board themselves. */
const BOARD_TRACK = "stoa.board";

const CONNECTIONS: Record<ConnectionState, Connection> = {
  [ConnectionState.Connecting]: "connecting",
  [ConnectionState.Connected]: "connected",
  [ConnectionState.Reconnecting]: "reconnecting",
  [ConnectionState.SignalReconnecting]: "reconnecting",
  [ConnectionState.Disconnected]: "ended",
};

/**
 * The call's current state. `roomName` is the requested name, used until the server confirms it; `isStarting` refers to
 * local devices.
 */
export function snapshot(room: Room, roomName: string, isStarting: (use: Use) => boolean, meeting: MeetingState = {}): CallModel {
  const local = room.localParticipant;
  const everybody: Participant[] = [local, ...[...room.remoteParticipants.values()].sort(byArrival)];
  const hands = handPlaces(everybody.map(({ identity, attributes }) => ({ identity, ticket: attributes[HAND] })));
  const cameras = everybody.map((participant) => cameraTile(participant, hands.get(participant.identity)));
  const screens = everybody.flatMap((participant) => screenTiles(participant));
  const withRole = <Shown extends Tile | Person>(shown: Shown): Shown => ({ ...shown, role: roleOf(meeting, shown.identity) });
  const onlyHostsShare = meeting.onlyHostsShare === true && roleOf(meeting, local.identity) === undefined;
  return {
    room: roomTitle(homeRoom(room.name === "" ? roomName : room.name)),
    connection: CONNECTIONS[room.state],
    tiles: [...screens, ...cameras].map(withRole),
    people: everybody.map((participant) => withRole(person(participant, hands.get(participant.identity)))),
    microphone: deviceState(local.isMicrophoneEnabled, isStarting("microphone")),
    camera: deviceState(local.isCameraEnabled, isStarting("camera")),
    sharing: local.isScreenShareEnabled,
    may: {
      microphone: maySend(local, Track.Source.Microphone),
      camera: maySend(local, Track.Source.Camera),
      screen: maySend(local, Track.Source.ScreenShare) && !onlyHostsShare,
      hand: local.permissions?.canUpdateMetadata === true && !isChatCall(),
      react: local.permissions?.canPublishData === true && !isChatCall(),
    },
    onlyHostsShare,
    audioBlocked: !room.canPlaybackAudio,
  };
}

function deviceState(isOn: boolean, isStarting: boolean): DeviceState {
  return isOn ? "on" : isStarting ? "starting" : "off";
}

/** What to call a participant. */
export function displayName(participant: Participant): string {
  return participant.name === undefined || participant.name === "" ? participant.identity : participant.name;
}

/** Whether the page's address is that of a conversation's call. */
export function isChatCall(): boolean {
  return location.search.includes("&chat=");
}

function cameraTile(participant: Participant, hand: number | undefined): Tile {
  const camera = cameraPublication(participant);
  return {
    ...common(participant),
    key: `${participant.identity}/camera`,
    source: "camera",
    picture: camera && picture(camera),
    mirrored: participant.isLocal && !facesAway(camera),
    microphoneOn: microphoneOn(participant),
    speaking: participant.isSpeaking,
    paused: camera !== undefined && isPaused(camera),
    hand,
  };
}

/** Remote screen shares only; the local one would show itself recursively. */
function screenTiles(participant: Participant): Tile[] {
  if (participant.isLocal) return [];
  const screens = videos(participant).filter(isScreen);
  return screens.map((screen) => ({
    ...common(participant),
    key: `${participant.identity}/screen/${screen.trackSid}`,
    source: "screen",
    picture: picture(screen),
    mirrored: false,
    microphoneOn: true,
    speaking: false,
    paused: isPaused(screen),
    hand: undefined,
  }));
}

function common(participant: Participant) {
  return {
    identity: participant.identity,
    name: displayName(participant),
    local: participant.isLocal,
    lastSpokeAt: participant.lastSpokeAt?.getTime() ?? 0,
    quality: participant.connectionQuality,
  };
}

function person(participant: Participant, hand: number | undefined): Person {
  return {
    identity: participant.identity,
    name: displayName(participant),
    local: participant.isLocal,
    microphoneOn: microphoneOn(participant),
    cameraOn: cameraPublication(participant)?.isMuted === false,
    sharing: videos(participant).some(isScreen),
    speaking: participant.isSpeaking,
    quality: participant.connectionQuality,
    hand,
    maySpeak: maySend(participant, Track.Source.Microphone),
  };
}

/** The camera's publication. Senders that name no source, such as encoders over WHIP, count as cameras. */
function cameraPublication(participant: Participant): TrackPublication | undefined {
  const candidates = videos(participant).filter((publication) => !isScreen(publication));
  return candidates.find((publication) => publication.source === Track.Source.Camera) ?? candidates[0];
}

function microphoneOn(participant: Participant): boolean {
  return [...participant.audioTrackPublications.values()].some(
    (publication) => publication.source !== Track.Source.ScreenShareAudio && !publication.isMuted,
  );
}

function picture(publication: TrackPublication): Picture | undefined {
  return publication.isMuted ? undefined : publication.videoTrack;
}

function isPaused(publication: TrackPublication): boolean {
  return !publication.isMuted && publication.track?.streamState === Track.StreamState.Paused;
}

function isScreen(publication: TrackPublication): boolean {
  return publication.source === Track.Source.ScreenShare;
}

function videos(participant: Participant): TrackPublication[] {
  return [...participant.videoTrackPublications.values()].filter(({ trackName, source }) => trackName !== BOARD_TRACK || source !== Track.Source.Unknown);
}

/** Whether a phone's camera looks away from its owner: then a mirrored video would confuse. */
function facesAway(camera: TrackPublication | undefined): boolean {
  return camera?.track instanceof LocalVideoTrack && camera.track.getSourceTrackSettings().facingMode === "environment";
}

/** Whether the server takes a participant's tracks of a source. */
export function maySend({ permissions }: Participant, source: Track.Source): boolean {
  if (permissions === undefined) return true;

  // An empty list allows every source.
  const sources = permissions.canPublishSources;
  return permissions.canPublish && (sources.length === 0 || sources.includes(Track.sourceToProto(source)));
}

function byArrival(a: Participant, b: Participant): number {
  return (a.joinedAt?.getTime() ?? 0) - (b.joinedAt?.getTime() ?? 0) || (a.identity < b.identity ? -1 : 1);
}
