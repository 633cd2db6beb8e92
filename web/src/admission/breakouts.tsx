// Breakout rooms: the hosts' dialog, and the notice that tells everybody where they are.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { ProblemBox } from "../core/preact";
import { t } from "../words/admission";
import { useAction, useAdmissionState } from "./hooks";
import { type BreakoutRoom, type AdmissionState, nameOf } from "./state";

/** The server's limit. */
const ROOMS_MAX = 50;

type Start = (action: Promise<unknown>) => void;

export function BreakoutNotice({ state }: { state: AdmissionState }): JSX.Element | null {
  const { call, breakouts } = state;
  if (breakouts === undefined || !state.isInBreakout()) return null;

  // Somebody who was reconnecting when the rooms closed has been left behind. The address names the main room.
  if (breakouts.main.room === call.room.name) {
    return (
      <div class="banner admission-banner">
        <span role="status">{t("breakoutsOver")}</span>
        <button type="button" class="primary" onClick={() => location.reload()}>
          {t("backToMain")}
        </button>
      </div>
    );
  }

  const own = breakouts.rooms?.find(({ room }) => room === call.room.name);
  if (own === undefined) return null;
  return (
    <div class="banner admission-banner">
      <span role="status">{t("inBreakout", { room: titleOf(own) })}</span>
      {call.isHost() && (
        <button type="button" class="quiet" onClick={() => state.report(state.moveSelf(breakouts.main.room))}>
          {t("backToMain")}
        </button>
      )}
    </div>
  );
}

export function BreakoutDialog({ state, close }: { state: AdmissionState; close: () => void }): JSX.Element {
  useAdmissionState(state);
  const [problem, start] = useAction();
  const { breakouts } = state;
  const rooms = breakouts?.rooms === undefined ? [] : [breakouts.main, ...breakouts.rooms];

  return (
    <div class="admission-dialog">
      {rooms.length === 0 && <OpeningForm state={state} start={start} />}
      {rooms.map((room) => (
        <RoomSection key={room.room} state={state} room={room} rooms={rooms} start={start} close={close} />
      ))}
      <ProblemBox problem={problem} />
      {rooms.length > 0 && (
        <button type="button" class="primary" onClick={() => start(state.closeBreakouts().then(close))}>
          {t("closeRooms")}
        </button>
      )}
    </div>
  );
}

function OpeningForm({ state, start }: { state: AdmissionState; start: Start }): JSX.Element {
  const [count, setCount] = useState("2");
  const [distribute, setDistribute] = useState(true);
  const submit = (event: Event): void => {
    event.preventDefault();
    start(state.openBreakouts(Number(count), distribute));
  };

  return (
    <form onSubmit={submit}>
      <label class="field">
        <span class="label">{t("roomCount")}</span>
        <input
          type="number"
          name="count"
          required
          min={1}
          max={ROOMS_MAX}
          value={count}
          onInput={({ currentTarget }) => setCount(currentTarget.value)}
        />
      </label>
      <label class="admission-choice">
        <input
          type="checkbox"
          checked={distribute}
          onChange={({ currentTarget }) => setDistribute(currentTarget.checked)}
        />
        {t("distribute")}
      </label>
      <button type="submit" class="primary">
        {t("openRooms")}
      </button>
    </form>
  );
}

interface RoomProps {
  state: AdmissionState;
  room: BreakoutRoom;
  /** Where its people can be moved to. */
  rooms: BreakoutRoom[];
  start: Start;
  close: () => void;
}

function RoomSection({ state, room, rooms, start, close }: RoomProps): JSX.Element {
  const people = state.others(room);

  return (
    <section class="breakout" aria-label={titleOf(room)}>
      <div class="admission-row">
        <h3>
          <bdi>{titleOf(room)}</bdi>
        </h3>
        {room.room === state.call.room.name ? (
          <span class="note">{t("youAreHere")}</span>
        ) : (
          <button
            type="button"
            class="quiet"
            aria-label={t("visitNamed", { room: titleOf(room) })}
            onClick={() => start(state.moveSelf(room.room).then(close))}
          >
            {t("visit")}
          </button>
        )}
      </div>
      {people.length === 0 && <p class="note">{t("nobody")}</p>}
      <ul>
        {people.map((person) => (
          <li class="admission-row" key={person.identity}>
            <bdi>{nameOf(person)}</bdi>
            <select
              aria-label={t("roomOf", { name: nameOf(person) })}
              value={room.room}
              onChange={({ currentTarget }) => start(state.move(person.identity, currentTarget.value))}
            >
              {rooms.map((choice) => (
                <option key={choice.room} value={choice.room}>
                  {titleOf(choice)}
                </option>
              ))}
            </select>
          </li>
        ))}
      </ul>
    </section>
  );
}

function titleOf({ title }: BreakoutRoom): string {
  return title ?? t("mainRoom");
}
