// The site's client for Stoa's media library.

import jwt from "jsonwebtoken";

export const STOA_URL = process.env.STOA_URL ?? "http://127.0.0.1:7880";
const API_KEY = process.env.API_KEY ?? "devkey";
const API_SECRET = process.env.API_SECRET ?? "secret";

/** The preset orchestration that encodes a video in several qualities. */
const ADAPTIVE_HLS = 10102;
/** Marks this site's videos among the other assets of the library. */
const TAG = "video-site";

/** A request that Stoa has refused. */
export class StoaError extends Error {
  constructor(status, problem) {
    super(problem.detail ?? problem.title);
    this.status = status;
  }
}

async function callStoa(path, options = {}) {
  const token = jwt.sign({ library: "write" }, API_SECRET, { issuer: API_KEY, expiresIn: "10m" });
  const headers = { authorization: `Bearer ${token}`, ...options.headers };

  const response = await fetch(`${STOA_URL}/v1${path}`, { ...options, headers });
  const body = await response.json();
  if (!response.ok) throw new StoaError(response.status, body);
  return body;
}

/** Stores the bytes of the stream `file` as a new video. */
export async function uploadVideo(name, file) {
  const { id } = await callStoa("/assets", {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ name, tags: [TAG], orchestration: ADAPTIVE_HLS }),
  });

  // To be able to follow a redirect, fetch would keep the whole file in memory.
  await callStoa(`/assets/${id}/original`, { method: "PUT", body: file, duplex: "half", redirect: "error" });
  return { id };
}

/** The newest videos, with only the fields that visitors may see. */
export async function listVideos() {
  const { assets } = await callStoa(`/assets?tag=${TAG}`);
  return assets.map(({ id, name, state, fault }) => ({ id, name, state, fault: fault?.kind }));
}

/** The signature that lets a viewer play one video, or undefined if the asset is not this site's. */
export async function signPlayback(id) {
  const { tags } = await callStoa(`/assets/${id}`);
  if (!tags.includes(TAG)) return undefined;

  const { token } = await callStoa(`/assets/${id}/play`);
  return { token };
}
