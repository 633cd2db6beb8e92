// Rooms that accounts own: their list, and an account's right to own them.

import type { JSX } from "preact";
import type { Api } from "../core/api";
import type { Schemas } from "../schemas";
import { t } from "../words/console-owned";
import { Action, Mark } from "./kit/controls";
import { readPage, useLongList, withQuery } from "./kit/pages";
import { countColumn, Detail } from "./kit/parts";
import { type ShowProblem, usePolled } from "./kit/tab";
import { type Column, Table } from "./kit/table";
import { useTitles } from "./kit/titles";
import { hasRole } from "./operators/rights";
import { RoomAccessLink } from "./room/view";
import { readOwned, TransferButton } from "./transfer";

type OwnedRoom = Schemas["OwnedRoom"];

const EVERY_MS = 10_000;

interface Props {
  api: Api;
  showProblem: ShowProblem;
}

/** The owned rooms of all accounts. */
export function OwnedRooms({ api, showProblem }: Props): JSX.Element {
  const read = (after: string) => readPage<OwnedRoom>(api, withQuery("/v1/owned-rooms", { after }), "rooms");
  const list = useLongList(read, [], showProblem, EVERY_MS);
  const nameOf = useTitles(api, "person", list.rows?.map(({ owner }) => owner) ?? []);
  const columns: Column<OwnedRoom>[] = [
    { title: t("title"), value: ({ title }) => title },
    {
      title: t("owner"),
      value: ({ owner }) => nameOf(owner),
      cell: ({ owner, suspended }) => (
        <>
          <bdi title={owner}>{nameOf(owner)}</bdi> {suspended && <Mark look="bad">{t("suspended")}</Mark>}
        </>
      ),
    },
    countColumn(t("participants"), ({ participants }) => participants),
    {
      cell: ({ room, title }) => (
        <>
          <RoomAccessLink room={room} />
          <TransferButton api={api} owned={[{ kind: "room", name: room, title }]} about={title} changed={list.reload} />
          <Action
            text={t("remove")}
            question={t("reallyRemove")}
            about={title}
            work={() => api.ask("DELETE", `/v1/owned-rooms/${room}`).then(list.reload)}
            showProblem={showProblem}
            needs="admin"
          />
        </>
      ),
    },
  ];

  if (list.rows === undefined || list.rows.length === 0) return <>{null}</>;
  return (
    <Detail title={t("ownedRooms")}>
      <Table label={t("ownedRooms")} columns={columns} rows={list.rows} rowKey={({ room }) => room} empty={null} />
      {list.buttons}
    </Detail>
  );
}

/** Whether an account may own rooms, with the buttons that change its mark and transfer what it owns. */
export function RoomOwner({ api, showProblem, user }: Props & { user: string }): JSX.Element {
  const [owner, reload] = usePolled(() => api.get<Schemas["RoomOwner"]>(ownerPath(user)), [user], showProblem);
  const read = async () => (hasRole("admin") ? readOwned(api, user) : []);
  const [owned = [], reloadOwned] = usePolled(read, [user], showProblem, Infinity);
  const button = owner && (
    <Action
      text={t(owner.marked ? "unmark" : "mark")}
      question={owner.marked && owner.owners === "marked" ? t("reallyUnmark") : undefined}
      work={() => api.ask(owner.marked ? "DELETE" : "PUT", ownerPath(user)).then(reload)}
      showProblem={showProblem}
      needs="admin"
    />
  );
  const buttons = (
    <>
      {owned.length > 0 && <TransferButton api={api} owned={owned} about={user} changed={reloadOwned} />}
      {button}
    </>
  );

  return (
    <Detail title={user} buttons={buttons} isChosen>
      <p class="about">{owner && t(owner.mayOwn ? "mayOwn" : "mayNotOwn")}</p>
      {owner && owner.owners !== "marked" && <p class="about">{t("markIgnored", { value: owner.owners })}</p>}
    </Detail>
  );
}

/** The box of the form for a new account. */
export function RoomOwnerChoice({ isChosen }: { isChosen: boolean }): JSX.Element {
  return (
    <label class="check">
      <input type="checkbox" name="ownsRooms" defaultChecked={isChosen} />
      {t("mayStartMeetings")}
    </label>
  );
}

/** Gives a new account its mark. */
export async function markRoomOwner(api: Api, user: string): Promise<void> {
  await api.ask("PUT", ownerPath(user));
}

function ownerPath(user: string): string {
  return `/v1/room-owners/${encodeURIComponent(user)}`;
}
