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

/** Where a text mentions one of `users`: `at` is the place of the @. */
export function findMentions(text: string, users: Set<string>): { at: number; user: string }[] {
  return [...text.matchAll(NAMES)].flatMap(({ index, 1: before = "", 2: name = "" }) => {
    // A full stop ends the sentence, and an underscore its italics.
    const user = users.has(name) ? name : name.replace(/[._]+$/, "");
    return users.has(user) ? [{ at: index + before.length, user }] : [];
  });
}

/** The members that a message mentions, or all with `@all`. A full stop after a name is not part of it. */
export function mentionsIn(text: string, members: string[]): Options {
  const known = new Set(members);
  const users = new Set<string>();
  let all = false;
  for (const { user } of findMentions(text, new Set(members.length > 0 ? [...members, "all"] : []))) {
    if (known.has(user)) users.add(user);
    else all = true;
  }
  return { ...(users.size > 0 ? { mentions: [...users].slice(0, MENTIONS_MAX) } : {}), ...(all ? { mentionAll: true } : {}) };
}

/** What an edit to `text` changes of a message's mentions; undefined if nothing. */
export function changedMentions(before: Options, text: string, members: string[]): (Options & { clearMentions: boolean }) | undefined {
  const earlier = before.mentions ?? [];
  // Without the members, as in a private chat, nothing can be told.
  if (members.length === 0) return undefined;
  const { mentions = [], mentionAll = false } = mentionsIn(text, [...members, ...earlier]);
  const isSame = mentions.sort().join() === [...earlier].sort().join() && mentionAll === (before.mentionAll ?? false);
  return isSame ? undefined : { mentions, mentionAll, clearMentions: mentions.length === 0 };
}
