// The tab Operators: who may sign in, and with which role.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { limitBytes } from "../../core/length";
import { addStyle } from "../../core/style";
import { t } from "../../words/operators";
import { Action, Field, Mark, options } from "../kit/controls";
import { FormDialog } from "../kit/form-dialog";
import { timeColumn } from "../kit/format";
import { randomPassword } from "../kit/password";
import { type TabProps, usePolled } from "../kit/tab";
import { type Column, Table } from "../kit/table";
import { isSession } from "../login";
import { type Operator, ROLES, SESSION_PATH, type Session } from "./model";
import css from "./operators.css" with { type: "text" };

const NAME_BYTES_MAX = 254;

const PATH = "/v1/operators";

addStyle(css);

/** A password that was just made. It is shown once. */
interface Issued {
  name: string;
  password: string;
}

/** What stays of a removed operator. */
interface Removal {
  keys: string[];
  laterAdmins: string[];
}

/** The list of operators, and a form that adds one. */
export function OperatorsTab({ api, showProblem }: TabProps): JSX.Element {
  const [operators, reload] = usePolled(
    async () => (await api.get<{ operators?: Operator[] }>(PATH)).operators ?? [],
    [],
    showProblem,
  );
  const [issued, setIssued] = useState<Issued>();
  const [staying, setStaying] = useState("");
  const [own] = usePolled(
    async () => (isSession(api.token) ? (await api.get<Session>(SESSION_PATH)).operator.name : ""),
    [],
    showProblem,
    Infinity,
  );

  const change = async (name: string, body: object): Promise<void> => {
    await api.ask("PATCH", `${PATH}/${encodeURIComponent(name)}`, body);
    await reload();
  };
  const remove = async (name: string): Promise<void> => {
    const { keys, laterAdmins } = await api.ask<Removal>("DELETE", `${PATH}/${encodeURIComponent(name)}`);
    setStaying([...keys, ...laterAdmins].join(", "));
    await reload();
  };
  const add = async (value: (name: string) => string): Promise<void> => {
    const password = randomPassword();
    const { name } = await api.ask<Operator>("POST", PATH, { name: value("name"), role: value("role"), password });
    setIssued({ name, password });
    await reload();
  };
  const resetPassword = async (name: string): Promise<void> => {
    const password = randomPassword();
    await api.ask("PATCH", `${PATH}/${encodeURIComponent(name)}`, { password });
    setIssued({ name, password });
  };

  const actions = ({ name, signIn, disabled }: Operator): JSX.Element => (
    <>
      {/* Resetting one's own would end this session before the new password is read. */}
      {signIn === "password" && own !== undefined && name !== own && (
        <Action
          text={t("resetPassword")}
          about={name}
          question={t("resetSure")}
          work={() => resetPassword(name)}
          showProblem={showProblem}
        />
      )}
      {disabled ? (
        <Action
          text={t("enable")}
          about={name}
          work={() => change(name, { disabled: false })}
          showProblem={showProblem}
        />
      ) : (
        <LossOfRights action={t("disable")} name={name} work={() => change(name, { disabled: true })} />
      )}
      <LossOfRights action={t("remove")} name={name} work={() => remove(name)} />
    </>
  );
  const columns: Column<Operator>[] = [
    { title: t("name"), value: ({ name }) => name },
    {
      title: t("role"),
      value: ({ role }) => t(role),
      cell: (row) => (
        <RoleCell key={row.role} operator={row} showProblem={showProblem} save={(role) => change(row.name, { role })} />
      ),
    },
    { title: t("signsInBy"), value: ({ signIn }) => t(signIn) },
    {
      title: t("state"),
      value: stateText,
      cell: (row) => <Mark look={row.disabled ? "bad" : row.sessions ? "good" : "neutral"}>{stateText(row)}</Mark>,
    },
    timeColumn(t("lastSignIn"), ({ signedInAt }) => signedInAt),
    { cell: actions },
  ];

  const form = (
    <FormDialog action={t("add")} work={add} look="primary">
      <Field label={t("name")}>
        <input
          name="name"
          required
          onInput={limitBytes(NAME_BYTES_MAX)}
          dir="auto"
          autocomplete="off"
          spellcheck={false}
          autocapitalize="none"
        />
      </Field>
      <Field label={t("role")}>
        <select name="role">{roleOptions()}</select>
      </Field>
    </FormDialog>
  );

  return (
    <section aria-label={t("operators")}>
      <div role="status">
        {staying && <p class="callout">{t("staying", { names: staying })}</p>}
        {issued && (
          <p class="issued callout good">
            {t("issued", { name: issued.name })} <code dir="ltr">{issued.password}</code>
          </p>
        )}
      </div>
      <Table
        label={t("operators")}
        columns={columns}
        rows={operators}
        rowKey={({ name }) => name}
        empty={{ icon: "lock", title: t("noOperators"), advice: t("noOperatorsAdvice") }}
        actions={form}
      />
      <dl class="roles surface note">
        {ROLES.map((role) => (
          <div key={role}>
            <dt>{t(role)}</dt>
            <dd>{t(`${role}May`)}</dd>
          </div>
        ))}
      </dl>
      <p class="about">{t("changesEndSessions")}</p>
    </section>
  );
}

/** A button that takes rights from an operator, after a dialog has said what ends with them. */
function LossOfRights({ action, name, work }: { action: string; name: string; work: () => unknown }): JSX.Element {
  return (
    <FormDialog action={action} about={name} look="danger" work={work}>
      <p>{t("lossWarning", { name })}</p>
    </FormDialog>
  );
}

/** A role is saved by a press of its own: arrow keys change a list at each step. */
function RoleCell({
  operator,
  save,
  showProblem,
}: {
  operator: Operator;
  save: (role: string) => Promise<void>;
  showProblem: TabProps["showProblem"];
}): JSX.Element {
  const [chosen, setChosen] = useState<string>(operator.role);
  if (operator.signIn === "oidc") return <>{t(operator.role)}</>;
  const rise = ROLES.findIndex((role) => role === chosen) - ROLES.indexOf(operator.role);

  return (
    <div class="role-choice">
      <select
        aria-label={t("roleOf", { name: operator.name })}
        value={chosen}
        onChange={(event) => setChosen(event.currentTarget.value)}
      >
        {roleOptions()}
      </select>
      {rise < 0 && <LossOfRights action={t("save")} name={operator.name} work={() => save(chosen)} />}
      {rise > 0 && <Action text={t("save")} work={() => save(chosen)} showProblem={showProblem} />}
    </div>
  );
}

function roleOptions(): JSX.Element[] {
  return options(ROLES.map((role) => [role, t(role)]));
}

function stateText({ disabled, sessions }: Operator): string {
  return t(disabled ? "disabled" : sessions ? "signedIn" : "signedOut");
}
