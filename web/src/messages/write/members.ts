// The members of a group whom an @ may mean.
//
// A small group's members come in one page, those of a large group as their names are typed. The server searches in
// both, because it alone knows that "Mue" may mean "Müller".

import type { Client, Options } from "@stoa/im";
import { queryMembers } from "@stoa/im/api/queries";
import { type Candidate, mentionsIn, namesAfterAt, withIds, withNames, wordsAfterAt } from "./mention";

const PAGE = 100;
/** Members and searches that are remembered of one group. */
const KNOWN_MAX = 5_000;
/** A message waits for so long to learn whom it mentions. */
const LOOKUP_MS = 2_000;

const byClient = new WeakMap<Client, Map<string, Members>>();

export class Members {
  static of(client: Client, group: string): Members {
    const groups = byClient.get(client) ?? new Map<string, Members>();
    const members = groups.get(group) ?? new Members(client, group);
    byClient.set(client, groups.set(group, members));
    return members;
  }

  private readonly known = new Set<string>();
  /** Those whose names were put into the field. */
  private readonly picked = new Set<string>();
  /** By query. Each resolves with whether it has found all members that match. */
  private readonly searches = new Map<string, Promise<boolean>>();
  /** By query: whom the server has found. It also matches nicknames, and letters without their accents. */
  private readonly answers = new Map<string, string[]>();

  private constructor(
    private readonly client: Client,
    private readonly group: string,
  ) {
    client.on("group", (id) => id === group && this.searches.clear());
  }

  /** The known members whose id, name, or a word of whose name begins with `begun`. */
  matching(begun: string): string[] {
    const fits = (word: string): boolean => word.toLowerCase().startsWith(begun.toLowerCase());
    // A second word may be the sentence's, so it must continue the name exactly.
    const found = begun.includes(" ") ? undefined : this.answers.get(begun);
    return [...this.known].filter((user) => {
      const name = this.client.name(user);
      return found?.includes(user) || [user, name, ...name.split(" ")].some(fits);
    });
  }

  /** Makes the members known that match. Without a connection, those that were known remain. */
  async search(query: string): Promise<void> {
    await this.fetch("");
    await this.fetch(query);
  }

  /** What stands for a user after an @ in the field: the name, or the id if the name could mean another. */
  label(user: string): string {
    const name = publicName(this.client, user);
    const candidates = this.candidates([user]).map((one) => ({ ...one, isPicked: false }));
    if (withIds(`@${name}`, candidates) !== `@${user}`) return user;

    this.picked.add(user);
    return name;
  }

  /** What was `typed`, with ids for names. `members` are the user and those it names. */
  async resolve(typed: string, earlier: string[]): Promise<{ text: string; members: string[] }> {
    const late = new Promise((done) => setTimeout(done, LOOKUP_MS));
    const learn = async (query: string) => (await this.fetch("")) || this.fetch(query);
    const searchAll = (queries: string[]) => Promise.all(queries.map(learn));
    const words = wordsAfterAt(typed);
    if (words.length > 0) await Promise.race([searchAll(words).then(() => this.fetchNames()), late]);

    const text = withIds(typed, this.candidates(earlier));
    const ids = namesAfterAt(text);
    await Promise.race([searchAll(ids.filter((id) => !this.known.has(id))), late]);
    return { text, members: [this.client.user, ...ids.filter((id) => this.known.has(id))] };
  }

  private candidates(alsoPicked: string[]): Candidate[] {
    const picked = new Set([...this.picked, ...alsoPicked]);
    const users = [...new Set([...this.known, ...picked])];
    return users.map((user) => ({ user, name: publicName(this.client, user), isPicked: picked.has(user) }));
  }

  /** A text that was pasted may be sent before the names have come by themselves. */
  private async fetchNames(): Promise<void> {
    const { client } = this;
    const users = [...this.known].filter((user) => client.profiles.of(user) === undefined).slice(-PAGE);
    if (users.length === 0 || client.state.kind !== "online") return;

    const { profiles = [] } = await client.request("profileGet", { users }).catch(() => ({ profiles: [] }));
    for (const profile of profiles) client.profiles.saw(profile);
  }

  private fetch(query: string): Promise<boolean> {
    if (this.client.state.kind !== "online") return Promise.resolve(false);
    if (this.known.size + this.searches.size > KNOWN_MAX) {
      this.known.clear();
      this.searches.clear();
      this.answers.clear();
    }

    const search = this.searches.get(query) ?? this.ask(query);
    this.searches.set(query, search);
    return search;
  }

  private async ask(query: string): Promise<boolean> {
    try {
      const { items, next } = await queryMembers(this.client, `g:${this.group}`, { query, limit: PAGE });
      if (query === "" && next === undefined) this.known.clear();
      for (const { user } of items) this.known.add(user);
      this.answers.set(
        query,
        items.map(({ user }) => user),
      );
      return next === undefined;
    } catch {
      // The next key asks again. A user who has left the group is refused, and can mention nobody anyway.
      this.searches.delete(query);
      return false;
    }
  }
}

/** Not the writer's own name for a friend, which must not get into a text that others may read. */
function publicName(client: Client, user: string): string {
  return client.profiles.name(user) || user;
}

/** A message's text as its writer gets it back into the field. */
export function typedText(client: Client, id: string, text: string, options: Options): string {
  const { group } = client.conversation(id);
  return group === undefined ? text : withNames(text, options, (user) => Members.of(client, group).label(user));
}

/** The text to send for what was `typed`, and what `mentionsIn` needs of the members. `before` is what it replaces. */
export async function resolveNames(
  client: Client,
  id: string,
  typed: string,
  before: Options = {},
): Promise<{ text: string; members: string[] }> {
  const { group } = client.conversation(id);
  if (group === undefined) return { text: typed, members: [] };
  return Members.of(client, group).resolve(typed, before.mentions ?? []);
}

/** The text of a new message, and its `options` with the mentions. */
export async function addressed(
  client: Client,
  id: string,
  typed: string,
  options: Options,
): Promise<[string, Options]> {
  const { text, members } = await resolveNames(client, id, typed);
  return [text, { ...options, ...mentionsIn(text, members) }];
}
