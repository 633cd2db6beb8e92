// A viewer that decodes a stream with ffmpeg on one connection, and keeps a checksum of every frame.

import { strict as assert } from "node:assert";

import { grows } from "../../../harness/wait.mjs";
import { Tool } from "./stream.mjs";

/** Options of `push` for a small stream in which no two pictures and no two audio packets are equal. */
export const UNIQUE_FRAMES = { size: "320x180", fps: 20, more: ["-af", "aeval=random(0)-0.5:c=same"] };

/** The outputs of ffmpeg. Decoded AAC depends on where the decoder began, so its packets are compared instead. */
const TRACKS = { pictures: 0, sound: 1, audioPackets: 2 };

export class Player extends Tool {
  constructor(url) {
    const input = "-v error -threads 1 -analyzeduration 500000 -fpsprobesize 0";
    const output =
      "-map 0:v:0 -map 0:a:0 -map 0:a:0 -c:a:1 copy -threads 1 -fps_mode passthrough -enc_time_base:v 1:1000 -flush_packets 1";
    super("ffmpeg", [...input.split(" "), "-i", url, ...output.split(" "), "-f", "framemd5", "-"]);
    this.identity = url;
  }

  checksums(track) {
    const lines = Buffer.concat(this.out)
      .toString()
      .matchAll(new RegExp(`^${TRACKS[track]},.*? ([0-9a-f]{32})`, "gm"));
    return [...lines].map(([, checksum]) => checksum);
  }

  /** Waits for so many further frames of video and of audio, decoded without an error. */
  async plays(frames = 10) {
    const count = (track) => {
      if (this.child.exitCode === null) return this.checksums(track).length;
      throw Object.assign(new Error(`the player of ${this.identity} has ended: ${this.log.join("\n")}`), {
        fatal: true,
      });
    };
    await Promise.all(
      ["pictures", "sound"].map((track) => grows(`${track} of ${this.identity}`, () => count(track), frames)),
    );
    assert.deepEqual(this.log, [], this.identity);
    return this;
  }

  /**
   * Asserts that its frames are those of a player that began earlier, in their order and each once. That includes going
   * on from a key frame after a gap, since any other picture would be decoded differently.
   */
  async assertFollows(reference) {
    const seen = ["pictures", "audioPackets"].map((track) => [track, this.checksums(track)]);
    await reference.plays(20);

    for (const [track, checksums] of seen) {
      const expected = reference.checksums(track);
      const places = checksums.map((checksum) => expected.indexOf(checksum));
      const isInOrder = places.every((place, index) => place > (places[index - 1] ?? -1));
      assert.ok(isInOrder, `${track} of ${this.identity} are repeated, or damaged (-1): ${places.join(" ")}`);
    }
  }
}
