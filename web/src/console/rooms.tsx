// Room administration: participants, tracks and notes; mute, remove, unpin, close.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Api } from "../core/api";
import { homeRoom } from "../core/token";
import type { Schemas } from "../schemas";
import { t as advice } from "../words/console-advice";
import { t } from "../words/console-tabs";
import { Action } from "./kit/controls";
import { timeColumn } from "./kit/format";
import { countColumn, Detail, proseColumn } from "./kit/parts";
import { StateMark, stateColumn, word } from "./kit/states";
import { type ShowProblem, type TabProps, usePolled } from "./kit/tab";
import { type Column, Table } from "./kit/table";
import { useRoomTitles } from "./kit/titles";
import { OwnedRooms } from "./owned-rooms";
import { roomPath } from "./room/model";
import { RoomAccessForm, RoomAccessLink, RoomAccessView } from "./room/view";

/** The server API names these by word or by number. */
const STATES = ["joining", "joined", "active", "disconnected"];
const SOURCES = ["unknown", "camera", "microphone", "screen_share", "screen_share_audio"];
const TYPES = ["audio", "video", "data"];

interface Room {
  name: string;
  num_participants?: number;
  numParticipants?: number;
  num_publishers?: number;
  numPublishers?: number;
  creation_time?: string;
  creationTime?: string;
}

interface Track {
  sid: string;
  type?: string | number;
  source?: string | number;
  muted?: boolean;
  width?: number;
  height?: number;
}

interface Participant {
  identity: string;
  name?: string;
  state?: string | number;
  joined_at?: string;
  joinedAt?: string;
  tracks?: Track[];
}

type Note = Schemas["Note"];

export function RoomsTab(props: TabProps): JSX.Element {
  if (props.path === "") return <OpenRooms {...props} />;

  return (
    <section aria-label={t("room")}>
      <RoomAccessView key={props.path} {...props} />
    </section>
  );
}

/** The list, and one room below it. */
function OpenRooms({ api, showProblem }: TabProps): JSX.Element {
  const [rooms, reload] = usePolled(
    async () => (await api.room<{ rooms?: Room[] }>("ListRooms", {})).rooms ?? [],
    [],
    showProblem,
  );
  const [open, setOpen] = useState<string>();
  const titleOf = useRoomTitles(api, rooms?.map(({ name }) => name) ?? []);
  const columns: Column<Room>[] = [
    { title: t("room"), value: ({ name }) => titleOf(name) },
    countColumn(t("participants"), (room) => room.num_participants ?? room.numParticipants),
    countColumn(t("publishers"), (room) => room.num_publishers ?? room.numPublishers),
    timeColumn(t("since"), (room) => Number(room.creation_time ?? room.creationTime ?? 0) * 1_000),
    {
      cell: ({ name }) => (
        <Action
          text={t("open")}
          label={t("openNamed", { name: titleOf(name) })}
          work={() => setOpen(open === name ? undefined : name)}
          showProblem={showProblem}
        />
      ),
    },
  ];

  return (
    <section aria-label={t("rooms")}>
      <Table
        label={t("rooms")}
        columns={columns}
        rows={rooms}
        rowKey={({ name }) => name}
        actions={<RoomAccessForm />}
        empty={{ icon: "camera", title: t("noRooms"), advice: advice("rooms") }}
      />
      {open !== undefined && rooms?.some(({ name }) => name === open) && (
        <RoomDetail key={open} api={api} showProblem={showProblem} room={open} title={titleOf(open)} closed={reload} />
      )}
      <OwnedRooms api={api} showProblem={showProblem} />
    </section>
  );
}

