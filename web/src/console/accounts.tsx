// Account administration: create, import, search, reset passwords, disable, end logins, export and erase.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Api } from "../core/api";
import { withWords } from "../core/words";
import type { Schemas } from "../schemas";
import { t as advice } from "../words/console-advice";
import { t as owned } from "../words/console-owned";
import { t as roster } from "../words/console-roster";
import { t } from "../words/console-tabs";
import { AccountEnding } from "./account-endings";
import { type IssuedPassword, NewAccountForm, PasswordHandout, ResetPasswordButton } from "./account-passwords";
import { Action } from "./kit/controls";
import { timeColumn } from "./kit/format";
import { useLongList } from "./kit/pages";
import { Detail, facts } from "./kit/parts";
import { searchAdvice, searching, useSearch } from "./kit/search";
import { stateColumn, word } from "./kit/states";
import { type ShowProblem, type TabProps, usePolled } from "./kit/tab";
import { type Column, Table } from "./kit/table";
import { type Titles, useTitles } from "./kit/titles";
import { RoomOwner } from "./owned-rooms";
import { PersonalData } from "./personal-data";

type Account = Schemas["Account"];
type Device = Schemas["Device"];
type AccountPart = "logins" | "meetings" | "data";

/** The list, and one account below it. */
export function AccountsTab({ api, showProblem }: TabProps): JSX.Element {
  const [search, form] = useSearch({ label: t("nameOrId"), button: t("find") }, showProblem);
  const list = useLongList(
    searching<Account>(api, "accounts", "person", ({ user }) => user, search.text),
    [search],
    showProblem,
    Infinity,
  );
  const [open, setOpen] = useState<{ user: string; part: AccountPart }>();
  const [issued, setIssued] = useState<IssuedPassword[]>([]);
  const [importer, setImporter] = useState<typeof import("./roster/import")>();
  const users = list.rows?.map(({ user }) => user) ?? [];
  const nameOf = useTitles(api, "person", users);
  const namesakes = namesakesAmong(users, nameOf);
  const groupsOf = useTitles(api, "groupsOf", namesakes);
  const labelOf = (user: string): string =>
    namesakes.includes(user) && groupsOf(user) !== user ? `${nameOf(user)} · ${groupsOf(user)}` : nameOf(user);

  const shared = {
    api,
    showProblem,
    onIssued: (password: IssuedPassword) => {
      setIssued((earlier) => [password, ...earlier.filter(({ user }) => user !== password.user)]);
      return list.reload();
    },
  };
  const opener = (text: string, user: string, part: AccountPart) => (
    <Action text={text} about={user} work={() => setOpen({ user, part })} showProblem={showProblem} />
  );
  const buttons = (account: Account) => (
    <>
      {opener(t("personalData"), account.user, "data")}
      {stateOf(account) !== "deleted" && (
        <>
          {opener(t("logins"), account.user, "logins")}
          {opener(owned("meetings"), account.user, "meetings")}
          <ResetPasswordButton {...shared} user={account.user} name={nameOf(account.user)} />
          <DisableButton api={api} showProblem={showProblem} account={account} changed={list.reload} />
        </>
      )}
    </>
  );
  const columns: Column<Account>[] = [
    { title: t("name"), value: ({ user }) => labelOf(user) },
    { title: t("user"), value: ({ user }) => user },
    stateColumn(t("state"), stateOf),
    timeColumn(t("since"), ({ createdAt }) => createdAt),
    { cell: buttons },
  ];
  const shown = list.rows?.find(({ user }) => user === open?.user);

  const actions = (
    <>
      <Action
        text={roster("importList")}
        work={() => withWords(import("./roster/import")).then(setImporter)}
        showProblem={showProblem}
        needs="admin"
      />
      <NewAccountForm {...shared} />
    </>
  );

  return (
    <section aria-label={t("accounts")}>
      {issued.length > 0 && <PasswordHandout issued={issued} showProblem={showProblem} />}
      {importer && (
        <importer.RosterImport
          api={api}
          showProblem={showProblem}
          changed={list.reload}
          close={() => setImporter(undefined)}
        />
      )}
      <Table
        label={t("accounts")}
        columns={columns}
        rows={list.rows}
        rowKey={({ user }) => user}
        actions={actions}
        empty={{ icon: "people", title: t("noAccounts"), advice: advice("accounts") }}
        filter={{ form, isSet: search.text !== "", advice: searchAdvice(list) }}
      />
      {list.buttons}
      {open?.part === "logins" && <Logins key={open.user} api={api} showProblem={showProblem} user={open.user} />}
      {open?.part === "meetings" && <RoomOwner key={open.user} api={api} showProblem={showProblem} user={open.user} />}
      {open?.part === "data" && shown && (
        <PersonalData
          key={shown.user}
          api={api}
          showProblem={showProblem}
          user={shown.user}
          isDeleted={stateOf(shown) === "deleted"}
          changed={list.reload}
        />
      )}
    </section>
  );
}

