// A user's actions, as calls of the client. They are those of `Action` in sdk/simulation/src/script.rs.

import type { Client } from "../../src/client";
import { groupOf } from "../../src/ids";
import type { Message } from "../../src/state/log";
import type { Content, Options } from "../../src/wire";
import { bytesOf, type Output, Violation } from "./host";
import { allowRefusal, draw, openWindows, type Screen, viewOf } from "./screen";
import { mainWindow, showEnd } from "../windows";

/** An action in Rust's notation, such as `Reply("g:team", 1)`, with a text that is in no other if it needs one. */
export interface Act {
  action: string;
  word: string;
  serverTime: number;
}

/** An action with its arguments, and where it happens. */
interface Scene extends Act {
  client: Client;
  screen: Screen;
  chat: string;
  /** The place of a message, a duration or a `seq`. */
  number: number;
  user: string;
  on: boolean;
  /** Notes in the ledger what counts once it is stored. */
  promise(output: Output): void;
}

type Actions = Record<string, (scene: Scene) => unknown>;

const SENDS: Actions = {
  Send: (scene) => send(scene, {}),
  SendFile: (scene) =>
    send(scene, {}, { file: { file: { url: "https://files.example/1", name: scene.word, bytes: "1" } } }),
  SendFiles: (scene) => {
    const attachments = ["one", "two"].map((name) => ({ file: { file: { url: "https://files.example/1", name } } }));
    return send(scene, {}, { text: { text: scene.word, attachments } });
  },
  SendExpiring: (scene) => send(scene, { ttlMs: String(scene.number) }),
  SendQuietly: (scene) => send(scene, { noUnread: true }),
  Mention: (scene) => send(scene, { mentions: [scene.user] }),
  Reply: (scene) => withMessage(scene, any, ({ seq }) => send(scene, { thread: String(seq) })),
  MentionInReply: (scene) =>
    withMessage(scene, any, ({ seq }) => send(scene, { thread: String(seq), mentions: [scene.user] })),
  Schedule: ({ client, chat, number, serverTime, word }) =>
    client.scheduled.add(chat, serverTime + number, textOf(word)),
  CancelScheduled: ({ client }) =>
    client.scheduled.messages[0] && client.scheduled.cancel(client.scheduled.messages[0].cmid),
  Resend: ({ client, chat }) => {
    const failed = client
      .conversation(chat)
      .outgoing.filter(({ failure }) => failure !== undefined)
      .at(-1);
    return failed && client.outbox.resend(failed.cmid);
  },
  Discard: ({ client, chat, promise }) => {
    const newest = client.conversation(chat).outgoing.at(-1);
    if (newest === undefined) return;
    client.channel(chat).discardMessage(newest.cmid);
    promise({ kind: "discard", key: bytesOf(newest.cmid) });
  },
};

const CHANGES: Actions = {
  Edit: (scene) =>
    change(scene, isOwn, ({ seq }) => scene.client.channel(scene.chat).updateMessage(seq, { text: scene.word })),
  Recall: (scene) => change(scene, isOwn, ({ seq }) => scene.client.channel(scene.chat).recallMessage(seq)),
  Hide: (scene) =>
    change(scene, any, ({ seq }) => scene.client.channel(scene.chat).deleteMessage(seq, { forMe: true })),
  React: (scene) =>
    change(scene, any, ({ seq, ownReactions }) =>
      scene.client.changes.make(scene.chat, { kind: "react", seq, reaction: "+", on: ownReactions.length === 0 }),
    ),
  Pin: (scene) =>
    change(scene, any, ({ seq, pinned }) => scene.client.changes.make(scene.chat, { kind: "pin", seq, on: !pinned })),
  Follow: (scene) => change(scene, isRoot, ({ seq }) => scene.client.threads.follow(scene.chat, seq, scene.on)),
  TakeBack: ({ client, promise }) => {
    const newest = client.changes
      .list()
      .filter(({ kind }) => kind !== "read")
      .at(-1);
    if (newest === undefined) return;
    client.changes.discard(newest.id);
    promise({ kind: "discard", key: bytesOf(newest.id) });
  },
  // This client reads all of a conversation or nothing.
  Read: ({ client, chat, promise }) => {
    client.receipts.read(chat);
    promise({ kind: "read", chat, seq: client.conversation(chat).head });
  },
  ReadThread: (scene) => withMessage(scene, isRoot, ({ seq }) => scene.client.threads.read(scene.chat, seq)),
  WriteDraft: ({ client, chat, serverTime }) =>
    client.conversation(chat).exists && client.settings.draft(chat, `draft ${serverTime}`),
  PinConversation: ({ client, chat, on }) => client.settings.pin(chat, on),
  Unlist: ({ client, chat }) => client.settings.hide(chat),
};

