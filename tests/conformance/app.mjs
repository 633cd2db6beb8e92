// The app under test: a client behind its adapter, and a record of what it was told to do.

import { chatToken } from "../harness/chat.mjs";
import { within } from "../harness/wait.mjs";
import { fatal, normalize, timelineKey } from "./state.mjs";

/** The most conversations that an account can have, so that the app's list shows all. */
const CONVERSATIONS_MAX = 10_000;

export const passwordOf = (user) => `password of ${user}`;

export class App {
  /** The user of the latest `open`. */
  user;
  /** The latest `state`, for the evidence. */
  lastState;
  /** The watched timelines, by `timelineKey`. */
  watched = new Map();
  /** The conversation whose list of threads is watched. */
  threadsOf;
  /** What must be on the server in the end, in this order: `{user, conversation, cmid, text}`. */
  sends = [];

  #client;
  #context;
  #url;
  #withinMs;
  #adapter;

  /**
   * @param {{start: Function}} client A module of `adapters/`.
   * @param {{folder: string, url: string, log: (line: string) => void, withinMs?: number}} options
   */
  constructor(client, { folder, url, log, withinMs }) {
    this.#client = client;
    this.#context = { folder, log, token: () => chatToken({ sub: this.user }) };
    this.#url = url;
    this.#withinMs = withinMs;
  }

  /** Runs a command of the adapter protocol, and returns its result with `ms`. A refusal is thrown. */
  async command(name, fields = {}) {
    this.#adapter ??= await this.#client.start(this.#context);

    const response = await within(
      `the response to ${name}`,
      this.#adapter.request({ do: name, ...fields }),
      this.#withinMs,
    );
    if (name !== "state") this.#context.log(`app: ${name} ${JSON.stringify(fields)}: ${JSON.stringify(response)}`);
    if (response.error !== undefined)
      throw Object.assign(fatal(`${name} failed: ${response.error}`), { isRefusal: true });

    return { ...response.ok, ms: response.ms };
  }

  async state() {
    const { ms: _, ...reported } = await this.command("state");
    this.lastState = normalize(reported);
    return this.lastState;
  }

  async open({ user, login = "backend", ...fields }) {
    // The adapter may ask for this user's token before it responds.
    this.user = user;

    const password = login === "password" ? passwordOf(user) : undefined;
    const options = {
      folder: this.#context.folder,
      url: this.#url,
      user,
      device: "app",
      login,
      password,
      rows: CONVERSATIONS_MAX,
    };
    return this.command("open", { ...options, ...fields });
  }

  /** `how` is `close` or `logOut`. */
  async end(how) {
    await this.command(how);
    this.#forgetScreens();
  }

  async kill() {
    await this.#adapter?.kill();
    this.#adapter = undefined;
    this.#forgetScreens();
  }

  async watch(target) {
    await this.command("watch", target);
    this.watched.set(timelineKey(target), target);
  }

  async unwatch(target) {
    await this.command("unwatch", target);
    this.watched.delete(timelineKey(target));
  }

  async watchThreads({ conversation }) {
    await this.command("watchThreads", { conversation });
    this.threadsOf = conversation;
  }

  /** `how` is `send` or `sendFile`. */
  async send(how, fields) {
    const result = await this.command(how, fields);
    this.sends.push({
      user: this.user,
      conversation: fields.conversation,
      cmid: result.cmid,
      text: fields.text ?? fields.name,
    });
    return result;
  }

  async discard(fields) {
    await this.command("discard", fields);
    this.sends = this.sends.filter((send) => send.cmid !== fields.cmid);
  }

  /** A send that is repeated takes its place behind those that went on meanwhile. */
  async resend(fields) {
    await this.command("resend", fields);
    this.sends.sort((a, b) => Number(a.cmid === fields.cmid) - Number(b.cmid === fields.cmid));
  }

  #forgetScreens() {
    this.watched.clear();
    this.threadsOf = undefined;
  }
}
