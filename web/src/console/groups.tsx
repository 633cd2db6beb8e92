// Group administration: list and remove members and their messages, choose the owner, dismiss.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { type Api, Refusal } from "../core/api";
import type { Schemas } from "../schemas";
import { t as advice } from "../words/console-advice";
import { t } from "../words/console-tabs";
import { Action } from "./kit/controls";
import { timeColumn } from "./kit/format";
import { MORE_ROWS, readPage, useLongList, withQuery } from "./kit/pages";
import { Detail, facts } from "./kit/parts";
import { searchAdvice, searching, useSearch } from "./kit/search";
import { StateMark, word } from "./kit/states";
import { type ShowProblem, type TabProps, usePolled } from "./kit/tab";
import { type Column, Table } from "./kit/table";
import { useTitles } from "./kit/titles";

type Group = Schemas["Group"];
type Member = Schemas["Member"];

/** The list, and one group below it. */
export function GroupsTab({ api, showProblem }: TabProps): JSX.Element {
  const [search, form] = useSearch({ label: t("nameOrId"), button: t("find") }, showProblem);
  const list = useLongList(
    searching<Group>(api, "groups", "group", ({ id }) => id, search.text),
    [search],
    showProblem,
    Infinity,
  );
  const [open, setOpen] = useState<string>();
  const nameOf = useTitles(api, "person", list.rows?.map(({ owner }) => owner) ?? []);
  const columns: Column<Group>[] = [
    { title: t("group"), value: ({ id, name }) => name || id },
    // It tells two groups of one name apart.
    { title: t("id"), value: ({ id }) => id },
    {
      title: t("kind"),
      value: ({ kind = "private", community }) => word(community ? "channel" : kind.replace("GROUP_KIND_", "")),
    },
    { title: t("owner"), value: ({ owner }) => owner && nameOf(owner) },
    timeColumn(t("since"), ({ createdAt }) => createdAt),
    {
      cell: ({ id, name, dismissed }) =>
        dismissed ? (
          <StateMark state="dismissed" />
        ) : (
          <Action text={t("members")} about={name || id} work={() => setOpen(id)} showProblem={showProblem} />
        ),
    },
  ];
  const close = () => setOpen(undefined);

  return (
    <section aria-label={t("groups")}>
      <Table
        label={t("groups")}
        columns={columns}
        rows={list.rows}
        rowKey={({ id }) => id}
        empty={{ icon: "people", title: t("noGroups"), advice: advice("groups") }}
        filter={{ form, isSet: search.text !== "", advice: searchAdvice(list) }}
      />
      {list.buttons}
      {open !== undefined && (
        <Members key={open} api={api} showProblem={showProblem} id={open} changed={list.reload} close={close} />
      )}
    </section>
  );
}

function Members({
  api,
  showProblem,
  id,
  changed,
  close,
}: {
  api: Api;
  showProblem: ShowProblem;
  id: string;
  /** Reads the list of groups again. */
  changed: () => Promise<void>;
  close: () => void;
}): JSX.Element {
  const path = `/v1/groups/${encodeURIComponent(id)}`;
  const [group, reloadGroup] = usePolled(() => api.get<Group>(path), [id], showProblem, Infinity);
  const list = useLongList(
    (after) => readPage<Member>(api, withQuery(`${path}/members`, { limit: MORE_ROWS, after }), "members"),
    [id],
    showProblem,
    Infinity,
  );

  const remove = async (user: string): Promise<void> => {
    const { failed = [] } = await api.ask<Schemas["MembersDone"]>("POST", `${path}/members/remove`, { users: [user] });
    const [refused] = failed;
    if (refused !== undefined)
      throw new Refusal(409, String(refused.code), refused.message ?? t("wasRefused"), t("loadMembersAgain"));
    await Promise.all([reloadGroup(), list.reload()]);
  };
  const makeOwner = async (to: string): Promise<void> => {
    await api.ask("PUT", `${path}/owner`, { to });
    await Promise.all([list.reload(), changed()]);
  };
  const [swept, setSwept] = useState<string>();
  const removeMessages = (user: string) =>
    api.ask("DELETE", `${path}/members/${encodeURIComponent(user)}/messages`).then(() => setSwept(user));
  const nameOf = useTitles(api, "person", list.rows?.map(({ user }) => user) ?? []);
  const columns: Column<Member>[] = [
    { title: t("name"), value: ({ user }) => (nameOf(user) === user ? "" : nameOf(user)) },
    { title: t("user"), value: ({ user }) => user },
    { title: t("role"), value: ({ role = "member" }) => word(role.replace("ROLE_", "")) },
    timeColumn(t("since"), ({ joinedAt }) => joinedAt),
    {
      cell: ({ user, role }) =>
        role !== "ROLE_OWNER" && (
          <Action
            text={t("makeOwner")}
            question={t("reallyMakeOwner")}
            about={user}
            work={() => makeOwner(user)}
            showProblem={showProblem}
            needs="admin"
          />
        ),
    },
    {
      cell: ({ user, role }) =>
        role !== "ROLE_OWNER" && (
          <Action
            text={t("remove")}
            question={t("reallyRemove")}
            about={user}
            work={() => remove(user)}
            showProblem={showProblem}
            needs="moderator"
          />
        ),
    },
    {
      cell: ({ user }) => (
        <Action
          text={t("removeMessages")}
          question={t("reallyRemoveMessages")}
          about={user}
          work={() => removeMessages(user)}
          showProblem={showProblem}
          needs="moderator"
        />
      ),
    },
  ];

  const dismiss = (
    <Action
      text={t("dismissGroup")}
      question={t("reallyDismiss")}
      work={() => api.ask("DELETE", path).then(close).then(changed)}
      showProblem={showProblem}
      needs="moderator"
    />
  );
  return (
    <Detail
      title={facts(group?.name || id, group && t("memberCount", { count: group.members ?? 0 }))}
      buttons={dismiss}
      isChosen
    >
      <Table
        label={t("members")}
        columns={columns}
        rows={list.rows}
        rowKey={({ user }) => user}
        empty={{ icon: "people", title: t("nobodyIn"), advice: advice("invite") }}
      />
      {swept !== undefined && (
        <p class="about" role="status">
          {facts(nameOf(swept), t("removalBegun"))}
        </p>
      )}
      {list.buttons}
    </Detail>
  );
}