/** The users who share their name with another of them. */
function namesakesAmong(users: string[], nameOf: Titles): string[] {
  const counts = new Map<string, number>();
  for (const name of users.map(nameOf)) counts.set(name, (counts.get(name) ?? 0) + 1);
  return users.filter((user) => counts.get(nameOf(user)) !== 1);
}

interface DisableProps {
  api: Api;
  showProblem: ShowProblem;
  account: Account;
  changed: () => Promise<void>;
}

/** Disables an account, or enables it again. */
function DisableButton({ api, showProblem, account, changed }: DisableProps): JSX.Element {
  const { user } = account;
  const set = (disabled: boolean) => () =>
    api.ask("PATCH", `/v1/accounts/${encodeURIComponent(user)}/state`, { disabled }).then(changed);

  return stateOf(account) === "disabled" ? (
    <Action text={t("enable")} about={user} work={set(false)} showProblem={showProblem} needs="moderator" />
  ) : (
    <AccountEnding api={api} user={user} ending="disable" action={t("disable")} work={set(true)} />
  );
}

function Logins({ api, showProblem, user }: { api: Api; showProblem: ShowProblem; user: string }): JSX.Element {
  const [known, reload] = usePolled(() => look(api, user), [user], showProblem);
  const end = (path: string) => () =>
    api.ask("DELETE", `/v1/sessions${path}?as=${encodeURIComponent(user)}`).then(reload);
  const columns: Column<Device>[] = [
    { title: t("device"), value: ({ id }) => id },
    { title: t("platform"), value: ({ platform = "PLATFORM_WEB" }) => platform.replace("PLATFORM_", "").toLowerCase() },
    { title: t("name"), value: ({ name }) => name },
    timeColumn(t("since"), ({ since }) => since),
    timeColumn(t("lastRenewed"), ({ refreshedAt }) => refreshedAt),
    {
      cell: ({ id, session }) => (
        <Action
          text={t("end")}
          label={t("endLoginOf", { device: id })}
          work={end(`/${encodeURIComponent(session)}`)}
          showProblem={showProblem}
          needs="moderator"
        />
      ),
    },
  ];

  return (
    <Detail
      title={user}
      buttons={
        <Action
          text={t("endLogins")}
          question={t("reallyEndAll")}
          work={end("")}
          showProblem={showProblem}
          needs="moderator"
        />
      }
      isChosen
    >
      <p class="about">{known && facts(known.name || t("noName"), word(known.status))}</p>
      <Table
        label={t("logins")}
        columns={columns}
        rows={known?.devices}
        rowKey={({ session }) => session}
        empty={{ icon: "lock", title: t("nobodyLoggedIn"), advice: advice("logins") }}
      />
    </Detail>
  );
}

async function look(api: Api, user: string): Promise<{ devices: Device[]; name: string | undefined; status: string }> {
  const as = encodeURIComponent(user);
  const [{ devices = [] }, { profiles }, { presences }] = await Promise.all([
    api.get<Schemas["Devices"]>(`/v1/devices?as=${as}`),
    api.get<Schemas["Profiles"]>(`/v1/profiles?users=${as}&as=${as}`),
    api.get<Schemas["Presences"]>(`/v1/presence?users=${as}`),
  ]);
  return { devices, name: profiles?.[0]?.name, status: (presences?.[0]?.status ?? "offline").replace("STATUS_", "") };
}

function stateOf({ state = "ACCOUNT_STATE_ACTIVE" }: Account): string {
  return state.replace("ACCOUNT_STATE_", "").toLowerCase();
}
