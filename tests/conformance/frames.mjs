// The socket's frames in both encodings, as the proxy reads and rewrites them.

import protobuf from "protobufjs";

import { loadFrameTypes } from "../harness/chat.mjs";

/** Custom content of this kind stands for a kind of content that only a later server has. */
export const FUTURE_KIND = "future";

// The schema of a later release: each type has another field, and there is another push and kind of content.
export const frameTypes = loadFrameTypes();
const namespace = frameTypes.server.parent;
for (const type of namespace.nestedArray) {
  if (type instanceof protobuf.Type) type.add(new protobuf.Field("futureField", 1000, "string"));
}
namespace.lookupType("Content").add(new protobuf.Field("futureKind", 1001, "Text"));
frameTypes.server.add(new protobuf.Field("futurePush", 1001, "Text"));
namespace.resolveAll();

/** The frames of one WebSocket message, with batches flattened. `side` is `client` or `server`. */
export function decode(side, data, isBinary) {
  const type = frameTypes[side];
  const frame = isBinary
    ? type.toObject(type.decode(data), { longs: String, enums: String, bytes: String })
    : JSON.parse(data);
  return frame.batch ? (frame.batch.frames ?? []) : [frame];
}

/** One WebSocket message with these frames. */
export function encode(side, frames, isBinary) {
  const type = frameTypes[side];
  const frame = frames.length === 1 ? frames[0] : { batch: { frames } };
  return isBinary ? type.encode(type.fromObject(frame)).finish() : JSON.stringify(frame);
}

const BODY_NAMES = new Set(Object.values(frameTypes).flatMap((type) => type.oneofs.body.oneof));

/** The name of a frame's body, such as `send`. */
export const bodyName = (frame) => Object.keys(frame).find((key) => BODY_NAMES.has(key));

/** A server's frame as a later release might write it. */
export function fromTheFuture(value, type = frameTypes.server) {
  if (type.name === "Content" && value.custom?.kind === FUTURE_KIND) return { futureKind: { text: "unreadable" } };

  const entries = Object.entries(value).map(([key, inner]) => {
    const { resolvedType, map, repeated } = type.fields[key];
    if (map || !(resolvedType instanceof protobuf.Type)) return [key, inner];

    return [
      key,
      repeated ? inner.map((item) => fromTheFuture(item, resolvedType)) : fromTheFuture(inner, resolvedType),
    ];
  });
  return { futureField: "ignore me", ...Object.fromEntries(entries) };
}

/** Throws if a request has a field that the schema lacks, which the server would ignore. */
export function checkFields(value, type = frameTypes.client) {
  for (const [key, inner] of Object.entries(value)) {
    const field = type.fields[key];
    if (!field) throw new Error(`${type.name} has no field "${key}"`);
    if (field.map || !(field.resolvedType instanceof protobuf.Type)) continue;

    for (const item of [inner].flat()) checkFields(item, field.resolvedType);
  }
}
