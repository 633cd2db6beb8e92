// An asset's name and other details, and what the parts of its page are given.

import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import type { Api } from "../../core/api";
import { t } from "../../words/console-tabs";
import { Field, Form } from "../kit/controls";
import type { ShowProblem } from "../kit/tab";
import { categoryOptions, useCategories } from "./categories";
import type { Asset } from "./model";
import { splitTags } from "./tags";

export interface AssetProps {
  api: Api;
  showProblem: ShowProblem;
  asset: Asset;
  /** Loads the asset again. */
  changed: () => Promise<void>;
}

/** Name, description, tags, category and expiry. It is filled once, so typing is not lost. */
export function DetailsForm({ api, showProblem, asset, changed }: AssetProps): JSX.Element | null {
  const [categories] = useCategories(api, showProblem);
  const [first] = useState({
    name: asset.name,
    description: asset.description,
    tags: asset.tags.join(", "),
    category: asset.category ?? "",
    expiresAt: localTime(asset.expiresAt),
  });
  const saved = useRef<Record<string, string>>({ ...first }).current;
  const [isSaved, setSaved] = useState(false);
  if (categories === undefined) return null;

  const save = async (value: (name: string) => string) => {
    // Others may have changed the rest.
    const edited = Object.keys(first).filter((name) => value(name) !== saved[name]);
    await api.ask(
      "PATCH",
      `/v1/assets/${asset.id}`,
      Object.fromEntries(edited.map((name) => [name, inRequest(name, value(name), asset.tags)])),
    );
    for (const name of edited) saved[name] = value(name);
    await changed();
    setSaved(true);
  };
  const edit = { onInput: () => setSaved(false) };

  return (
    <Form
      action={t("save")}
      work={save}
      showProblem={showProblem}
      isUpright
      after={
        <span class="about" role="status">
          {isSaved && t("saved")}
        </span>
      }
    >
      <Field label={t("name")}>
        <input name="name" dir="auto" defaultValue={first.name} {...edit} />
      </Field>
      <Field label={t("description")}>
        <textarea name="description" rows={3} dir="auto" defaultValue={first.description} {...edit} />
      </Field>
      <Field label={t("tagsWithCommas")}>
        <input name="tags" dir="auto" defaultValue={first.tags} {...edit} />
      </Field>
      <Field label={t("category")}>
        <select name="category" {...edit}>
          {categoryOptions(categories, t("none"), first.category)}
        </select>
      </Field>
      <Field label={t("deletedAt")}>
        <input name="expiresAt" type="datetime-local" defaultValue={first.expiresAt} {...edit} />
      </Field>
    </Form>
  );
}

/** A field of the form as the API takes it. */
function inRequest(name: string, value: string, tags: readonly string[]): string | string[] {
  if (name === "tags") return splitTags(value, tags);
  return name === "expiresAt" && value !== "" ? new Date(value).toISOString() : value;
}

/** As a field for date and time has it. */
function localTime(timestamp: string | undefined): string {
  if (timestamp === undefined) return "";
  const time = new Date(timestamp);
  return new Date(time.getTime() - time.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}
