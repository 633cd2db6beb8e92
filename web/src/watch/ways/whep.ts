// WHEP playback (draft-ietf-wish-whep): one request carries the offer and returns the answer.

import type { Start } from "./way";

const SDP = "application/sdp";

/** Whether this browser can. Streams are H.264 and Opus. */
export function canWhep(): boolean {
  const known = "RTCRtpReceiver" in window ? RTCRtpReceiver.getCapabilities("video")?.codecs : undefined;
  return known?.some(({ mimeType }) => mimeType.toLowerCase() === "video/h264") ?? false;
}

/** An offer that asks for Opus in stereo (RFC 7587). Chromium decodes it as mono unless its own description does. */
export function withStereo(sdp: string): string {
  const type = /^a=rtpmap:(\d+) opus\//im.exec(sdp)?.[1];
  return sdp.replace(new RegExp(`^a=fmtp:${type} (?!.*\\bstereo=)`, "m"), "$&stereo=1;");
}

/** Plays what the server sends. */
export const playWhep: Start = async (video, url, broke) => {
  const peer = new RTCPeerConnection();
  const stream = new MediaStream();
  peer.addEventListener("track", ({ track }) => stream.addTrack(track));
  for (const kind of ["video", "audio"]) peer.addTransceiver(kind, { direction: "recvonly" });
  let session: string | undefined;
  // Otherwise the server would count this viewer until it times out.
  const leave = () => {
    if (session !== undefined) void fetch(session, { method: "DELETE", keepalive: true }).catch(() => {});
    session = undefined;
  };
  const close = () => {
    removeEventListener("pagehide", leave);
    peer.close();
    video.srcObject = null;
    leave();
  };
  addEventListener("pagehide", leave);
  try {
    const { sdp = "" } = await peer.createOffer();
    await peer.setLocalDescription({ type: "offer", sdp: withStereo(sdp) });
    const answer = await fetch(url, { method: "POST", headers: { "content-type": SDP }, body: peer.localDescription?.sdp ?? "" });
    if (!answer.ok) throw new Error(`the server answered with HTTP ${answer.status}`);
    const place = answer.headers.get("location");
    session = place === null ? undefined : new URL(place, url).href;
    await peer.setRemoteDescription({ type: "answer", sdp: await answer.text() });
  } catch (error) {
    close();
    throw error;
  }
  peer.addEventListener("connectionstatechange", () => {
    if (peer.connectionState === "failed") broke();
  });
  // The server signals the end of the stream here; the connection itself would look alive for many more seconds.
  const line = peer.getReceivers()[0]?.transport;
  line?.addEventListener("statechange", () => {
    if (line.state === "closed") broke();
  });
  video.srcObject = stream;
  return { delay: () => held(peer), catchUp: () => {}, close };
};

/** Mean jitter buffer delay, in seconds. */
async function held(peer: RTCPeerConnection): Promise<number | undefined> {
  const report = (await peer.getStats()) as unknown as Map<string, { type: string; kind?: string; jitterBufferDelay?: number; jitterBufferEmittedCount?: number }>;
  const picture = [...report.values()].find(({ type, kind }) => type === "inbound-rtp" && kind === "video");
  const { jitterBufferDelay: waited = 0, jitterBufferEmittedCount: shown = 0 } = picture ?? {};
  return shown === 0 ? undefined : waited / shown;
}
