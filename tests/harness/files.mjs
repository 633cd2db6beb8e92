// Uploads and downloads, as docs/chat/files.md describes them, and a look at a node's folder.

import { createHash } from "node:crypto";
import { readdir } from "node:fs/promises";
import { join } from "node:path";

import { Upload } from "tus-js-client";

import { ok } from "./chat.mjs";

export const CHUNK_TYPE = "application/offset+octet-stream";

export const sha256 = (bytes) => createHash("sha256").update(bytes).digest("hex");

/** A node, or its address. */
const at = (node) => (typeof node === "string" ? { http: node } : node);

/** Uploads by tus-js-client, with more of its `options`; returns the file's id. */
export function tusUpload(node, token, bytes, filename, options = {}) {
  return new Promise((done, fail) => {
    const upload = new Upload(Buffer.from(bytes), {
      endpoint: `${at(node).http}/v1/uploads`,
      headers: { authorization: `Bearer ${token}` },
      metadata: { filename },
      retryDelays: Array(120).fill(250),
      onSuccess: () => done(upload.url.split("/").pop()),
      onError: (error) => fail(Object.assign(error, { status: error.originalResponse?.getStatus() })),
      ...options,
    });
    upload.start();
  });
}

export const describe = (node, token, id) => ok(at(node), "GET", `/files/${id}`, { token });

/** Uploads a file and returns its `FileInfo`. A refusal is thrown with its `status`. */
export async function upload(node, token, bytes, filename = "file.bin", options = {}) {
  return describe(node, token, await tusUpload(node, token, bytes, filename, options));
}

/** One request of tus, by hand. A header that is `undefined` is left out. */
export function tus(node, token, method, path, headers = {}, body = undefined) {
  const all = { "tus-resumable": "1.0.0", authorization: token && `Bearer ${token}`, ...headers };
  const given = Object.entries(all).filter(([, value]) => value !== undefined);
  return fetch(`${at(node).http}${path}`, { method, headers: Object.fromEntries(given), body, duplex: "half" });
}

/** Creates an upload and returns its path. */
export async function create(node, token, length) {
  const answer = await tus(node, token, "POST", "/v1/uploads", { "upload-length": length });
  if (answer.status !== 201) throw new Error(`no upload was created: ${answer.status} ${await answer.text()}`);
  return answer.headers.get("location");
}

export const patch = (node, token, path, offset, body, headers = {}) =>
  tus(node, token, "PATCH", path, { "upload-offset": offset, "content-type": CHUNK_TYPE, ...headers }, body);

export const offsetOf = async (node, token, path) => Number((await tus(node, token, "HEAD", path)).headers.get("upload-offset") ?? NaN);

/** Follows a link: `{status, headers, bytes}`. */
export async function download(node, link, headers = {}, method = "GET") {
  const answer = await fetch(`${at(node).http}${link}`, { method, headers });
  return { status: answer.status, headers: answer.headers, bytes: Buffer.from(await answer.arrayBuffer()) };
}

export const folderOf = (node) => join(node.data, "data/files");

/** The paths of what a node has of a file: its upload, its copy, its cache. */
export async function onDisk(node, id) {
  const paths = await readdir(folderOf(node), { recursive: true }).catch((error) => (error.path === folderOf(node) ? [] : Promise.reject(error)));
  return paths.filter((path) => path.includes(id));
}