const REQUESTS: Actions = {
  Mute: ({ client, chat, number, serverTime }) =>
    client.request("conversationSet", { conversation: chat, mutedUntil: String(serverTime + number) }),
  Clear: ({ client, chat }) =>
    client.request("conversationHide", { conversation: chat, clear: true, keepListed: true }),
  Join: ({ client, chat }) => groupOf(chat) && client.request("groupJoin", { group: groupOf(chat) }),
  Leave: ({ client, chat }) => groupOf(chat) && client.request("groupLeave", { group: groupOf(chat) }),
  Invite: ({ client, chat, user }) =>
    groupOf(chat) && client.request("groupInvite", { group: groupOf(chat), users: [user] }),
  Block: ({ client, user }) => client.roster.block(user, !client.roster.blocked.has(user)),
  Rename: ({ client, serverTime }) => client.updateUser({ name: `Name ${serverTime}` }),
};

const VIEWS: Actions = {
  Open: ({ client, screen, chat }) => {
    const view = viewOf(screen, chat);
    if (view.isEntered) return mainWindow(client, chat).older();
    view.isEntered = true;
    return showEnd(client, chat);
  },
  OpenAt: async ({ client, screen, chat, number }) => {
    const view = viewOf(screen, chat);
    view.isEntered = true;
    view.places.add(number);
    openWindows(client, chat, view);
    await (client.conversation(chat).hasNewer
      ? mainWindow(client, chat).newer()
      : mainWindow(client, chat).jump(number));
  },
  OpenThread: (scene) => withMessage(scene, isRoot, ({ seq }) => openThread(scene, seq)),
  BeginThread: (scene) =>
    withMessage(
      scene,
      ({ thread }) => thread === undefined,
      ({ seq }) => openThread(scene, seq),
    ),
  ListThreads: ({ client, screen, chat }) => {
    viewOf(screen, chat).hasThreadList = true;
    client.threads.watch(chat);
  },
  Close: ({ client, screen, chat }) => {
    for (const window of viewOf(screen, chat).windows.values()) window.close();
    screen.delete(chat);
    client.conversation(chat).shared?.close();
    client.threads.unwatch(chat);
  },
};

const ACTIONS = { ...SENDS, ...CHANGES, ...REQUESTS, ...VIEWS };

export function act(client: Client, screen: Screen, what: Act, promise: (output: Output) => void): void {
  const [name = "", list = ""] = what.action.split(/[()]/);
  const values = JSON.parse(`[${list}]`) as unknown[];
  const texts = values.filter((value) => typeof value === "string");
  const number = values.find((value) => typeof value === "number") ?? 0;

  const action = ACTIONS[name];
  if (action === undefined) throw new Violation("NoError", `${name} is no action of a browser`);
  const scene = {
    ...what,
    client,
    screen,
    promise,
    number,
    chat: texts[0] ?? "",
    user: texts.at(-1) ?? "",
    on: values.includes(true),
  };
  allowRefusal(Promise.resolve(action(scene)));
}

function textOf(text: string): Content {
  return { text: { text } };
}

async function send({ client, chat, word, promise }: Scene, options: Options, content = textOf(word)): Promise<void> {
  const { cmid } = await client.queueContent(chat, content, options);
  promise({ kind: "send", chat, word, key: bytesOf(cmid) });
}

function change(scene: Scene, fits: Fit, make: (message: Message) => Promise<void>): unknown {
  return withMessage(scene, fits, (message) => {
    const made = make(message);
    const { id = "", kind } = scene.client.changes.list().at(-1) ?? {};
    scene.promise({ kind: kind === "recall" ? kind : "change", chat: scene.chat, seq: message.seq, key: bytesOf(id) });
    return made;
  });
}

function openThread({ client, screen, chat }: Scene, root: number): Promise<void> {
  const view = viewOf(screen, chat);
  view.isEntered = true;
  // The thread that is opened last is the one in front.
  view.roots.delete(root);
  view.roots.add(root);
  return draw(client, chat, view);
}

type Fit = (message: Message, user: string) => boolean;

function any(): boolean {
  return true;
}

function isOwn({ sender }: Message, user: string): boolean {
  return sender === user;
}

function isRoot({ replies }: Message): boolean {
  return replies > 0;
}

/** Counts back among the messages that the client has in memory. Without a fitting one, the action is left out. */
function withMessage({ client, chat, number }: Scene, fits: Fit, work: (message: Message) => unknown): unknown {
  const { log, last } = client.conversation(chat);
  const message = (log?.messages ?? (last === undefined ? [] : [last]))
    .filter((one) => fits(one, client.user))
    .at(-1 - number);
  return message && work(message);
}
