// Two applications of one cluster, as their back ends see it.

import { chatToken } from "./chat.mjs";
import { LibraryClient } from "./library.mjs";
import { WITH_KEY } from "./node.mjs";
import { until } from "./wait.mjs";

/** Tokens also work on a node whose clock is a day ahead. */
const TOKEN_LIFE_S = 2 * 86_400;

/** All that an application may sign without naming a room or a user. */
export const BACKEND_GRANTS = {
  imAdmin: true,
  library: "admin",
  sip: { admin: true, call: true },
  video: { roomAdmin: true, roomCreate: true, roomList: true, roomRecord: true, ingressAdmin: true, agent: true },
};

export class Application {
  /** @param {string} name */
  constructor(name) {
    this.name = name;
    this.apiKey = { key: `${name}-1`, secret: `a secret that only the application ${name} knows` };
    /** The beginning of its section in the configuration. */
    this.section = `[applications.${name}]\nkeys = ["${this.apiKey.key}"]`;
  }

  /**
   * @param {object} [claims]
   * @returns {string}
   */
  token(claims = BACKEND_GRANTS) {
    const exp = Math.floor(Date.now() / 1000) + TOKEN_LIFE_S;
    return chatToken({ iss: this.apiKey.key, exp, sub: "backend", im: undefined, ...claims }, this.apiKey.secret);
  }

  /**
   * @param {string} room
   * @param {string} identity
   * @returns {string}
   */
  joinToken(room, identity) {
    return this.token({ sub: identity, video: { room, roomJoin: true } });
  }

  /**
   * @param {{http: string}} node
   * @param {object} [claims]
   * @returns {LibraryClient}
   */
  client(node, claims = BACKEND_GRANTS) {
    return new LibraryClient(node, this.token(claims));
  }

  /**
   * The back end's client, as soon as the node takes the application's key.
   *
   * @param {{http: string}} node
   * @returns {Promise<LibraryClient>}
   */
  async backend(node) {
    const client = this.client(node);
    await until(`${this.name} to be registered`, () => client.ask("GET", "/v1/applications"));
    return client;
  }

  /**
   * Makes accounts, and returns a client for each.
   *
   * @param {{http: string}} node
   * @param {string[]} users
   * @returns {Promise<LibraryClient[]>}
   */
  async enroll(node, users) {
    await this.client(node).ask("POST", "/v1/accounts/import", { accounts: users.map((user) => ({ user })) });
    return users.map((sub) => this.client(node, { sub, im: true }));
  }
}

export const SHOP = new Application("shop");
export const BLOG = new Application("blog");

/** For a node's environment: the keys of both, beside the nodes' own, and streams that need signatures. */
export const APPLICATION_KEYS = {
  STOA_KEYS: [WITH_KEY.STOA_KEYS, ...[SHOP, BLOG].map(({ apiKey }) => `${apiKey.key}: ${apiKey.secret}`)].join("\n"),
  STOA_LIVE__PUSH__KEYS: '["the-key-with-which-the-nodes-sign-for-encoders"]',
  STOA_LIVE__PLAY__KEYS: '["the-key-with-which-the-nodes-sign-for-viewers"]',
};

/**
 * The signed URL to which an encoder sends a stream, and the signed path of its HTTP-FLV.
 *
 * @param {LibraryClient} backend
 * @param {string} stream
 * @returns {Promise<{pushUrl: string, flvPath: string}>}
 */
export async function streamLinks(backend, stream) {
  const { server, streamKey, watchUrl } = await backend.ask("POST", `/v1/streams/${stream}/links`, {});
  return { pushUrl: `${server}/${streamKey}`, flvPath: `/live/${stream}.flv${new URL(watchUrl).search}` };
}
