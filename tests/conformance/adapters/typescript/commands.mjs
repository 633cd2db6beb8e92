// The adapter's commands on `@stoa/im`, for all its platforms.

const toHex = (cmid) => [...atob(cmid)].map((byte) => byte.charCodeAt(0).toString(16).padStart(2, "0")).join("");
const fromHex = (hex) => btoa(hex.replace(/../g, (byte) => String.fromCharCode(Number.parseInt(byte, 16))));
const textContent = (text) => ({ text: { text } });
const fileOf = (content) => (content?.file ?? content?.image ?? content?.voice ?? content?.video)?.file;

/**
 * @typedef {object} App What an application does differently on each platform.
 * @property {(fields: object) => Promise<object>} open Starts a client by the fields of the command `open`.
 * @property {(client: object) => Promise<void>} logOut
 * @property {(client: object, event: "suspend" | "resume" | "networkChanged") => unknown} lifecycle
 * @property {(path: string) => Promise<object>} pick A file of the runner, as a `Blob` or as a phone's `{ path }`.
 * @property {(client: object, file: object, path: string) => Promise<void>} download
 * @property {(line: string) => void} log
 */

export class Commands {
  #app;
  #client;
  #rows;
  #watched = new Map();
  #threadsOf;
  #presenceOf = [];

  /** @param {App} app */
  constructor(app) {
    this.#app = app;
  }

