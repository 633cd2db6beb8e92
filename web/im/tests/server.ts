// A small server that answers by itself, for tests of many requests. It knows one user, `ada`, and few rules.

import { Client, type ClientOptions } from "../src/client";
import { MemoryStore, OUTBOX, type Store, type StoredValue, type StoreNews } from "../src/store/store";
import type { Body, Content, ServerFrame, WireConversation, WireMessage } from "../src/wire";
import { FakeHost, type FakeSocket } from "./fake";

export const CHAT = "c:ada:bob";
const STEP_MS = 250;

export const text = (words: string): Content => ({ text: { text: words } });

/** A JWT that only the client reads. */
export function tokenOf(claims: object): string {
  return `h.${btoa(JSON.stringify(claims))}.s`;
}

type Frame = FakeSocket["heard"][number];

export class Server {
  readonly host = new FakeHost();
  readonly messages: WireMessage[] = [];
  /** What the server says of the conversation, beside its messages. Undefined: the user is not in it. */
  state: Partial<WireConversation> | undefined = {};
  /** What `connected` has, beside the session. */
  connected: Body = {};
  /** Responses that replace the usual ones, by the name of the request. Undefined: it gets none. */
  readonly responses = new Map<string, Body | undefined>();
  readonly heard: Frame[] = [];
  isReachable = true;
  /** The next sync from a position says `reset`. */
  wasRestored = false;
  private revision = 0;
  private readonly served = new Map<FakeSocket, number>();

  constructor(readonly id = CHAT) {}

  /** A client that is started, and has had time to catch up. */
  async open(options: Partial<ClientOptions> = {}, prepare = (_: Client): unknown => undefined): Promise<Client> {
    const client = new Client({
      host: this.host,
      url: "ws://x",
      user: "ada",
      tokens: async () => ({ token: "t", device: "d" }),
      ...options,
    });
    prepare(client);
    client.start();
    await this.run();
    return client;
  }

  /** Stores a message, and pushes it. */
  say(words: string, fields: Partial<WireMessage> = {}, senderRead?: string): WireMessage {
    const message = {
      seq: this.messages.length + 1,
      at: this.host.now() + this.messages.length,
      sender: "bob",
      content: text(words),
      ...fields,
    };
    this.messages.push(message);
    this.push({ message: { conversation: this.id, message, senderRead } });
    return message;
  }

  push(frame: ServerFrame): void {
    for (const socket of this.served.keys()) socket.tell(frame);
  }

  /** The fields of the requests of one kind. */
  got(name: string): Frame[] {
    return this.heard.filter((frame) => name in frame).map((frame) => frame[name]);
  }

  cut(): void {
    this.isReachable = false;
    for (const socket of this.served.keys()) {
      socket.drop();
      socket.close();
    }
    this.served.clear();
  }

  async heal(...clients: Client[]): Promise<void> {
    this.isReachable = true;
    for (const client of clients) client.hurry();
    await this.run();
  }