function RoomDetail({
  api,
  showProblem,
  room,
  title,
  closed,
}: {
  api: Api;
  showProblem: ShowProblem;
  room: string;
  title: string;
  closed: () => Promise<void>;
}): JSX.Element {
  const [inside, reload] = usePolled(() => look(api, room), [room], showProblem);
  const act = (method: string, body: object) => () => api.room(method, { room, ...body }).then(reload);
  const unpin = (id: string) => () => api.ask("DELETE", `${notesPath(room)}/${encodeURIComponent(id)}`).then(reload);

  const nameOfPerson = (identity = ""): string =>
    inside?.participants.find((one) => one.identity === identity)?.name || identity;

  const trackItem = (identity: string, track: Track) => (
    <li key={track.sid}>
      <span>{trackName(track)}</span>
      {track.muted ? (
        <StateMark state="muted" />
      ) : (
        <Action
          text={t("mute")}
          label={t("muteOf", { track: trackName(track), identity: nameOfPerson(identity) })}
          work={act("MutePublishedTrack", { identity, track_sid: track.sid, muted: true })}
          showProblem={showProblem}
          needs="moderator"
        />
      )}
    </li>
  );
  const people: Column<Participant>[] = [
    { title: t("name"), value: ({ identity }) => nameOfPerson(identity) },
    { title: t("identity"), value: ({ identity }) => (isMinted(identity) ? "" : identity) },
    stateColumn(t("state"), ({ state }) => nameOf(state, STATES)),
    timeColumn(t("since"), (one) => Number(one.joined_at ?? one.joinedAt ?? 0) * 1_000),
    {
      title: t("tracks"),
      cell: ({ identity, tracks = [] }) =>
        tracks.length > 0 && <ul class="tracks">{tracks.map((track) => trackItem(identity, track))}</ul>,
    },
    {
      cell: ({ identity }) => (
        <Action
          text={t("remove")}
          question={t("reallyRemove")}
          about={nameOfPerson(identity)}
          work={act("RemoveParticipant", { identity })}
          showProblem={showProblem}
          needs="moderator"
        />
      ),
    },
  ];
  const notes: Column<Note>[] = [
    { title: t("note"), value: ({ id }) => id },
    proseColumn(t("text"), ({ text }) => text),
    { title: t("author"), value: ({ author }) => nameOfPerson(author) },
    timeColumn(t("changed"), ({ updatedAt }) => updatedAt),
    {
      cell: ({ id }) => (
        <Action
          text={t("unpin")}
          question={t("reallyUnpin")}
          about={id}
          work={unpin(id)}
          showProblem={showProblem}
          needs="moderator"
        />
      ),
    },
  ];

  const buttons = (
    <div class="actions">
      <RoomAccessLink room={homeRoom(room)} />
      <Action
        text={t("closeRoom")}
        question={t("reallyClose")}
        work={() => api.room("DeleteRoom", { room }).then(closed)}
        showProblem={showProblem}
        needs="moderator"
      />
    </div>
  );
  return (
    <Detail title={title} buttons={buttons} isChosen>
      <Table
        label={t("participants")}
        columns={people}
        rows={inside?.participants}
        rowKey={({ identity }) => identity}
        empty={{ icon: "people", title: t("nobodyIn"), advice: advice("invite") }}
      />
      {inside !== undefined && inside.notes.length > 0 && (
        <Table label={t("pinnedNotes")} columns={notes} rows={inside.notes} rowKey={({ id }) => id} empty={null} />
      )}
    </Detail>
  );
}

async function look(api: Api, room: string): Promise<{ participants: Participant[]; notes: Note[] }> {
  const { participants = [] } = await api.room<{ participants?: Participant[] }>("ListParticipants", { room });
  // A node without a leader cannot list the notes: the roster is shown anyway.
  const pinned = await api.get<Schemas["Notes"]>(notesPath(room)).catch(() => undefined);
  return { participants, notes: pinned?.notes ?? [] };
}

/** Whether Stoa has drawn this identity for the bearer of a link. It then means nothing to a reader. */
function isMinted(identity: string): boolean {
  return /^(?:(?:guest|host)-\w{20}|viewer-\w{16})$/.test(identity);
}

function notesPath(room: string): string {
  return `${roomPath(room)}/notes`;
}

function nameOf(value: string | number | undefined, names: string[]): string {
  return typeof value === "string" ? value.toLowerCase() : (names[value ?? 0] ?? String(value));
}

function trackName({ source, type, width = 0, height = 0 }: Track): string {
  const name = nameOf(source, SOURCES) === "unknown" ? nameOf(type, TYPES) : nameOf(source, SOURCES);
  return width === 0 ? word(name) : `${word(name)} ${width}×${height}`;
}
