// The dialog New: a chat with somebody who is found by name, a group in one step, or the ways to communities.

import { type Client, type Group, privateConversation } from "@stoa/im";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { limitBytes } from "../../core/length";
import { t as communities } from "../../words/communities";
import { t } from "../../words/contacts";
import { Avatar, Button, Field, Note, openSheet, Person, Submit, useWork } from "../kit";
import { NAME_BYTES_MAX } from "../limits";
import { openDiscovery, openNewCommunity } from "./communities";
import { PeopleSearch } from "./search";

/** As many first members as the server takes. */
const MEMBERS_MAX = 100;

interface Props {
  client: Client;
  /** Shows a conversation. */
  open: (id: string) => void;
}

export function openNewChat(client: Client, open: (id: string) => void): void {
  openSheet(t("newChat"), (close) => {
    const finish = (id: string): void => {
      close();
      open(id);
    };
    const goOn = (next: (props: Props) => void): void => {
      close();
      next({ client, open });
    };
    const row = (user: string, groups: string): JSX.Element => (
      <button type="button" onClick={() => finish(privateConversation(client.user, user))}>
        <Avatar client={client} user={user} />
        <Person client={client} user={user} line={groups} />
      </button>
    );
    return (
      <>
        <PeopleSearch client={client} row={row} choose={(user) => finish(privateConversation(client.user, user))} />
        <div class="deeds">
          <Button text={t("newGroup")} press={() => goOn(openNewGroup)} />
          <Button text={communities("newCommunity")} press={() => goOn(openNewCommunity)} />
          <Button text={communities("discover")} press={() => goOn(openDiscovery)} />
        </div>
      </>
    );
  });
}

function openNewGroup({ client, open }: Props): void {
  openSheet(t("newGroup"), (close) => {
    const finish = (id: string): void => {
      close();
      open(id);
    };
    return <NewGroup client={client} open={finish} />;
  });
}

/** Makes a group that only its owner and admins edit, and returns its conversation. */
async function createGroup(
  client: Client,
  name: string,
  members: string[],
  kind: Group["kind"] = "GROUP_KIND_PRIVATE",
): Promise<string> {
  const { conversation } = await client.request("groupCreate", { kind, name, members, rules: { membersEdit: false } });
  // It exists all the same, and the next sync brings it.
  await client.refresh(conversation).catch(() => {});
  return conversation;
}

function NewGroup({ client, open }: Props): JSX.Element {
  const [members, setMembers] = useState<string[]>([]);
  const { note, submit } = useWork();

  const toggle = (user: string): void =>
    setMembers((before) => (before.includes(user) ? before.filter((other) => other !== user) : [...before, user]));
  const row = (user: string, groups: string): JSX.Element => (
    <label>
      <Avatar client={client} user={user} />
      <Person client={client} user={user} line={groups} />
      <input type="checkbox" checked={members.includes(user)} onChange={() => toggle(user)} />
    </label>
  );
  const create = submit(async ({ name = "", kind }) => {
    if (members.length > MEMBERS_MAX) return t("tooManyMembers", { count: MEMBERS_MAX });
    return open(await createGroup(client, name.trim(), members, kind as Group["kind"]));
  });

  return (
    <form class="find" onSubmit={create}>
      <Field label={t("groupName")}>
        <input name="name" type="text" dir="auto" onInput={limitBytes(NAME_BYTES_MAX)} autocomplete="off" required />
      </Field>
      <PeopleSearch client={client} row={row} choose={toggle} chosen={members} />
      <select name="kind" aria-label={t("groupKind")}>
        <option value="GROUP_KIND_PRIVATE">{t("privateGroup")}</option>
        <option value="GROUP_KIND_PUBLIC">{t("publicGroup")}</option>
      </select>
      <Submit text={t("createGroup")} look="primary" />
      <Note text={note} />
    </form>
  );
}
