// SMS signatures and templates: write, approve, refuse, delete.

import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { limitBytes } from "../core/length";
import type { Schemas } from "../schemas";
import { t } from "../words/console-tabs";
import { Action, Field, Form, options } from "./kit/controls";
import { timeColumn } from "./kit/format";
import { readPage } from "./kit/pages";
import { Detail, facts, proseColumn } from "./kit/parts";
import { stateColumn, word, wordChoices } from "./kit/states";
import { type ShowProblem, usePolled } from "./kit/tab";
import { type Column, Table } from "./kit/table";
import { channelChoices, channelOf, type PaneProps } from "./sms-parts";

const ID_BYTES_MAX = 64;
const LANGUAGE_BYTES_MAX = 35;

const KINDS = ["notice", "code", "marketing"];

/** A signature, or with a kind a template. */
type Item = Schemas["SmsSignature"] & Schemas["SmsTemplate"];

export function ReviewPane(props: PaneProps): JSX.Element {
  return (
    <>
      <ReviewList {...props} name="signatures" />
      <ReviewList {...props} name="templates" />
    </>
  );
}

function ReviewList({ api, showProblem, name }: PaneProps & { name: "signatures" | "templates" }): JSX.Element {
  const hasKinds = name === "templates";
  const [page, reload] = usePolled(() => readPage<Item>(api, `/v1/sms/${name}`, name), [name], showProblem);
  const items = page && [...page.rows].sort((a, b) => Number(b.status === "waiting") - Number(a.status === "waiting"));
  const [refusing, setRefusing] = useState<string>();
  const editor = useRef<HTMLFormElement>(null);
  const path = (id: string) => `/v1/sms/${name}/${encodeURIComponent(id)}`;

  const review = async (id: string, status: string, reason = "") => {
    await api.ask("POST", `${path(id)}/review`, { status, reason });
    setRefusing(undefined);
    await reload();
  };
  const save = async (value: (name: string) => string, form: HTMLFormElement) => {
    const channel = value("channel");
    // The form has no field for the carriers' ids, and must not erase them.
    const template = {
      kind: value("kind"),
      channel,
      language: channel === "voice" ? value("language") : "",
      carrierIds: items?.find(({ id }) => id === value("item"))?.carrierIds ?? {},
    };
    await api.ask("PUT", path(value("item")), { text: value("text"), ...(hasKinds ? template : {}) });
    form.reset();
    await reload();
  };
  const buttons = (item: Item) => (
    <>
      {item.status !== "approved" && (
        <Action
          text={t("approve")}
          about={item.id}
          work={() => review(item.id, "approved")}
          showProblem={showProblem}
        />
      )}
      {item.status !== "refused" && (
        <Action text={t("refuse")} about={item.id} work={() => setRefusing(item.id)} showProblem={showProblem} />
      )}
      <Action text={t("edit")} about={item.id} work={() => fill(editor.current, item)} showProblem={showProblem} />
      <Action
        text={t("delete")}
        question={t("reallyDelete")}
        about={item.id}
        work={() => api.ask("DELETE", path(item.id)).then(reload)}
        showProblem={showProblem}
      />
    </>
  );

  return (
    <Detail title={t(name)}>
      <Table
        label={t(name)}
        columns={[...columns(hasKinds), { cell: buttons }]}
        rows={items}
        rowKey={({ id }) => id}
        empty={t(hasKinds ? "noTemplates" : "noSignatures")}
      />
      {refusing !== undefined && (
        <RefusalForm
          key={refusing}
          id={refusing}
          action={t(hasKinds ? "refuseTemplate" : "refuseSignature")}
          refuse={(reason) => review(refusing, "refused", reason)}
          keep={() => setRefusing(undefined)}
          showProblem={showProblem}
        />
      )}
      <Form
        action={t(hasKinds ? "saveTemplate" : "saveSignature")}
        work={save}
        showProblem={showProblem}
        formRef={editor}
      >
        <Field label={t("id")}>
          <input
            name="item"
            required
            onInput={limitBytes(ID_BYTES_MAX)}
            placeholder={hasKinds ? "parcel" : "default"}
            autocapitalize="none"
            autocomplete="off"
            spellcheck={false}
          />
        </Field>
        {hasKinds && (
          <Field label={t("kind")}>
            <select name="kind">{options(wordChoices(KINDS))}</select>
          </Field>
        )}
        {hasKinds && (
          <Field label={t("channel")}>
            <select name="channel">{options(channelChoices())}</select>
          </Field>
        )}
        {hasKinds && (
          <Field label={t("spokenLanguage")}>
            <input
              name="language"
              onInput={limitBytes(LANGUAGE_BYTES_MAX)}
              placeholder="en-US"
              autocapitalize="none"
              autocomplete="off"
              spellcheck={false}
            />
          </Field>
        )}
        <Field label={t("text")}>
          {hasKinds ? (
            <textarea name="text" required dir="auto" rows={2} placeholder={t("templateExample", { first: "{1}" })} />
          ) : (
            <input name="text" required dir="auto" autocomplete="off" />
          )}
        </Field>
      </Form>
    </Detail>
  );
}

interface RefusalProps {
  id: string;
  action: string;
  refuse: (reason: string) => Promise<void>;
  keep: () => void;
  showProblem: ShowProblem;
}

function RefusalForm({ id, action, refuse, keep, showProblem }: RefusalProps): JSX.Element {
  const reason = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => reason.current?.focus(), []);

  return (
    <Form
      action={action}
      work={(value) => refuse(value("reason"))}
      showProblem={showProblem}
      after={<Action text={t("cancel")} work={keep} showProblem={showProblem} />}
    >
      <Field label={t("reasonForRefusing", { id })}>
        <input ref={reason} name="reason" required dir="auto" autocomplete="off" />
      </Field>
    </Form>
  );
}

function columns(hasKinds: boolean): Column<Item>[] {
  return [
    { title: t("id"), value: ({ id }) => id },
    ...(hasKinds ? [{ title: t("kind"), value: ({ kind = "" }: Item) => word(kind) }] : []),
    ...(hasKinds
      ? [{ title: t("channel"), value: ({ channel, language }: Item) => facts(channelOf(channel), language) }]
      : []),
    proseColumn(t("text"), ({ text }) => text),
    stateColumn(t("status"), ({ status }) => status),
    proseColumn(t("reason"), ({ reason }) => reason),
    timeColumn(t("changed"), ({ updatedAt }) => updatedAt),
  ];
}

/** Puts an item into the form, and the focus on its text. */
function fill(form: HTMLFormElement | null, { id, kind = "notice", channel = "sms", language = "", text }: Item): void {
  const field = (name: string) => form?.querySelector<HTMLInputElement>(`[name=${name}]`);
  for (const [name, value] of Object.entries({ item: id, kind, channel, language, text }))
    Object.assign(field(name) ?? {}, { value });
  field("text")?.focus();
}
