// A WHEP viewer in a page of its own.

import { strict as assert } from "node:assert";

import { grows, until } from "../../../harness/wait.mjs";

export class Viewer {
  /** Asks the WHEP address `url` from a page of the same node; `answer` says what came of it. */
  static async start(chromium, url, token) {
    const page = await chromium.open(new URL("/healthz", url).href);
    const viewer = Object.assign(new Viewer(), { page, identity: "viewer", close: () => page.close() });
    viewer.answer = await page.evaluate(async (url, token) => {
      const peer = new RTCPeerConnection();
      const video = document.body.appendChild(document.createElement("video"));
      Object.assign(video, { autoplay: true, srcObject: new MediaStream() });
      peer.addEventListener("track", ({ track }) => video.srcObject.addTrack(track));
      for (const kind of ["video", "audio"]) peer.addTransceiver(kind, { direction: "recvonly" });
      await peer.setLocalDescription();
      const headers = { "content-type": "application/sdp", ...(token && { authorization: `Bearer ${token}` }) };
      const answer = await fetch(url, { method: "POST", headers, body: peer.localDescription.sdp });
      const text = await answer.text();
      if (answer.status !== 201) return { status: answer.status, name: JSON.parse(text).name };
      await peer.setRemoteDescription({ type: "answer", sdp: text });
      window.peer = peer;
      return { status: 201, place: new URL(answer.headers.get("location"), url).href };
    }, url, token);
    return viewer;
  }

  /** What has come so far. */
  received() {
    return this.page.evaluate(async () => {
      const all = [...(await window.peer.getStats()).values()].filter(({ type }) => type === "inbound-rtp");
      const [video, audio] = ["video", "audio"].map((kind) => all.find((report) => report.kind === kind) ?? {});
      const { framesDecoded: frames = 0, frameWidth: width = 0 } = video;
      return { frames, width, energy: audio.totalAudioEnergy ?? 0, state: window.peer.connectionState };
    });
  }

  async seesAndHears() {
    assert.equal(this.answer.status, 201, JSON.stringify(this.answer));
    await grows("frames by WHEP", async () => (await this.received()).frames, 30);
    await grows("sound by WHEP", async () => (await this.received()).energy, 0.001);
  }

  /** The server has closed the connection. */
  isOver() {
    return until("the viewer to be told the end", async () => (await this.received()).state !== "connected");
  }
}
