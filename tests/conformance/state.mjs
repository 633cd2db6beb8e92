// What an adapter's `state` may have, and how it is compared with what is expected.

/** An object with keys of any name, whose values have one shape. */
class MapOf {
  constructor(shape) {
    this.shape = shape;
  }
}

// A shape is the value that an absent field stands for. An array's is its only element.
const MESSAGE = {
  status: "",
  seq: 0,
  cmid: "",
  sender: "",
  kind: "",
  text: "",
  edited: false,
  replyTo: 0,
  reactions: new MapOf(0),
  ownReactions: [""],
  replies: 0,
  error: "",
};
const CONVERSATION = {
  id: "",
  title: "",
  unread: 0,
  threadUnread: 0,
  mentioned: false,
  pinned: false,
  muted: false,
  draft: "",
  last: "",
  peerRead: 0,
  peerDelivered: 0,
};
/** The state as scenarios see it, with the timelines by `timelineKey`. */
export const STATE = {
  connection: "",
  synced: false,
  unread: 0,
  conversations: [CONVERSATION],
  timelines: new MapOf([MESSAGE]),
  threads: [{ conversation: "", root: 0, replies: 0, unread: 0, following: false }],
  friends: [""],
  friendRequests: [""],
  scheduled: [{ conversation: "", cmid: "", text: "" }],
  presence: new MapOf(""),
  live: new MapOf([{ sender: "", text: "" }]),
  livePinned: new MapOf(""),
};
const ADAPTER_STATE = { ...STATE, timelines: [{ conversation: "", thread: 0, messages: [MESSAGE] }] };
const SHOWN_CHARACTERS_MAX = 600;

export const timelineKey = ({ conversation, thread }) => (thread ? `${conversation}/${thread}` : conversation);

export const isObject = (value) => typeof value === "object" && value !== null && !Array.isArray(value);

const mapValues = (object, change) =>
  Object.fromEntries(Object.entries(object).map(([key, value]) => [key, change(value, key)]));

/** An error that ends a wait at once, because waiting cannot mend it. */
export const fatal = (message) => Object.assign(new Error(message), { fatal: true });

function withDefaults(value, shape, path) {
  if (shape instanceof MapOf)
    return mapValues(value ?? {}, (inner, key) => withDefaults(inner, shape.shape, `${path}.${key}`));
  if (Array.isArray(shape))
    return (value ?? []).map((item, index) => withDefaults(item, shape[0], `${path}[${index}]`));
  if (!isObject(shape)) return value ?? shape;

  const unknown = Object.keys(value).find((key) => !(key in shape));
  if (unknown) throw fatal(`${path} has the unknown field "${unknown}"`);
  return mapValues(shape, (inner, key) => withDefaults(value[key], inner, `${path}.${key}`));
}

/** An adapter's state with every field present, and with its unordered lists sorted. */
export function normalize(reported) {
  const state = withDefaults(reported, ADAPTER_STATE, "the adapter's state");

  state.friends.sort();
  state.friendRequests.sort();
  for (const message of state.timelines.flatMap((timeline) => timeline.messages)) {
    message.ownReactions.sort();
  }
  return {
    ...state,
    timelines: Object.fromEntries(state.timelines.map((timeline) => [timelineKey(timeline), timeline.messages])),
  };
}

/** Throws if an expectation names a field that the shape lacks. */
export function checkExpectation(expected, shape, path) {
  if (Array.isArray(shape) && Array.isArray(expected)) {
    for (const item of expected) checkExpectation(item, shape[0], `${path}[]`);
  } else if (isObject(expected)) {
    const fields = Array.isArray(shape) ? { length: 0 } : shape;
    for (const [key, inner] of Object.entries(expected)) {
      const innerShape = shape instanceof MapOf ? shape.shape : fields[key];
      if (innerShape === undefined) throw new Error(`${path} has no field "${key}"`);
      checkExpectation(inner, innerShape, `${path}.${key}`);
    }
  }
}

/** Lists of messages are shown by their texts. */
function show(value) {
  const brief = Array.isArray(value) ? value.map((item) => item.text || item.kind || item.id || item) : value;
  return `${JSON.stringify(brief)}`.slice(0, SHOWN_CHARACTERS_MAX);
}

/**
 * The first way in which `actual` is not as expected, or `undefined`. An object may have more fields than expected, but
 * a list no more items. A string stands for a message with that text, and `{length}` for a list of that length.
 */
export function difference(actual, expected, path) {
  const mismatch = () => `${path} is ${show(actual)}, but should be ${show(expected)}`;

  if (Array.isArray(expected)) {
    // The server's JSON leaves an empty list out.
    const length = actual?.length ?? 0;
    if (length !== expected.length) return `${mismatch()} (${length} items, not ${expected.length})`;
    return expected.map((item, index) => difference(actual[index], item, `${path}[${index}]`)).find(Boolean);
  }
  if (isObject(expected)) {
    if (actual === undefined) return mismatch();
    return Object.keys(expected)
      .map((key) => fieldDifference(actual, expected, key, `${path}.${key}`))
      .find(Boolean);
  }
  if (typeof expected === "string" && isObject(actual)) return difference(actual.text, expected, `${path}.text`);

  return actual === expected ? undefined : mismatch();
}

function fieldDifference(actual, expected, key, path) {
  // Each language words an error in its own way, around the server's name for it.
  if (key === "error" && actual.error.includes(expected.error)) return undefined;
  // The items tell which one is missing.
  if (key === "length" && actual.length !== expected.length)
    return `${difference(actual.length, expected.length, path)}: ${show(actual)}`;
  // A reaction too many is a difference.
  if (key === "reactions")
    return difference(Object.entries(actual[key]).sort(), Object.entries(expected[key]).sort(), path);

  return difference(actual[key], expected[key], path);
}
