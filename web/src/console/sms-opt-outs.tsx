// Numbers that get no SMS but codes.

import type { JSX } from "preact";
import type { Schemas } from "../schemas";
import { t } from "../words/console-tabs";
import { Action, Field, Form } from "./kit/controls";
import { timeColumn } from "./kit/format";
import { MORE_ROWS, readPage, useLongList, withQuery } from "./kit/pages";
import { type Column, Table } from "./kit/table";
import { type PaneProps, PhoneInput } from "./sms-parts";

const PATH = "/v1/sms/opt-outs";

type OptOut = Schemas["SmsOptOut"];

export function OptOutsPane({ api, showProblem }: PaneProps): JSX.Element {
  const list = useLongList(
    (after) => readPage<OptOut>(api, withQuery(PATH, { limit: MORE_ROWS, after }), "optOuts"),
    [],
    showProblem,
  );
  const add = async (value: (name: string) => string, form: HTMLFormElement) => {
    await api.ask("POST", PATH, { number: value("number") });
    form.reset();
    await list.reload();
  };
  const remove = (id: string) => () => api.ask("DELETE", `${PATH}/${encodeURIComponent(id)}`).then(list.reload);
  const columns: Column<OptOut>[] = [
    { title: t("phoneNumber"), value: ({ number }) => number },
    { title: t("optedOutBy"), value: ({ source }) => t(source === "reply" ? "byReply" : "byBackEnd") },
    timeColumn(t("since"), ({ since }) => since),
    {
      cell: ({ id, number }) => (
        <Action
          text={t("remove")}
          question={t("reallySendAgain")}
          about={number}
          work={remove(id)}
          showProblem={showProblem}
        />
      ),
    },
  ];

  return (
    <>
      <Form action={t("add")} work={add} showProblem={showProblem}>
        <Field label={t("phoneNumber")}>
          <PhoneInput name="number" required />
        </Field>
      </Form>
      <Table label={t("optOuts")} columns={columns} rows={list.rows} rowKey={({ id }) => id} empty={t("noOptOuts")} />
      {list.buttons}
    </>
  );
}
