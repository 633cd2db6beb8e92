// A node where viewers need a signature, and the details of its streams.

import { createHash } from "node:crypto";

import { ok } from "../../../harness/chat.mjs";
import { token } from "../../../harness/token.mjs";

const PLAY_KEY = "a key for viewers, long enough to be one";

/** The environment of such a node. Push services may be on loopback. */
export const SIGNED_PLAY = {
  STOA_LIVE__PUSH__OPEN: "true",
  STOA_LIVE__PLAY__KEYS: JSON.stringify([PLAY_KEY]),
  STOA_PUSH__PRIVATE_NETWORKS: "true",
};

const TIME = Math.floor(Date.now() / 1000 + 3_600)
  .toString(16)
  .toUpperCase();

export const signature = (stream) =>
  `txSecret=${createHash("md5")
    .update(PLAY_KEY + stream + TIME)
    .digest("hex")}&txTime=${TIME}`;
export const rtmp = (node, stream) => `rtmp://127.0.0.1:${node.base + 11}/live/${stream}`;
export const roomOf = (stream) => `stoa.stream.${stream}`;
export const hostToken = (stream) => token({ roomAdmin: true, room: roomOf(stream) }, { identity: "host" });

export const putDetails = async (node, stream, body) =>
  ok(node, "PUT", `/streams/${stream}/details`, { token: await hostToken(stream), body });
export const readDetails = (node, stream) => ok(node, "GET", `/streams/${stream}/details?${signature(stream)}`);
