// Bans of streams and of their viewers.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Api } from "../../core/api";
import type { Schemas } from "../../schemas";
import { t as advice } from "../../words/console-advice";
import { t } from "../../words/console-tabs";
import { Action, Field, options } from "../kit/controls";
import { FormDialog } from "../kit/form-dialog";
import { shownColumn, time, timeColumn } from "../kit/format";
import { usePager } from "../kit/pages";
import { Detail, proseColumn, shortColumn } from "../kit/parts";
import { HOUR_MS } from "../kit/range";
import type { ShowProblem } from "../kit/tab";
import { type Column, Table } from "../kit/table";
import { streamPath } from "./model";
import { type StreamProps, viewerKinds } from "./parts";

/** The choices of the form that ban the stream, each with whether that covers its recorded past. */
const STREAM_KINDS = new Map([
  ["", false],
  ["past", true],
]);

/** The end of a ban that lasts until it is lifted: the year 9999. */
const UNTIL_LIFTED = 253_402_300_799_999;

type Ban = Schemas["StreamBan"];

/** A stream, or with `viewer` or `address` some of its viewers. */
type Banned = Pick<Ban, "stream" | "viewer" | "address" | "coversRecordings">;

/** The bans of all streams, or those of one with a form for more. */
export function Bans({
  api,
  showProblem,
  stream,
}: {
  api: Api;
  showProblem: ShowProblem;
  stream?: string;
}): JSX.Element {
  const list = usePager<Ban>(api, showProblem, "/v1/stream-bans", "bans", { stream: stream ?? "" }, "cursor");
  const columns: Column<Ban>[] = [
    shortColumn(
      t("stream"),
      (ban) => ban.stream,
      (ban) => `#live/${ban.stream}`,
    ),
    shortColumn(t("banned"), bannedText),
    timeColumn(t("since"), ({ createdAt }) => createdAt),
    shownColumn(
      t("until"),
      ({ until }) => until,
      (until) => (until === UNTIL_LIFTED ? t("untilLifted") : time(until)),
    ),
    proseColumn(t("reason"), ({ reason }) => reason),
    {
      cell: (ban) => (
        <Action
          text={t("lift")}
          about={bannedText(ban)}
          work={() => api.ask("DELETE", banPath(ban)).then(list.reload)}
          showProblem={showProblem}
          needs="moderator"
        />
      ),
    },
  ];

  return (
    <Detail
      title={t("bans")}
      buttons={
        stream !== undefined && <BanForm api={api} showProblem={showProblem} stream={stream} banned={list.reload} />
      }
    >
      <Table
        label={t("bans")}
        columns={columns}
        rows={list.rows}
        rowKey={banPath}
        empty={{ icon: "check", title: t("noBans"), advice: advice("bans") }}
      />
      {list.buttons}
    </Detail>
  );
}

function BanForm({ api, stream, banned }: StreamProps & { banned: () => Promise<void> }): JSX.Element {
  const lengths: [string, string][] = [
    ["", t("untilLifted")],
    ["1", t("anHour")],
    ...[1, 7, 90].map((count): [string, string] => [String(24 * count), t("dayCount", { count })]),
  ];

  const ban = async (value: (name: string) => string) => {
    const coversRecordings = STREAM_KINDS.get(value("kind"));
    const whom = coversRecordings === undefined ? { stream, [value("kind")]: value("viewer") } : { stream };
    await api.ask("PUT", banPath(whom), {
      until: value("hours") === "" ? UNTIL_LIFTED : Date.now() + Number(value("hours")) * HOUR_MS,
      reason: value("reason"),
      coversRecordings,
    });
    await banned();
  };
  return (
    <FormDialog action={t("ban")} look="danger" work={ban} needs="moderator">
      <BannedFields />
      <Field label={t("forHowLong")}>
        <select name="hours">{options(lengths)}</select>
      </Field>
      <Field label={t("reason")}>
        <input name="reason" dir="auto" />
      </Field>
    </FormDialog>
  );
}

function BannedFields(): JSX.Element {
  const [isOfPublishers, setOfPublishers] = useState(false);
  return (
    <>
      <Field label={t("whom")}>
        <select name="kind" onChange={(event) => setOfPublishers(STREAM_KINDS.has(event.currentTarget.value))}>
          {options([...viewerKinds(), ["past", t("streamWithPast")], ["", t("streamsPublishers")]])}
        </select>
      </Field>
      <Field label={t("labelOrAddress")}>
        <input name="viewer" required disabled={isOfPublishers} autocapitalize="none" />
      </Field>
    </>
  );
}

function banPath({ stream, viewer, address }: Banned): string {
  if (viewer !== undefined) return `${streamPath(stream)}/viewers/ban?${new URLSearchParams({ viewer })}`;
  if (address !== undefined) return `${streamPath(stream)}/viewers/ban?${new URLSearchParams({ address })}`;
  return `${streamPath(stream)}/ban`;
}

function bannedText({ viewer, address, coversRecordings }: Banned): string {
  if (coversRecordings) return t("streamWithPast");
  if (viewer !== undefined) return t("viewerNamed", { name: viewer });
  return address === undefined ? t("streamsPublishers") : t("viewersAt", { address });
}
