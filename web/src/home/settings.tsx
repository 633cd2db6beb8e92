// The settings of an owned room: its title, its schedule, its link, and its end.

import type { JSX, TargetedSubmitEvent } from "preact";
import { useState } from "preact/hooks";
import { ProblemBox } from "../core/preact";
import { t } from "../words/home";
import type { Account, OwnedRoom } from "./account";
import { ConfirmButton } from "./confirm";
import { checkTitle } from "./title";
import { TransferForm } from "./transfer";
import { useWork } from "./work";

const MINUTES_DEFAULT = 60;
const MINUTES_MAX = 24 * 60;

interface Props {
  account: Account;
  room: OwnedRoom;
  /** Reads the list of rooms again. */
  reload(): Promise<void>;
  close(): void;
}

export function RoomSettings({ account, room, reload, close }: Props): JSX.Element {
  const { problem, isBusy, run } = useWork();
  const [isScheduled, setScheduled] = useState(room.schedule != null);
  const change = (method: string, rest: string, body?: object) => account.ask(method, room.room, rest, body);
  const finish = (work: () => Promise<unknown>): void => run(() => work().then(reload).then(close));

  const save = (event: TargetedSubmitEvent<HTMLFormElement>): void => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    const schedule = {
      start: fields.get("start"),
      durationMinutes: Number(fields.get("minutes")),
      timeZone: fields.get("zone"),
      weekly: fields.has("weekly"),
    };
    finish(async () => {
      await change("PATCH", "", { title: fields.get("title") });
      await (isScheduled ? change("PUT", "/schedule", schedule) : change("DELETE", "/schedule"));
    });
  };

  return (
    <>
      <form class="home-settings" onSubmit={save}>
        <label class="field">
          <span class="label">{t("title")}</span>
          <input name="title" dir="auto" required defaultValue={room.title} onInput={checkTitle} />
        </label>
        <label class="check">
          <input
            type="checkbox"
            name="scheduled"
            checked={isScheduled}
            onChange={({ currentTarget }) => setScheduled(currentTarget.checked)}
          />
          {t("scheduled")}
        </label>
        {isScheduled && <ScheduleFields schedule={room.schedule} />}
        <ProblemBox problem={problem} />
        <button type="submit" class="primary" aria-busy={isBusy}>
          {t("save")}
        </button>
        <div class="home-actions home-lasting">
          <ConfirmButton
            text={t("replaceLink")}
            warning={t("replaceLinkWarning")}
            confirmed={() => finish(() => change("POST", "/link"))}
          />
          <ConfirmButton
            text={t("deleteRoom")}
            warning={t("deleteRoomWarning")}
            confirmed={() => finish(() => change("DELETE", ""))}
          />
        </div>
      </form>
      {!room.suspended && (
        <TransferForm account={account} kind="room" name={room.room} transferred={() => reload().then(close)} />
      )}
    </>
  );
}

function ScheduleFields({ schedule }: Pick<OwnedRoom, "schedule">): JSX.Element {
  const zone = schedule?.timeZone ?? Intl.DateTimeFormat().resolvedOptions().timeZone;
  const zones = [...new Set([...Intl.supportedValuesOf("timeZone"), zone])].sort();

  return (
    <>
      <label class="field">
        <span class="label">{t("start")}</span>
        <input
          type="datetime-local"
          name="start"
          required
          min="2000-01-01T00:00"
          max="2200-12-31T23:59"
          defaultValue={schedule?.start ?? nextHour()}
        />
      </label>
      <label class="field">
        <span class="label">{t("minutes")}</span>
        <input
          type="number"
          name="minutes"
          required
          min={1}
          max={MINUTES_MAX}
          defaultValue={String(schedule?.durationMinutes ?? MINUTES_DEFAULT)}
        />
      </label>
      <ZoneSelect zones={zones} first={zone} />
      <label class="check">
        <input type="checkbox" name="weekly" defaultChecked={schedule?.weekly === true} />
        {t("weekly")}
      </label>
    </>
  );
}

function ZoneSelect({ zones, first }: { zones: string[]; first: string }): JSX.Element {
  const [chosen, setChosen] = useState(first);
  return (
    <label class="field">
      <span class="label">{t("timeZone")}</span>
      <select name="zone" dir="ltr" value={chosen} onChange={({ currentTarget }) => setChosen(currentTarget.value)}>
        {zones.map((name) => (
          <option key={name} value={name}>
            {name.replaceAll("_", " ")}
          </option>
        ))}
      </select>
    </label>
  );
}

/** The next full hour in local time, as `datetime-local` writes it. */
function nextHour(): string {
  const later = new Date(Date.now() + 3_600_000);
  const local = new Date(later.getTime() - later.getTimezoneOffset() * 60_000);
  return `${local.toISOString().slice(0, 13)}:00`;
}
