// The lists of trunks and of dispatch rules.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { Refusal } from "../../core/api";
import { Dialog } from "../../design/dialog";
import type { Schemas } from "../../schemas";
import { t } from "../../words/console-phone";
import { Action, Field, Mark, options } from "../kit/controls";
import { FormDialog } from "../kit/form-dialog";
import { listed } from "../kit/parts";
import { type TabProps, usePolled } from "../kit/tab";
import { type Column, Table } from "../kit/table";
import { callSip, type DispatchRule, deleteTrunk, listRouting, type Trunk, trunkName } from "./client";
import { DestinationFields, saveRule, saveTrunk, TrunkFields } from "./fields";
import { TestCall } from "./test-call";

const EVERY_MS = 15_000;
const GRANT_MISSING = "1006";

type Props = Pick<TabProps, "api" | "showProblem">;

/** The lists are undefined while they load. */
export interface Routing {
  trunks?: Trunk[];
  rules?: DispatchRule[];
  /** A token may be good for the calls, and not for the trunks. */
  lacksGrant: boolean;
  reload: () => Promise<void>;
}

/** Keeps the trunks and rules up to date. */
export function useRouting({ api, showProblem }: Props): Routing {
  const [lacksGrant, setLacksGrant] = useState(false);
  const showFailure = (problem: unknown): void =>
    problem instanceof Refusal && problem.code === GRANT_MISSING ? setLacksGrant(true) : showProblem(problem);
  const [lists, reload] = usePolled(() => listRouting(api), [], showFailure, lacksGrant ? Infinity : EVERY_MS);
  return { ...lists, lacksGrant, reload };
}

interface TrunksProps extends Props {
  routing: Routing;
  /** The calls, among which a test finds its own. */
  list: Schemas["SipCallList"];
}

/** The trunks, and the rules once they are of use. */
export function Trunks({ api, showProblem, routing, list }: TrunksProps): JSX.Element {
  const { trunks, rules = [], lacksGrant, reload } = routing;
  const [tested, setTested] = useState<Trunk>();
  if (lacksGrant) return <p class="callout">{t("needsGrant")}</p>;

  const inbound = trunks?.filter(({ direction }) => direction === "inbound") ?? [];

  const actions = (trunk: Trunk): JSX.Element => (
    <>
      <Action text={t("test")} about={trunkName(trunk)} work={() => setTested(trunk)} showProblem={showProblem} />
      <FormDialog
        title={t("edit")}
        action={t("save")}
        about={trunkName(trunk)}
        work={(value) => saveTrunk(api, value, trunk).then(reload)}
      >
        <TrunkFields trunk={trunk} />
      </FormDialog>
      <Action
        text={t("delete")}
        about={trunkName(trunk)}
        question={t("deleteSure")}
        work={() => deleteTrunk(api, trunk, rules).then(reload)}
        showProblem={showProblem}
      />
    </>
  );
  const columns: Column<Trunk>[] = [
    { title: t("name"), value: trunkName },
    { title: "ID", value: ({ sipTrunkId }) => sipTrunkId },
    {
      title: t("direction"),
      value: ({ direction }) => t(direction),
      cell: ({ direction }) => <Mark>{t(direction)}</Mark>,
    },
    numberColumn(t("numbers"), numbersText),
    numberColumn(
      t("address"),
      ({ address, allowedAddresses = [] }) => address || allowedAddresses.join(", ") || t("all"),
    ),
    { cell: actions },
  ];

  return (
    <>
      <Table
        label={t("trunks")}
        isTitled
        actions={
          <FormDialog action={t("addTrunk")} look="primary" work={(value) => saveTrunk(api, value).then(reload)}>
            <TrunkFields />
          </FormDialog>
        }
        columns={columns}
        rows={trunks}
        rowKey={({ sipTrunkId }) => sipTrunkId}
        empty={{ icon: "phone", title: t("noTrunks"), advice: t("noTrunksAdvice") }}
      />
      {inbound.length + rules.length > 0 && (
        <Rules api={api} showProblem={showProblem} trunks={inbound} rules={rules} reload={reload} />
      )}
      {tested && (
        <Dialog
          title={t("testOf", { name: trunkName(tested) })}
          content={() => <TestCall api={api} trunk={tested} list={list} />}
          closed={() => setTested(undefined)}
        />
      )}
    </>
  );
}