  /** Runs a command, and returns its response. */
  async run({ do: name, ...fields }) {
    const started = performance.now();
    try {
      if (name === "run" || typeof this[name] !== "function") throw new Error(`there is no command "${name}"`);
      const ok = (await this[name](fields)) ?? {};
      if (this.#client?.storeFailure) throw this.#client.storeFailure;
      return { ok, ms: performance.now() - started };
    } catch (error) {
      return { error: `${error.name}: ${error.message}`, ms: performance.now() - started };
    }
  }

  async open({ rows, waitForRows, ...fields }) {
    const client = await this.#app.open(fields);
    this.#client = client;
    this.#rows = rows;
    this.#watched.clear();
    this.#threadsOf = undefined;
    this.#presenceOf = [];

    await (waitForRows ? this.#until("conversations", () => client.list().length >= rows) : client.restored);
  }

  close = () => this.#client.close();
  suspend = () => this.#app.lifecycle(this.#client, "suspend");
  resume = () => this.#app.lifecycle(this.#client, "resume");
  networkChanged = () => this.#app.lifecycle(this.#client, "networkChanged");
  logOut = () => this.#app.logOut(this.#client);

  watch({ conversation, thread }) {
    this.unwatch({ conversation, thread });
    const window = this.#client.openTimeline(conversation, { thread });
    this.#watched.set(`${conversation}/${thread}`, { conversation, thread, window });
    this.#inBackground(window.loaded);
  }

  unwatch({ conversation, thread }) {
    this.#watched.get(`${conversation}/${thread}`)?.window.close();
    this.#watched.delete(`${conversation}/${thread}`);
  }

  watchThreads({ conversation }) {
    if (this.#threadsOf) this.#client.threads.unwatch(this.#threadsOf);
    this.#threadsOf = conversation;
    this.#client.threads.watch(conversation);
  }

  async send({ conversation, text, replyTo, mentions, thread, waitForSent }) {
    const outgoing = await this.#channel(conversation).queueMessage({ text, replyTo, mentions, thread });

    const isSent = () => !this.#client.conversation(conversation).outgoing.includes(outgoing);
    if (waitForSent) await this.#until("messages", () => isSent() || outgoing.failure !== undefined);
    if (waitForSent && !isSent()) throw new Error(`${outgoing.failureName}: ${outgoing.failure}`);
    return { cmid: toHex(outgoing.cmid) };
  }

  async sendFile({ conversation, path, name }) {
    const picked = await this.#app.pick(path);
    const blob = this.#client.openFile ? await this.#client.openFile(picked) : picked;
    const { cmid } = await this.#channel(conversation).queueMessage({ files: [{ blob, name }] });
    return { cmid: toHex(cmid) };
  }

  async search({ words, conversation }) {
    const found = await this.#client.searchOffline(words, conversation);
    return { found: found.map((one) => ({ conversation: one.conversation, seq: one.message.seq })) };
  }

  async older({ conversation, thread }) {
    await this.#watched.get(`${conversation}/${thread}`).window.older();
  }

  resend = ({ conversation, cmid }) => this.#inBackground(this.#channel(conversation).retryMessage(fromHex(cmid)));
  discard = ({ conversation, cmid }) => this.#channel(conversation).discardMessage(fromHex(cmid));
  edit = ({ conversation, seq, text }) => this.#channel(conversation).updateMessage(seq, { text });
  recall = ({ conversation, seq }) => this.#channel(conversation).recallMessage(seq);
  hide = ({ conversation, seq }) => this.#channel(conversation).deleteMessage(seq, { forMe: true });
  react = ({ conversation, seq, reaction, remove }) =>
    this.#channel(conversation)[remove ? "deleteReaction" : "sendReaction"](seq, reaction);
  markRead = ({ conversation, thread }) => this.#channel(conversation).markRead({ thread });
  pin = ({ conversation, on }) => this.#client.settings.pin(conversation, on);
  mute = ({ conversation, on }) => this.#client.settings.mute(conversation, on);
  draft = ({ conversation, text }) => this.#client.settings.draft(conversation, text);
  schedule = async ({ conversation, text, at }) => ({
    cmid: toHex(await this.#client.scheduled.add(conversation, at, textContent(text))),
  });
  cancelScheduled = ({ cmid }) => this.#client.scheduled.cancel(fromHex(cmid));
  createGroup = async ({ name, members }) => ({
    conversation: (await this.#client.createChannel({ name, members, kind: "private" })).id,
  });
  requestFriend = async ({ user }) => void (await this.#client.roster.request(user));
  answerFriend = ({ user, accept }) => this.#client.roster.answer(user, accept);
  setPresence = ({ status }) => this.#client.setPresence(status);
  joinLive = ({ room }) => this.#client.live.join(room);
  sendLive = ({ room, text }) => this.#client.live.send(room, textContent(text));
  setPushToken = ({ provider, token }) =>
    this.#client.pushTargets.register({ kind: `PUSH_KIND_${provider.toUpperCase()}`, token });

  watchPresence({ users }) {
    this.#presenceOf = users;
    return this.#client.roster.watch(users);
  }

  async fetchFile({ conversation, seq, path }) {
    const message = this.#client.conversation(conversation).message(seq);
    await this.#app.download(this.#client, fileOf(message.content), path);
  }

  state() {
    const client = this.#client;
    const { kind, reason } = client.state;
    const list = client.list();
    const threads = this.#threadsOf ? client.threads.list(this.#threadsOf) : [];

    return {
      connection: reason === "replaced" ? reason : kind,
      synced: client.synced,
      unread: list.reduce((sum, { unread }) => sum + unread, 0),
      conversations: list.slice(0, this.#rows).map((conversation) => conversationRow(client, conversation)),
      timelines: [...this.#watched.values()].map(({ window, ...target }) => ({
        ...target,
        messages: timeline(client, window),
      })),
      threads: threads.map(({ root, replies, unread, following }) => ({
        conversation: this.#threadsOf,
        root,
        replies,
        unread,
        following,
      })),
      friends: [...client.roster.friends.keys()],
      friendRequests: [...client.roster.incoming.keys()],
      scheduled: client.scheduled.messages.map(({ conversation, cmid, content }) => ({
        conversation,
        cmid: toHex(cmid),
        text: describe(content).text,
      })),
      presence: Object.fromEntries(
        this.#presenceOf.map((user) => [user, client.roster.status(user).replace("STATUS_", "").toLowerCase()]),
      ),
      live: Object.fromEntries([...client.live.rooms].map(([room, { messages }]) => [room, messages.map(liveRow)])),
      livePinned: Object.fromEntries(
        [...client.live.rooms].map(([room, { pinned }]) => [room, pinned ? liveRow(pinned).text : ""]),
      ),
    };
  }

  #channel(conversation) {
    return this.#client.channel(conversation);
  }

  #until(event, isDone) {
    return new Promise((resolve) => {
      const look = () => isDone() && resolve(stop());
      const stop = this.#client.on(event, look);
      look();
    });
  }

  #inBackground(work) {
    work.catch((error) => this.#app.log(`in the background: ${error.message}`));
  }
}

function describe(content) {
  if (!content) return { kind: "recalled" };
  if (content.text) return { kind: "text", text: content.text.text };
  if (content.tip) return { kind: "tip" };
  return fileOf(content) ? { kind: "file", text: fileOf(content).name } : { kind: "unknown" };
}

const liveRow = ({ sender, content }) => ({ sender, text: describe(content).text });

function conversationRow(client, { id, title, unread, threadUnread, mentioned, pinned, draft, last, peer, cursors }) {
  const { read: peerRead, delivered: peerDelivered } = cursors.get(peer) ?? {};
  return {
    id,
    title,
    unread,
    threadUnread,
    mentioned,
    pinned,
    muted: client.muted(id),
    draft,
    last: describe(last?.content).text,
    peerRead,
    peerDelivered,
  };
}

function timeline(client, { messages: shown, unsent: waiting }) {
  const sent = shown.map(({ seq, cmid, sender, content, edited, replyTo, reactions, ownReactions, replies }) => ({
    status: "sent",
    seq,
    cmid: toHex(cmid),
    sender,
    ...describe(content),
    edited,
    replyTo,
    reactions,
    ownReactions,
    replies,
  }));
  const unsent = waiting.map(({ cmid, content, options, failure, failureName }) => ({
    status: failure ? "failed" : "pending",
    cmid: toHex(cmid),
    sender: client.user,
    ...describe(content),
    replyTo: options.replyTo,
    error: failure && `${failureName}: ${failure}`,
  }));
  return [...sent, ...unsent];
}
