// Telephone: the trunks, the calls under way, why calls were refused, and how the last ones went.

import type { JSX } from "preact";
import { useContext, useState } from "preact/hooks";
import { PREFIX } from "../../core/base";
import { clock } from "../../core/clock";
import { EmptyState } from "../../core/preact";
import type { Schemas } from "../../schemas";
import { t as common } from "../../words/console";
import { t } from "../../words/console-phone";
import { HealthContext } from "../health/line";
import { Action, Mark } from "../kit/controls";
import { shownColumn, timeColumn } from "../kit/format";
import { countColumn, listed, proseColumn } from "../kit/parts";
import { type TabProps, usePolled } from "../kit/tab";
import { type Column, Table } from "../kit/table";
import { type Titles, useRoomTitles } from "../kit/titles";
import { withTrunkNames } from "./client";
import { TraceDialog } from "./trace";
import { numberColumn, Trunks, useRouting } from "./trunks";

type Call = Schemas["SipCallSummary"];
type Refusal = Schemas["RefusedSipCall"];
type Registration = Schemas["SipRegistrationState"];
type Props = Pick<TabProps, "api" | "showProblem"> & { list: Schemas["SipCallList"] };
/** Puts the names of trunks into a text. */
type Named = (text: string) => string;

export function TelephoneTab({ api, showProblem }: TabProps): JSX.Element {
  const [list] = usePolled(() => api.get<Schemas["SipCallList"]>("/v1/sip/calls"), [], showProblem);

  return (
    <section aria-label={common("tabTelephone")}>
      {list?.enabled === false && (
        <div class="surface">
          <EmptyState icon="phone" title={t("off")} advice={t("offAdvice")}>
            <a
              class="primary small"
              href={`${PREFIX}/docs/calls/telephone.html#turn-on-sip`}
              target="_blank"
              rel="noopener"
            >
              {t("offAction")}
            </a>
          </EmptyState>
        </div>
      )}
      {list?.enabled && <Telephone api={api} showProblem={showProblem} list={list} />}
    </section>
  );
}

function Telephone(props: Props): JSX.Element {
  const { api, showProblem, list } = props;
  const routing = useRouting(props);
  const [traced, setTraced] = useState<{ id: string; subject: string }>();
  const named: Named = (text) => withTrunkNames(text, routing.trunks ?? []);

  const traceColumn: Column<Call | Refusal | Registration> = {
    cell: (row) => {
      const subject = "account" in row ? row.account : `${row.from} → ${row.to}`;
      const show = (): void => setTraced({ id: row.id, subject });
      return <Action text={t("messages")} about={subject} work={show} showProblem={showProblem} />;
    },
  };
  const end = list.ended.find(({ id }) => id === traced?.id)?.end ?? undefined;
  const failure = [...list.refused, ...list.registrations].find(({ id }) => id === traced?.id);
  const cause = named((end ?? failure)?.cause ?? "");

  return (
    <>
      <Trunks {...props} routing={routing} />
      <Calls {...props} named={named} traceColumn={traceColumn} />
      {traced && <TraceDialog api={api} {...traced} cause={cause} end={end} closed={() => setTraced(undefined)} />}
    </>
  );
}

interface CallsProps extends Props {
  named: Named;
  traceColumn: Column<Call | Refusal | Registration>;
}

function Calls({ api, list, named, traceColumn }: CallsProps): JSX.Element {
  const { calls, ended, refused, registrations, unreachedNodes } = list;
  const rooms = [...calls, ...ended].map(({ room }) => room);
  const titleOf = useRoomTitles(api, rooms);
  const isCluster = (useContext(HealthContext)?.nodes.length ?? 0) > 1;
  const columns = callColumns(titleOf, named, isCluster);
  const answered = timeColumn<Call>(t("answered"), ({ answeredAt }) => answeredAt ?? undefined);
  const talked = ({ answeredAt, end }: Call): number | undefined =>
    answeredAt && end ? (end.at - answeredAt) / 1_000 : undefined;
  const duration = shownColumn(t("duration"), talked, clock);
  const cause = proseColumn<Call>(t("cause"), ({ end }) => end?.cause);

  return (
    <>
      <List label={t("registrations")} rows={registrations} columns={[...registrationColumns(), traceColumn]} />
      <List label={t("current")} rows={calls} columns={[...columns, answered, traceColumn]} />
      {unreachedNodes.length > 0 && <p class="callout warning">{t("unreached", { nodes: listed(unreachedNodes) })}</p>}
      <List label={t("refused")} rows={refused} columns={[...refusalColumns(named), traceColumn]} />
      <List label={t("ended")} rows={ended} columns={[...columns, duration, cause, traceColumn]} />
    </>
  );
}

/** A table that shows once it has a row. */
function List<Row extends { id: string; beganAt?: number }>(props: {
  label: string;
  rows: Row[];
  columns: Column<NoInfer<Row>>[];
}): JSX.Element | null {
  if (props.rows.length === 0) return null;
  // An INVITE that is repeated after its call has ended gives a second call the same id.
  return <Table {...props} isTitled rowKey={({ id, beganAt = "" }) => `${id} ${beganAt}`} empty={null} />;
}

function registrationColumns(): Column<Registration>[] {
  const state = ({ registered }: Registration): string => t(registered ? "registered" : "unregistered");
  return [
    numberColumn(t("account"), ({ account }) => account),
    {
      title: t("state"),
      value: state,
      cell: (row) => <Mark look={row.registered ? "good" : "bad"}>{state(row)}</Mark>,
    },
    timeColumn(t("time"), ({ at }) => at),
    proseColumn(t("cause"), ({ cause }) => cause),
  ];
}

function callColumns(titleOf: Titles, named: Named, isCluster: boolean): Column<Call>[] {
  return [
    timeColumn(t("time"), ({ beganAt }) => beganAt),
    { title: t("direction"), value: ({ direction }) => t(direction === "inbound" ? "inbound" : "outbound") },
    numberColumn(t("from"), ({ from }) => from),
    numberColumn(t("to"), ({ to }) => to),
    { title: t("trunk"), value: ({ trunk }) => named(trunk) },
    proseColumn(t("room"), ({ room }) => titleOf(room)),
    ...(isCluster ? [countColumn<Call>(t("node"), ({ node }) => node)] : []),
  ];
}

function refusalColumns(named: Named): Column<Refusal>[] {
  return [
    timeColumn(t("time"), ({ at }) => at),
    { title: t("source"), value: ({ source }) => source },
    numberColumn(t("from"), ({ from }) => from),
    numberColumn(t("to"), ({ to }) => to),
    countColumn(t("status"), ({ status }) => status),
    countColumn(t("count"), ({ count }) => count),
    proseColumn(t("cause"), ({ cause }) => named(cause)),
  ];
}