interface RulesProps extends Props {
  /** The inbound ones. */
  trunks: Trunk[];
  rules: DispatchRule[];
  reload: () => Promise<void>;
}

function Rules({ api, showProblem, trunks, rules, reload }: RulesProps): JSX.Element {
  const names = new Map(trunks.map((trunk) => [trunk.sipTrunkId, trunkName(trunk)]));
  const trunksOf = ({ trunkIds = [] }: DispatchRule): string =>
    listed(trunkIds.map((id) => names.get(id) ?? id)) || t("all");
  const remove = ({ sipDispatchRuleId }: DispatchRule): Promise<void> =>
    callSip(api, "DeleteSIPDispatchRule", { sipDispatchRuleId }).then(reload);

  const choices = new Map(names).set("", t("all"));
  const actions = (rule: DispatchRule): JSX.Element => {
    // A rule may have several trunks, which are then one choice.
    const chosen = rule.trunkIds?.join() ?? "";
    const about = destinationText(rule);
    return (
      <>
        <FormDialog
          title={t("edit")}
          action={t("save")}
          about={about}
          work={(value) => saveRule(api, value, rule).then(reload)}
        >
          <Field label={t("trunk")}>
            <select name="trunk">{options([...new Map(choices).set(chosen, trunksOf(rule))], chosen)}</select>
          </Field>
          <DestinationFields rule={rule} />
        </FormDialog>
        <Action
          text={t("delete")}
          about={about}
          question={t("deleteSure")}
          work={() => remove(rule)}
          showProblem={showProblem}
        />
      </>
    );
  };
  const columns: Column<DispatchRule>[] = [
    { title: t("name"), value: ({ name = "" }) => name },
    { title: "ID", value: ({ sipDispatchRuleId }) => sipDispatchRuleId },
    { title: t("trunk"), value: trunksOf },
    numberColumn(t("numbers"), numbersText),
    { title: t("destination"), value: destinationText },
    {
      title: "PIN",
      value: ({ rule = {} }) => t(Object.values(rule).some((one) => one?.pin) ? "withPin" : "withoutPin"),
    },
    {
      title: t("agent"),
      value: ({ roomConfig }) => listed(roomConfig?.agents?.flatMap(({ agentName }) => agentName || []) ?? []),
    },
    { title: t("recording"), value: ({ roomConfig }) => (roomConfig?.egress ? "✓" : "") },
    { cell: actions },
  ];
  const form = (
    <FormDialog action={t("addRule")} work={(value) => saveRule(api, value).then(reload)}>
      <Field label={t("trunk")}>
        <select name="trunk">{options([...choices])}</select>
      </Field>
      <DestinationFields />
    </FormDialog>
  );

  return (
    <Table
      label={t("rules")}
      isTitled
      actions={form}
      columns={columns}
      rows={rules}
      rowKey={({ sipDispatchRuleId }) => sipDispatchRuleId}
      empty={{ icon: "door", title: t("noRules"), advice: t("noRulesAdvice") }}
    />
  );
}

function numbersText({ numbers = [] }: Trunk | DispatchRule): string {
  return numbers.join(", ") || t("all");
}

function destinationText({ rule }: DispatchRule): string {
  if (rule?.dispatchRuleDirect) return t("theRoom", { room: rule.dispatchRuleDirect.roomName ?? "" });
  return t(rule?.dispatchRuleCallee ? "roomPerNumber" : "roomPerCaller");
}

/** A number keeps its plus in front on a page that runs from right to left. */
export function numberColumn<Row>(title: string, number: (row: Row) => string): Column<Row> {
  return { title, value: number, cell: (row) => <bdi dir="ltr">{number(row)}</bdi> };
}
