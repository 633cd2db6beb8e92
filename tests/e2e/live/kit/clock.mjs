// Frames that say when they were painted: 16 stripes, black or white, the bits of the time in hundredths of a second.
// Browser, node and viewers share one machine's clock, so a picture's age is how late it is seen, whatever lies
// between.

import { spawn } from "node:child_process";

import { protocolTimer } from "../../../harness/wait.mjs";

/** A viewer whose connection ended comes back after this. */
const AGAIN_AFTER_MS = 100;

/** Publishes such frames as a participant's camera. */
export const publishClock = (person) =>
  person.run(async () => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 640, height: 360 });
    const pen = canvas.getContext("2d");
    setInterval(() => {
      const now = Math.floor(Date.now() / 10);
      for (let bit = 0; bit < 16; bit += 1) {
        pen.fillStyle = (now >> bit) & 1 ? "#fff" : "#000";
        pen.fillRect(bit * 40, 0, 40, 360);
      }
    }, 33);
    const [track] = canvas.captureStream(30).getVideoTracks();
    await window.room.localParticipant.publishTrack(track, { source: "camera", videoCodec: "vp8", simulcast: false });
  });

/** How old the next `count` frames are when a page shows them, in milliseconds, the youngest first. */
export const ages = (page, count) =>
  page.evaluate((count) => new Promise((done) => {
    const video = document.querySelector("video");
    const pen = document.createElement("canvas").getContext("2d", { willReadFrequently: true });
    const ages = [];
    const look = () => {
      const [width, height] = [video.videoWidth, video.videoHeight];
      Object.assign(pen.canvas, { width, height });
      pen.drawImage(video, 0, 0);
      const bits = Array.from({ length: 16 }, (_, bit) => pen.getImageData(((bit + 0.5) * width) / 16, height * 0.3, 1, 1).data[0] > 127);
      const painted = bits.reduce((sum, isSet, bit) => sum + (isSet ? 2 ** bit : 0), 0);
      ages.push(((Math.floor(Date.now() / 10) - painted) & 0xffff) * 10);
      if (ages.length < count) return void video.requestVideoFrameCallback(look);
      done(ages.sort((a, b) => a - b));
    };
    video.requestVideoFrameCallback(look);
  }), count);

/** Of sorted values, the one that this share lies below. */
export const quantile = (sorted, share) => sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))];

/**
 * Somebody who watches by ffmpeg, which keeps nothing back, and who comes back whenever the connection ends, to the
 * next address.
 */
export class Eye {
  constructor(...urls) {
    Object.assign(this, { urls, tries: 0, closed: false, script: "ffmpeg", log: [] });
    /** Every picture: when it was seen, and how old it was then, in milliseconds. */
    this.seen = [];
    this.look();
  }

  look() {
    const url = this.urls[this.tries % this.urls.length];
    this.tries += 1;
    const at = ["-v", "error", "-fflags", "nobuffer", "-flags", "low_delay", "-threads", "1", "-analyzeduration", "200000", "-i", url];
    const small = ["-an", "-vf", "scale=16:2:flags=area,format=gray", "-fps_mode", "passthrough", "-f", "rawvideo", "-flush_packets", "1", "-"];
    this.child = spawn("ffmpeg", [...at, ...small], { stdio: ["ignore", "pipe", "pipe"] });
    this.child.stderr.setEncoding("utf8").on("data", (text) => this.log.push(text.trim()));
    let rest = Buffer.alloc(0);
    this.child.stdout.on("data", (chunk) => {
      rest = Buffer.concat([rest, chunk]);
      for (; rest.length >= 32; rest = rest.subarray(32)) this.take(rest.subarray(0, 16));
    });
    this.child.once("exit", () => {
      if (!this.closed) protocolTimer(AGAIN_AFTER_MS, () => this.closed || this.look());
    });
  }

  take(stripes) {
    const painted = stripes.reduce((sum, light, bit) => sum + (light > 127 ? 2 ** bit : 0), 0);
    const now = Date.now();
    this.seen.push({ at: now, age: ((Math.floor(now / 10) - painted) & 0xffff) * 10 });
  }

  async close() {
    this.closed = true;
    this.child.kill("SIGKILL");
  }
}
