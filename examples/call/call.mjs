// The browser's side of a call: join, publish camera and microphone, show the others, leave.

import { DisconnectReason, Room, RoomEvent, Track } from "livekit-client";

const lobby = document.querySelector("#lobby");
const joinButton = document.querySelector("#join");
const controls = document.querySelector("#controls");
const camera = document.querySelector("#camera");
const microphone = document.querySelector("#microphone");
const playButton = document.querySelector("#play");
const leaveButton = document.querySelector("#leave");
const statusLine = document.querySelector("#status");
const grid = document.querySelector("#tiles");

/** Each participant's tile, by identity. */
const tiles = new Map();

const room = new Room({ adaptiveStream: true, dynacast: true });

async function join() {
  const query = new URLSearchParams(new FormData(lobby));
  const response = await fetch(`/token?${query}`, { method: "POST" });
  if (!response.ok) throw new Error(await response.text());

  const { url, token } = await response.json();
  await room.connect(url, token);
  showCall();

  await room.localParticipant.enableCameraAndMicrophone();
}

function tileOf(participant) {
  if (!tiles.has(participant.identity)) {
    const caption = document.createElement("figcaption");
    caption.textContent = participant.name;

    const tile = document.createElement("figure");
    tile.append(caption);
    grid.append(tile);
    tiles.set(participant.identity, tile);
  }
  return tiles.get(participant.identity);
}

function removeTile(participant) {
  tiles.get(participant.identity)?.remove();
  tiles.delete(participant.identity);
}

function showTrack(publication, participant) {
  const element = publication.track.attach();
  element.hidden = publication.isMuted;
  tileOf(participant).append(element);
}

function removeTrack(track) {
  for (const element of track.detach()) element.remove();
}

/** Hides a muted video, which would otherwise freeze on its last frame. */
function showMuteState(publication) {
  for (const element of publication.track?.attachedElements ?? []) element.hidden = publication.isMuted;
  showDevices();
}

function showDevices() {
  camera.checked = room.localParticipant.isCameraEnabled;
  microphone.checked = room.localParticipant.isMicrophoneEnabled;
}

function showCall() {
  lobby.hidden = true;
  controls.hidden = false;
  statusLine.textContent = "";

  tileOf(room.localParticipant);
  for (const participant of room.remoteParticipants.values()) tileOf(participant);
}

function showLobby(reason) {
  lobby.hidden = false;
  controls.hidden = true;
  statusLine.textContent = `The call has ended (${DisconnectReason[reason] ?? "connection lost"}).`;

  grid.replaceChildren();
  tiles.clear();
}

function showError(error) {
  statusLine.textContent = error.message;
  showDevices();
}

room.on(RoomEvent.ParticipantConnected, tileOf);
room.on(RoomEvent.ParticipantDisconnected, removeTile);
room.on(RoomEvent.TrackSubscribed, (_track, publication, participant) => showTrack(publication, participant));
room.on(RoomEvent.TrackUnsubscribed, removeTrack);

room.on(RoomEvent.LocalTrackPublished, (publication, participant) => {
  // Playing your own microphone would be an echo.
  if (publication.kind === Track.Kind.Video) showTrack(publication, participant);
  showDevices();
});
room.on(RoomEvent.LocalTrackUnpublished, (publication) => {
  if (publication.track) removeTrack(publication.track);
  showDevices();
});

room.on(RoomEvent.TrackMuted, showMuteState);
room.on(RoomEvent.TrackUnmuted, showMuteState);

// A browser may refuse to play audio until the user clicks.
room.on(RoomEvent.AudioPlaybackStatusChanged, () => {
  playButton.hidden = room.canPlaybackAudio;
});
playButton.addEventListener("click", () => room.startAudio().catch(showError));

lobby.addEventListener("submit", async (event) => {
  event.preventDefault();
  joinButton.disabled = true;
  await join().catch(showError);
  joinButton.disabled = false;
});

camera.addEventListener("change", () => {
  room.localParticipant.setCameraEnabled(camera.checked).catch(showError);
});
microphone.addEventListener("change", () => {
  room.localParticipant.setMicrophoneEnabled(microphone.checked).catch(showError);
});

leaveButton.addEventListener("click", () => room.disconnect());
room.on(RoomEvent.Disconnected, showLobby);
