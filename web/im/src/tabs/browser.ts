// Cross-tab coordination by Web Locks and BroadcastChannel.

import type { Neighbours, Word } from "./tabs.js";

/** The tabs in which `user` reads messages; undefined where the browser has no locks, as on pages without TLS. */
export function neighboursOf(user: string): Neighbours | undefined {
  if (!("locks" in navigator) || typeof BroadcastChannel !== "function") return undefined;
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
