// Parsing of @mentions. Pure.

import type { Options } from "@stoa/im";

/** Further mentions are not sent. */
const MENTIONS_MAX = 50;
/**
 * An @ begins a mention unless it continues an e-mail address or a URL. It needs no space before it: Chinese has none,
 * and Arabic joins "and" to the next word.
 */
const NAMES = /(^|[^\p{sc=Latin}\d\-_.@+=|~/])@([A-Za-z0-9\-_.@+=|~]{1,64})/gu;
const BEGUN_NAME = /(?:^|[^\p{sc=Latin}\d\-_.@+=|~/])@([^\s@]*)$/u;

/** What follows the @ that is being written at `caret`; undefined when none is. */
export function mentionAt(text: string, caret: number): string | undefined {
  return BEGUN_NAME.exec(text.slice(0, caret))?.[1];
}

/** The members that a message mentions, or all with `@all`. A full stop after a name is not part of it. */
export function mentionsIn(text: string, members: string[]): Options {
  const known = new Set(members);
  const users = new Set<string>();
  let all = false;
  for (const [, , name = ""] of text.matchAll(NAMES)) {
    const user = known.has(name) ? name : name.replace(/[.]+$/, "");
    if (known.has(user)) users.add(user);
    else if (user === "all" && members.length > 0) all = true;
  }
  return { ...(users.size > 0 ? { mentions: [...users].slice(0, MENTIONS_MAX) } : {}), ...(all ? { mentionAll: true } : {}) };
}
