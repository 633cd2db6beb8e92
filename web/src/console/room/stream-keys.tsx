// A room's stream keys, with which an encoder such as OBS sends into it. The API calls each an ingress.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Api } from "../../core/api";
import { limitBytes } from "../../core/length";
import { NAME_BYTES_MAX } from "../../core/options";
import type { Schemas } from "../../schemas";
import { t as advice } from "../../words/console-advice";
import { t } from "../../words/console-share";
import { Action, Field } from "../kit/controls";
import { CopyField, Handout } from "../kit/copy-field";
import { FormDialog } from "../kit/form-dialog";
import { timeColumn } from "../kit/format";
import { Detail } from "../kit/parts";
import { stateColumn } from "../kit/states";
import { usePolled } from "../kit/tab";
import { type Column, Table } from "../kit/table";
import { type RoomProps, roomPath } from "./model";

type Ingress = Schemas["Ingress"] & { id: string };

/** Lists, creates and deletes them. A key is shown only on request, since operators share their screens. */
export function StreamKeys({ api, showProblem, room }: RoomProps): JSX.Element {
  const path = `${roomPath(room)}/ingress`;
  const [keys, reload] = usePolled(() => loadKeys(api, path), [room], showProblem);
  const [shownId, setShownId] = useState<string>();
  const shown = keys?.find(({ id }) => id === shownId);

  const create = async (value: (name: string) => string): Promise<void> => {
    const { id } = await api.ask<Ingress>("POST", path, { name: value("name") });
    setShownId(id);
    await reload();
  };
  const buttons = (key: Ingress): JSX.Element => (
    <>
      {/* What arrives by RTMP is also a live stream of its own. */}
      {key.stream !== undefined && (
        <a class="quiet small" href={`#live/${key.stream}`} aria-description={nameOf(key)}>
          {t("watchPage")}
        </a>
      )}
      <Action
        text={t(key === shown ? "hideKey" : "showKey")}
        about={nameOf(key)}
        work={() => setShownId(key === shown ? undefined : key.id)}
        showProblem={showProblem}
      />
      <Action
        text={t("delete")}
        question={t("reallyDelete")}
        about={nameOf(key)}
        work={() => api.ask("DELETE", `${path}/${key.id}`).then(reload)}
        showProblem={showProblem}
      />
    </>
  );
  const columns: Column<Ingress>[] = [
    { title: t("nameInCall"), value: nameOf },
    stateColumn(t("state"), ({ enabled, state = "waiting" }) => (enabled ? state : "disabled")),
    timeColumn(t("created"), ({ createdAt }) => createdAt),
    { cell: buttons },
  ];

  const dialog = (
    <FormDialog action={t("createKey")} work={create}>
      <Field label={t("nameInCall")}>
        <input name="name" required dir="auto" autocomplete="off" onInput={limitBytes(NAME_BYTES_MAX)} />
      </Field>
    </FormDialog>
  );

  return (
    <Detail title={t("streamKeys")} buttons={dialog}>
      <p class="about">{t("streamKeysAbout")}</p>
      {shown && <KeyHandout key={shown.id} {...shown} />}
      <Table
        label={t("streamKeys")}
        columns={columns}
        rows={keys}
        rowKey={({ id }) => id}
        empty={{ icon: "lock", title: t("noKeys"), advice: advice("streamKeys") }}
      />
      {keys
        ?.filter(({ fault }) => fault)
        .map((key) => (
          <p key={key.id} class="callout warning">
            <bdi>{nameOf(key)}</bdi>: {key.fault}
          </p>
        ))}
    </Detail>
  );
}

function KeyHandout({ url = "", streamKey, input }: Ingress): JSX.Element {
  // The node cannot decrypt a key whose API key was removed.
  if (streamKey === undefined) return <p class="callout warning">{t("keyUnreadable")}</p>;

  return (
    <Handout note={t(input === "whip" ? "whipKeyNote" : "keyNote")}>
      <CopyField label={t("server")} value={url} />
      <CopyField label={t("streamKey")} value={streamKey} />
    </Handout>
  );
}

/** The ingresses that an encoder sends to. The others play a stream or a URL, and have no key. */
async function loadKeys(api: Api, path: string): Promise<Ingress[]> {
  const { ingresses = [] } = await api.get<{ ingresses?: Ingress[] }>(path);
  return ingresses.filter(({ input }) => input === "rtmp" || input === "whip");
}

function nameOf({ name, identity, id }: Ingress): string {
  return name ?? identity ?? id;
}