  /** Lets time pass, and answers all that comes. */
  async run(ms = 3_000): Promise<void> {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      do await new Promise(setImmediate);
      while (this.isReachable && this.host.sockets.filter((socket) => !socket.closed && this.serve(socket)).length > 0);
      await this.host.pass(STEP_MS);
    }
  }

  private serve(socket: FakeSocket): boolean {
    if (!this.served.has(socket)) socket.onopen?.();
    const frames = socket.heard.slice(this.served.get(socket) ?? 0);
    this.served.set(socket, socket.heard.length);

    for (const frame of frames) {
      this.heard.push(frame);
      const name = [...this.responses.keys()].find((one) => one in frame);
      const response = name === undefined ? this.respond(frame) : this.responses.get(name);
      if (response !== undefined) socket.tell({ rid: frame.rid, ...response });
    }
    return frames.length > 0;
  }

  private respond(frame: Frame): Body {
    const { connect, sync, pull, send, edit, withdraw, react, read, conversationSet } = frame;
    const last = this.messages.at(-1);
    const conversation = this.state && {
      id: this.id,
      head: this.messages.length,
      at: last?.at,
      revision: this.revision,
      listed: true,
      last,
      ...this.state,
    };

    if (connect) return { connected: { session: "s", user: "ada", featureLevel: 6, ...this.connected } };
    if (sync) return this.sync(sync.fromNow === true, conversation);
    if (pull) return this.pull(pull);
    if (send)
      return {
        sent: this.say("", { sender: "ada", cmid: send.cmid, content: send.content, options: send.options }, send.seen),
      };
    if (frame.conversationList) return { conversations: { conversations: conversation ? [conversation] : [] } };
    if (frame.conversationGet)
      return conversation ? { conversation } : { error: { code: 3025, name: "ConversationNotFound" } };
    if (frame.revisionsGet)
      return { revisions: { messages: this.messages.filter(({ revision }) => revision), revision: this.revision } };

    if (edit) this.revise(edit.seq, { content: edit.content, edits: 1 });
    if (withdraw) this.revise(withdraw.seq, { content: undefined, gone: { how: withdraw.how } });
    if (react) this.revise(react.seq, { reactions: { [react.reaction]: 1 }, ownReactions: [react.reaction] });
    if (read && !read.thread) this.state = { ...this.state, read: read.seq, unread: 0 };
    if (conversationSet) this.state = { ...this.state, ...conversationSet };
    return { done: {} };
  }

  private sync(isFirst: boolean, conversation: WireConversation | undefined): Body {
    const reset = isFirst || this.wasRestored;
    this.wasRestored = false;
    const changes = reset
      ? []
      : [{ entity: "ENTITY_CONVERSATION", id: this.id, conversation, gone: conversation === undefined }];
    return { synced: { reset, heads: "h", changes } };
  }

  private pull({ from, down, limit, thread }: Frame): Body {
    const start = Number(from) || this.messages.length;
    const wanted = this.messages.filter(
      ({ seq, options }) =>
        (down ? Number(seq) <= start : Number(seq) >= start) && (!thread || options?.thread === thread),
    );
    if (down) wanted.reverse();
    return {
      messages: {
        messages: wanted.slice(0, limit),
        next: wanted[limit]?.seq,
        head: this.messages.length,
        revision: this.revision,
      },
    };
  }

  private revise(seq: string, fields: Partial<WireMessage>): void {
    this.revision += 1;
    Object.assign(this.messages[Number(seq) - 1] ?? {}, fields, { revision: this.revision });
  }
}

/** One store for several tabs, with the locks and the news of a browser's. */
export class TabStores {
  readonly values = new MemoryStore();
  private readonly listeners = new Map<Store, (news: StoreNews) => void>();
  private readonly locks = new Map<string, Promise<unknown>>();
  private isClaimed = false;

  forTab(): Store {
    const { values, listeners } = this;
    const tell = (news: StoreNews): void => {
      for (const [other, listener] of listeners) other !== store && setImmediate(listener, news);
    };
    const store: Store = {
      get: (key) => values.get(key),
      list: (prefix) => values.list(prefix),
      close: async () => {},
      commit: async (changes: ReadonlyMap<string, StoredValue | undefined>) => {
        await values.commit(changes);
        if ([...changes.keys()].some((key) => key.startsWith(OUTBOX))) tell("outboxChanged");
      },
      erase: () => values.erase().then(() => tell("erased")),
      claim: (granted) => {
        if (!this.isClaimed) granted();
        this.isClaimed = true;
      },
      watchOthers: (listener) => {
        listeners.set(store, listener);
        return () => listeners.delete(store);
      },
      takeTurn: (name) =>
        new Promise((granted) => {
          const before = this.locks.get(name) ?? Promise.resolve();
          this.locks.set(
            name,
            before.then(() => new Promise<void>((release) => granted(release))),
          );
        }),
    };
    return store;
  }
}
