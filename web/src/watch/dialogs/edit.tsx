// A host's form for the stream's details.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { Api, problemOf } from "../../core/api";
import { ProblemBox } from "../../core/preact";
import type { Problem } from "../../core/problem";
import { t } from "../../words/watch-dialogs";
import { type StreamDetails, detailsPath } from "../details";
import type { Place } from "../place";
import { Dialog, Field, Switch } from "./dialog";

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
  const [problem, setProblem] = useState<Problem>();

  const save = async (form: HTMLFormElement): Promise<void> => {
    const startsAt = start === "" ? 0 : new Date(start).getTime();
    try {
      await new Api(token).ask("PUT", detailsPath(place), { title, description, startsAt, chat });
      saved();
      form.closest("dialog")?.close();
    } catch (error) {
      setProblem(problemOf(error));
    }
  };

  return (
    <Dialog title={t("editTitle")} close={close}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          void save(event.currentTarget);
        }}
      >
        <Field label={t("title")}>
          <input
            name="title"
            type="text"
            dir="auto"
            value={title}
            onInput={({ currentTarget }) => setTitle(currentTarget.value)}
          />
        </Field>
        <Field label={t("description")}>
          <textarea
            name="description"
            rows={3}
            dir="auto"
            value={description}
            onInput={({ currentTarget }) => setDescription(currentTarget.value)}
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
        <Switch label={t("chat")} note={t("chatNote")} isOn={chat} set={setChat} />
        <ProblemBox problem={problem} />
        <button type="submit" class="primary">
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
