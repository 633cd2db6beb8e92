// Reads an unpacked Slack export. Users, bots and conversations keep Slack's ids.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { plainText } from "./markup.mjs";
import { clip, millis, senderOf } from "./messages.mjs";

const NAME_BYTES_MAX = 128;
const ABOUT_BYTES_MAX = 1024;
const URL_BYTES_MAX = 1024;

/** The files that list groups, with the kind of group that each becomes. */
const KINDS = {
  "channels.json": "GROUP_KIND_COMMUNITY",
  "groups.json": "GROUP_KIND_PRIVATE",
  "mpims.json": "GROUP_KIND_PRIVATE",
};

export class SlackExport {
  /** The names of users and channels, by their ids. */
  names = new Map([["USLACKBOT", "Slackbot"]]);

  constructor(folder) {
    this.folder = folder;
    // Unpacking may compose the accents in a folder's name differently.
    this.folders = new Map(readdirSync(folder).map((name) => [name.normalize(), name]));
    if (!this.folders.has("users.json") && !this.folders.has("org_users.json")) {
      throw new Error(`${folder} has no users.json; name the folder of the unpacked export`);
    }

    this.users = new Map([...this.list("org_users.json"), ...this.list("users.json")].map((user) => [user.id, user]));
    for (const { id, name, real_name, profile } of this.users.values()) {
      this.names.set(id, profile?.display_name || profile?.real_name || real_name || name || id);
    }
    for (const { id, name } of this.list("channels.json")) this.names.set(id, name);
  }

  /** Only an export of all conversations has every file. */
  list(file) {
    const path = join(this.folder, file);
    return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : [];
  }

  /** Each has its id in Stoa and Slack's `source`. All but direct messages have the row of a `group`. */
  conversations() {
    const groups = Object.keys(KINDS).flatMap((file) => this.list(file).map((source) => this.group(source, file)));
    const direct = this.list("dms.json").map((source) => {
      const members = [...new Set(source.members)].sort();
      return { id: `c:${members.join(":")}`, label: source.id, source, members };
    });
    return [...groups, ...direct];
  }

  group(source, file) {
    const members = (source.members ?? []).filter((user) => !this.users.get(user)?.deleted);
    // An archived channel has no members, and a group needs an owner. That must be no person: a creator who has left
    // would read it, and it would end with their account.
    const owner = members.includes(source.creator) ? source.creator : (members[0] ?? "USLACKBOT");
    const name = file === "mpims.json" ? members.map((user) => this.names.get(user) ?? user).join(", ") : source.name;
    const text = (field) => clip(plainText(field?.value ?? "", this.names), ABOUT_BYTES_MAX);

    const group = {
      id: source.id,
      owner,
      kind: KINDS[file],
      name: clip(name, NAME_BYTES_MAX),
      about: text(source.purpose),
      notice: text(source.topic),
      custom: source.is_archived ? { archived: "true" } : {},
      rules: { openHistory: true },
      createdAt: millis(source.created ?? 0),
    };
    return { id: `g:${source.id}`, label: source.name, source, members, group };
  }

  /** The folder of direct messages is named by their id. A conversation without messages may have none. */
  folderOf({ source }) {
    return this.folders.get(source.name?.normalize()) ?? this.folders.get(source.id);
  }

  /** The folders of no conversation, as when unpacking has garbled their names. */
  unknownFolders(conversations) {
    const known = new Set(conversations.map((conversation) => this.folderOf(conversation)));
    const entries = readdirSync(this.folder, { withFileTypes: true });
    return entries.filter((entry) => entry.isDirectory() && !known.has(entry.name)).map(({ name }) => name);
  }

  /** What the files of a conversation's days hold. */
  records(conversation) {
    const name = this.folderOf(conversation);
    if (name === undefined) return [];

    const days = readdirSync(join(this.folder, name)).filter((file) => /^\d{4}-\d\d-\d\d\.json$/.test(file));
    return days.flatMap((file) => this.list(join(name, file)));
  }

  /** The rows of all accounts. Bots, and guests from other workspaces, are known only from their messages. */
  accounts(conversations) {
    const ids = new Set(this.users.keys());
    for (const conversation of conversations) {
      for (const user of conversation.members) ids.add(user);
      if (conversation.group) ids.add(conversation.group.owner);

      for (const record of this.records(conversation)) {
        const sender = senderOf(record);
        const name = record.user_profile?.real_name || record.bot_profile?.name || record.username;
        if (name && !this.names.has(sender)) this.names.set(sender, name);
        ids.add(sender);
        for (const user of (record.reactions ?? []).flatMap(({ users }) => users ?? [])) ids.add(user);
      }
    }
    return [...ids].map((user) => ({ user, profile: this.profile(user) }));
  }

  profile(user) {
    const { title, image_192: avatar } = this.users.get(user)?.profile ?? {};
    return {
      name: clip(this.names.get(user) ?? user, NAME_BYTES_MAX),
      about: clip(title ?? "", ABOUT_BYTES_MAX),
      avatar: avatar?.length <= URL_BYTES_MAX ? avatar : "",
    };
  }
}
