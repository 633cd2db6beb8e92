// The open thread in the page's address, where it survives a reload and the browser's Back closes it.

import { type Browsing, DEPTH, depth, threadHash } from "./route";

/** In an entry of the history: the entry below it is the conversation without a thread. */
const OVER_CONVERSATION = "stoa.thread";

/** The root of the thread that an address names. */
export function threadRoot(hash: string): number | undefined {
  return Number(/\/thread\/(\d{1,15})$/.exec(hash)?.[1]) || undefined;
}

/** Opens a thread of the open conversation. One thread replaces another in the history. */
export function enterThread(browsing: Browsing, id: string, root: number): void {
  const { hash, state } = browsing;
  const address = `${threadHash(id)}/thread/${root}`;
  if (threadRoot(hash) === root) return;

  if (threadRoot(hash) === undefined) {
    const below = depth(state);
    browsing.push(address);
    browsing.mark({ [DEPTH]: below === undefined ? undefined : below + 1, [OVER_CONVERSATION]: true });
  } else {
    browsing.replace(address);
    browsing.mark(state);
  }
}

/** Closes the thread, if one is open. */
export function leaveThread(browsing: Browsing, id: string): void {
  if (threadRoot(browsing.hash) === undefined) return;
  if (OVER_CONVERSATION in Object(browsing.state)) browsing.go(-1);
  else browsing.replace(threadHash(id));
}
