// The media library as a back end uses it, and films to put into it.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import jwt from "jsonwebtoken";

import { KEY, SECRET } from "./node.mjs";
import { until } from "./wait.mjs";

/** Whether tests use their full counts and lengths. */
export const THOROUGH = process.env.THOROUGH === "1";
/** For a node's environment. At the idle priority its workers would wait for whatever else the machine runs. */
export const EAGER = { STOA_MEDIA__CALLS_FIRST: "false" };
/** For a node's environment: the URLs of inputs and callbacks may lead to the test's own servers. */
export const LOCAL_URLS = { STOA_LIBRARY__PRIVATE_NETWORKS: "true" };
const TASK_WITHIN_MS = THOROUGH ? 1_800_000 : 180_000;

/** A folder of this test file. */
export const scratch = mkdtempSync(join(tmpdir(), "stoa-library-"));
process.on("exit", () => rmSync(scratch, { recursive: true, force: true }));

export const run = (program, args, options = {}) => promisify(execFile)(program, args, { maxBuffer: 1 << 28, ...options });
export const ffmpeg = (...args) => run("ffmpeg", ["-v", "error", "-nostdin", "-y", ...args]);

/** What ffprobe says of a file or URL. */
export async function ffprobe(input, ...args) {
  const { stdout } = await run("ffprobe", ["-v", "error", "-of", "json", "-show_format", "-show_streams", ...args, input]);
  const { format, streams, ...more } = JSON.parse(stdout);
  const [video, audio] = ["video", "audio"].map((type) => streams.find((stream) => stream.codec_type === type));
  return { duration: Number(format.duration), format, streams, video, audio, ...more };
}

/** Makes a film in H.264 and AAC from lavfi sources, with a key frame a second, and returns its path. */
export async function film(name, { seconds = 4, size = "320x180", video = `testsrc2=s=${size}:r=25`, audio = "sine=440", more = [] } = {}) {
  const path = join(scratch, name);
  const inputs = [video, audio].filter(Boolean).flatMap((source) => ["-f", "lavfi", "-i", source]);
  await ffmpeg(...inputs, "-t", `${seconds}`, "-c:v", "libx264", "-preset", "ultrafast", "-g", "25", "-pix_fmt", "yuv420p", "-c:a", "aac", ...more, path);
  return path;
}

export const libraryToken = (library = "admin", { key = KEY, secret = SECRET } = {}) => jwt.sign({ library }, secret, { issuer: key, expiresIn: "2h" });

export class LibraryClient {
  /** `withinMs` and `everyMs` say for how long and how often it looks whether an asset or a task has ended. */
  constructor(node, token = libraryToken(), { withinMs = TASK_WITHIN_MS, everyMs } = {}) {
    Object.assign(this, { node, token, withinMs, everyMs });
  }

  /** Any request; a Buffer is sent as it is. */
  async send(method, path, body, headers = {}) {
    const isJson = body !== undefined && !Buffer.isBuffer(body);
    headers = { authorization: `Bearer ${this.token}`, ...(isJson && { "content-type": "application/json" }), ...headers };
    const response = await fetch(`${this.node.http}${path}`, { method, headers, body: isJson ? JSON.stringify(body) : body });
    const text = await response.text();
    return { status: response.status, headers: response.headers, body: /json/.test(response.headers.get("content-type")) && text ? JSON.parse(text) : text };
  }

  /** The body of a request that must succeed. */
  async ask(method, path, body, headers) {
    const answer = await this.send(method, path, body, headers);
    assert.ok(answer.status < 300, `${method} ${path}: ${answer.status} ${JSON.stringify(answer.body)}`);
    return answer.body;
  }

  /** Uploads a file, and returns its asset once that is ready or has failed. */
  async upload(path, metadata = {}) {
    const { id } = await this.ask("POST", "/v1/assets", metadata);
    await this.ask("PUT", `/v1/assets/${id}/original`, await readFile(path));
    return this.prepared(id);
  }

  prepared(id) {
    return this.#reaches(`/v1/assets/${id}`, ["ready", "failed"]);
  }

  /** Starts a task, and returns it once it has ended. */
  async task(body) {
    return this.ended((await this.ask("POST", "/v1/tasks", body)).id);
  }

  ended(id) {
    return this.#reaches(`/v1/tasks/${id}`, ["done", "failed", "cancelled"]);
  }

  /** The signed URLs of an asset; they are paths unless the node has a public URL. */
  play(id, query = "") {
    return this.ask("GET", `/v1/assets/${id}/play${query}`);
  }

  url(path) {
    return new URL(path, this.node.http).href;
  }

  #reaches(path, states) {
    const look = async () => {
      const found = await this.ask("GET", path);
      if (!states.includes(found.state)) throw new Error(JSON.stringify(found));
      return found;
    };
    return until(`${path} to be ${states.join(" or ")}`, look, this.withinMs, this.everyMs);
  }
}
