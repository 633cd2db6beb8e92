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
 * @property {(path: string) => Promise<object>} pick What `queueFile` takes for a file of the runner.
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
      return { error: `${error.errorName ?? error.name}: ${error.message}`, ms: performance.now() - started };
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
    this.#watched.set(`${conversation}/${thread}`, { conversation, thread });
    const entered = this.#client.enter(conversation);
    this.#inBackground(thread ? entered.then(() => this.#client.threads.older(conversation, thread)) : entered);
  }

  unwatch({ conversation, thread }) {
    this.#watched.delete(`${conversation}/${thread}`);
    if (![...this.#watched.values()].some((other) => other.conversation === conversation))
      this.#client.leave(conversation);
  }

  watchThreads({ conversation }) {
    if (this.#threadsOf) this.#client.threads.unwatch(this.#threadsOf);
    this.#threadsOf = conversation;
    this.#client.threads.watch(conversation);
  }

  async send({ conversation, text, replyTo, mentions, thread, waitForSent }) {
    const outgoing = await this.#client.queue(conversation, textContent(text), { replyTo, mentions, thread });

    const isSent = () => !this.#client.conversation(conversation).outgoing.includes(outgoing);
    if (waitForSent) await this.#until("messages", () => isSent() || outgoing.failure !== undefined);
    if (waitForSent && !isSent()) throw new Error(`${outgoing.failureName}: ${outgoing.failure}`);
    return { cmid: toHex(outgoing.cmid) };
  }

  async sendFile({ conversation, path, name }) {
    const { cmid } = await this.#client.queueFile(conversation, await this.#app.pick(path), name);
    return { cmid: toHex(cmid) };
  }

  async search({ words, conversation }) {
    const found = await this.#client.search(words, conversation);
    return { found: found.map((one) => ({ conversation: one.conversation, seq: one.message.seq })) };
  }

  async older({ conversation, thread }) {
    await (thread ? this.#client.threads.older(conversation, thread) : this.#client.older(conversation));
  }

  resend = ({ conversation, cmid }) => this.#inBackground(this.#client.resend(conversation, fromHex(cmid)));
  discard = ({ conversation, cmid }) => this.#client.discard(conversation, fromHex(cmid));
  edit = ({ conversation, seq, text }) => this.#client.edit(conversation, seq, textContent(text));
  recall = ({ conversation, seq }) => this.#client.recall(conversation, seq);
  hide = ({ conversation, seq }) => this.#client.hide(conversation, seq);
  react = ({ conversation, seq, reaction, remove }) => this.#client.react(conversation, seq, reaction, remove);
  markRead = ({ conversation, thread }) =>
    thread ? this.#client.threads.read(conversation, thread) : this.#client.read(conversation);
  pin = ({ conversation, on }) => this.#client.settings.pin(conversation, on);
  mute = ({ conversation, on }) => this.#client.settings.mute(conversation, on);
  draft = ({ conversation, text }) => this.#client.settings.draft(conversation, text);
  schedule = async ({ conversation, text, at }) => ({
    cmid: toHex(await this.#client.scheduled.add(conversation, at, textContent(text))),
  });
  cancelScheduled = ({ cmid }) => this.#client.scheduled.cancel(fromHex(cmid));
  createGroup = async ({ name, members }) => ({ conversation: await this.#client.createGroup(name, members) });
  requestFriend = async ({ user }) => void (await this.#client.roster.request(user));
  answerFriend = ({ user, accept }) => this.#client.roster.answer(user, accept);
  setPresence = ({ status }) => this.#client.status(`STATUS_${status.toUpperCase()}`);
  joinLive = ({ room }) => this.#client.live.join(room);
  sendLive = ({ room, text }) => this.#client.live.send(room, textContent(text));
  setPushToken = ({ provider, token }) =>
    this.#client.pushTargets.register({ kind: `PUSH_KIND_${provider.toUpperCase()}`, token });

  watchPresence({ users }) {
    this.#presenceOf = users;
    return this.#client.roster.watch(users);
  }

  async fetchFile({ conversation, seq, path }) {
    const message = this.#client.conversation(conversation).log.messages.find((one) => one.seq === seq);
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
      timelines: [...this.#watched.values()].map((target) => ({ ...target, messages: timeline(client, target) })),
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

function timeline(client, { conversation: id, thread }) {
  const conversation = client.conversation(id);
  const shown = conversation.timeline(thread);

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
  const unsent = conversation.unsent(thread).map(({ cmid, content, options, failure, failureName }) => ({
    status: failure ? "failed" : "pending",
    cmid: toHex(cmid),
    sender: client.user,
    ...describe(content),
    replyTo: options.replyTo,
    error: failure && `${failureName}: ${failure}`,
  }));
  return [...sent, ...unsent];
}
