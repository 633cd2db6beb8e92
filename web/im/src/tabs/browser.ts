// Cross-tab coordination by Web Locks and BroadcastChannel.

import { type Host, withSockets } from "../host.js";
import { type Neighbours, Tabs, type Word } from "./tabs.js";

/** The tabs in which `user` reads messages; undefined where the browser has no locks, as on pages without TLS. */
export function neighboursOf(user: string): Neighbours | undefined {
  if (typeof navigator === "undefined" || !("locks" in navigator) || typeof BroadcastChannel !== "function")
    return undefined;
  const name = `stoa.messages.${user}`;
  const channel = new BroadcastChannel(name);
  return {
    post: (word) => channel.postMessage(word),
    listen: (hear) => {
      channel.onmessage = ({ data }: MessageEvent<Word>) => hear(data);
      return () => channel.close();
    },
    lead: (force, taken, lost) => lead(name, force, taken, lost),
    name: () => crypto.randomUUID(),
  };
}

/** A client's place among the tabs, which it takes with its first socket and gives up while it wants none. */
export class SharedSocket {
  readonly host: Host;
  /** Undefined where tabs cannot share. */
  tabs: Tabs | undefined;

  constructor(
    host: Host,
    private readonly user: string,
    hurried: () => void,
    loggedOut: () => void,
  ) {
    this.host = withSockets(host, (url, protocol) => {
      const neighbours = this.tabs === undefined ? neighboursOf(user) : undefined;
      if (neighbours !== undefined) this.tabs = new Tabs(host, neighbours, hurried, loggedOut);
      return (this.tabs?.shared() ?? host).socket(url, protocol);
    });
  }

  /** Ends the clients of the other tabs. Call it after `leave`. */
  logOut(): void {
    const neighbours = neighboursOf(this.user);
    const close = neighbours?.listen(() => {});
    neighbours?.post({ kind: "loggedOut" });
    close?.();
  }

  /** Lets another tab hold the socket. */
  leave(): void {
    this.tabs?.close();
    this.tabs = undefined;
  }
}

function lead(name: string, force: boolean, taken: () => void, lost: () => void): () => void {
  const given = new AbortController();
  let release: (() => void) | undefined;
  const hold = () =>
    new Promise<void>((done) => {
      release = done;
      taken();
    });
  navigator.locks.request(name, force ? { steal: true } : { signal: given.signal }, hold).catch(() => {
    if (release !== undefined && !given.signal.aborted) lost();
  });
  return () => {
    given.abort();
    release?.();
  };
}
