// The video that the benchmark's streams repeat, and the FLV tags that it comes in.

import { execFileSync } from "node:child_process";

/** @typedef {{fps: number, header: Buffer, frames: Buffer[]}} Clip The bodies of FLV video tags. */

export const VIDEO = 9;
const FILE_HEADER_BYTES = 13;
const TAG_HEADER_BYTES = 11;
const TAG_TRAILER_BYTES = 4;

/** Whether the body of a video tag is an H.264 picture, and not a sequence's header or end. */
export const isFrame = (/** @type {Buffer} */ body) => body[1] === 1;

/** Splits FLV that arrives in pieces. */
export class FlvReader {
  #rest = Buffer.alloc(0);
  #offset = FILE_HEADER_BYTES;

  /**
   * @param {Buffer} piece
   * @returns {Buffer[]} The bodies of the video tags that this piece completes.
   */
  read(piece) {
    const bytes = this.#rest.length ? Buffer.concat([this.#rest, piece]) : piece;
    const bodies = [];
    let at = this.#offset;
    while (at + TAG_HEADER_BYTES <= bytes.length) {
      const end = at + TAG_HEADER_BYTES + bytes.readUIntBE(at + 1, 3);
      if (end > bytes.length) break;

      if (bytes[at] === VIDEO) bodies.push(bytes.subarray(at + TAG_HEADER_BYTES, end));
      at = end + TAG_TRAILER_BYTES;
    }

    this.#rest = bytes.subarray(at);
    this.#offset = Math.max(0, at - bytes.length);
    return bodies;
  }
}

/**
 * Twenty seconds of H.264, with a key frame every two.
 * @param {{size: string, fps: number, kbps: number}} format
 * @returns {Clip}
 */
export function encodeClip({ size, fps, kbps }) {
  const input = `-v error -f lavfi -i testsrc2=size=${size}:rate=${fps} -t 20`;
  const output = `-c:v libx264 -preset ultrafast -tune zerolatency -pix_fmt yuv420p -g ${2 * fps} -b:v ${kbps}k -f flv -`;
  const bodies = new FlvReader().read(execFileSync("ffmpeg", `${input} ${output}`.split(" "), { maxBuffer: 1 << 26 }));
  return { fps, header: bodies[0], frames: bodies.filter(isFrame) };
}
