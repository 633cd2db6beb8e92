// A host's form for the stream's details.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { Api, problemOf } from "../../core/api";
import { checkBytes } from "../../core/length";
import { ProblemBox } from "../../core/preact";
import type { Problem } from "../../core/problem";
import { t } from "../../words/watch-dialogs";
import { type StreamDetails, detailsPath } from "../details";
import type { Place } from "../place";
import { posterPath, posterUrl } from "../poster";
import { Dialog, Field, Switch } from "./dialog";
import { type PosterChoice, PosterField } from "./poster_field";

const TITLE_BYTES_MAX = 256;
const DESCRIPTION_BYTES_MAX = 2_048;
const GIFT_URL_BYTES_MAX = 1_024;

interface Props {
  place: Place;
  details: StreamDetails;
  token: string;
  saved: () => void;
  close: () => void;
}

export function Edit({ place, details, token, saved, close }: Props): JSX.Element {
  const [title, setTitle] = useState(details.title);
  const [description, setDescription] = useState(details.description);
  const [start, setStart] = useState(localTime(details.startsAt));
  const [chat, setChat] = useState(details.chat);
  const [giftUrl, setGiftUrl] = useState(details.giftUrl);
  const [poster, setPoster] = useState<PosterChoice>("present");
  const [problem, setProblem] = useState<Problem>();
  const [isSaving, setSaving] = useState(false);

  const save = async (form: HTMLFormElement): Promise<void> => {
    const startsAt = start === "" ? 0 : new Date(start).getTime();
    // An absent field stays as it is.
    const gifts = giftUrl === details.giftUrl ? {} : { giftUrl };
    const api = new Api(token);
    setSaving(true);
    try {
      await api.ask("PUT", detailsPath(place), { title, description, startsAt, chat, ...gifts });
      if (poster instanceof Blob) await api.raw("PUT", posterPath(place), {}, poster);
      else if (poster === "none" && details.poster !== "") await api.ask("DELETE", posterPath(place));
      form.closest("dialog")?.close();
    } catch (error) {
      setProblem(problemOf(error));
    }
    setSaving(false);
    saved();
  };

  return (
    <Dialog title={t("editTitle")} close={close}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (!isSaving) void save(event.currentTarget);
        }}
      >
        <Field label={t("title")}>
          <input
            name="title"
            type="text"
            dir="auto"
            value={title}
            onInput={({ currentTarget }) => {
              checkBytes(currentTarget, TITLE_BYTES_MAX);
              setTitle(currentTarget.value);
            }}
          />
        </Field>
        <Field label={t("description")}>
          <textarea
            name="description"
            rows={3}
            dir="auto"
            value={description}
            onInput={({ currentTarget }) => {
              checkBytes(currentTarget, DESCRIPTION_BYTES_MAX);
              setDescription(currentTarget.value);
            }}
          />
        </Field>
        <Field label={t("startsAt")}>
          <input
            name="start"
            type="datetime-local"
            value={start}
            onInput={({ currentTarget }) => setStart(currentTarget.value)}
          />
        </Field>
        <PosterField
          presentUrl={details.poster === "" ? undefined : posterUrl(place, details.poster)}
          choice={poster}
          choose={setPoster}
        />
        <Switch label={t("chat")} note={t("chatNote")} isOn={chat} set={setChat} />
        <Field label={t("giftUrl")}>
          <input
            name="giftUrl"
            type="url"
            dir="ltr"
            pattern="[Hh][Tt][Tt][Pp][Ss]://.+"
            placeholder="https://"
            title={t("giftUrlNote")}
            value={giftUrl}
            onInput={({ currentTarget }) => {
              checkBytes(currentTarget, GIFT_URL_BYTES_MAX);
              setGiftUrl(currentTarget.value);
            }}
          />
          <span class="note">{t("giftUrlNote")}</span>
        </Field>
        <ProblemBox problem={problem} />
        <button type="submit" class="primary" aria-busy={isSaving}>
          {t("save")}
        </button>
      </form>
    </Dialog>
  );
}

/** A time as the value of a `datetime-local` field; empty for 0. */
function localTime(at: number): string {
  if (at === 0) return "";
  const offsetMs = new Date(at).getTimezoneOffset() * 60_000;
  return new Date(at - offsetMs).toISOString().slice(0, "2026-01-01T00:00".length);
}
