// The board's dialog: export for everybody; slides, rights and clearing for hosts.

import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { t } from "../words/board";
import type { BoardClient } from "./client";
import { clear, removePage, update } from "./edits";
import { exportJson, exportPng } from "./export";
import type { Edit } from "./replica";
import { addSlides } from "./slides";

interface Props {
  client: BoardClient;
  page: string;
  isScreen: boolean;
  close: () => void;
}

export function Options({ client, page, isScreen, close }: Props): JSX.Element {
  const [board, setBoard] = useState(client.board);
  useEffect(() => client.subscribe(() => setBoard(client.board)), [client]);

  const isHost = client.call.isHost();
  const finish = (edit: Edit): void => {
    client.edit(edit);
    close();
  };
  return (
    <div class="board-options">
      {isHost && !isScreen && <SlidePicker client={client} done={close} />}
      {isHost && (
        <label class="check">
          <input
            type="checkbox"
            name="restricted"
            checked={board.restricted === true}
            onChange={(event) => client.edit(update({ restricted: event.currentTarget.checked }))}
          />
          <span>{t("restrict")}</span>
        </label>
      )}
      {isHost && board.restricted && <p>{t("restrictHint")}</p>}
      {!isScreen && (
        <>
          <button type="button" class="quiet" data-action="png" onClick={() => exportPng(client, page)}>
            {t("exportPng")}
          </button>
          <button type="button" class="quiet" data-action="json" onClick={() => exportJson(client)}>
            {t("exportJson")}
          </button>
        </>
      )}
      {isHost && <SureButton action="clear" label={t("clear")} run={() => finish(clear(page))} />}
      {isHost && !isScreen && board.pages.length > 1 && (
        <SureButton action="remove" label={t("removePage")} run={() => finish(removePage(page))} />
      )}
    </div>
  );
}

function SlidePicker({ client, done }: { client: BoardClient; done: () => void }): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  const [added, setAdded] = useState<number | undefined>(undefined);
  // The upload goes on if the dialog is closed, and must not close another one then.
  const isOpen = useRef(true);
  useEffect(
    () => () => {
      isOpen.current = false;
    },
    [],
  );

  const add = async (files: File[]): Promise<void> => {
    if (files.length === 0) return;
    setAdded(0);
    await addSlides(client, files, setAdded);
    if (isOpen.current) done();
  };
  return (
    <>
      <input
        ref={input}
        type="file"
        accept="application/pdf,image/png,image/jpeg,image/webp,image/gif,image/avif"
        multiple
        hidden
        onChange={(event) => void add([...(event.currentTarget.files ?? [])])}
      />
      <button
        type="button"
        class="quiet"
        data-action="slides"
        aria-live="polite"
        onClick={() => added === undefined && input.current?.click()}
      >
        {added === undefined ? t("addSlides") : t("addingSlide", { number: added + 1 })}
      </button>
    </>
  );
}

/** What cannot be undone takes a second press. */
function SureButton({ action, label, run }: { action: string; label: string; run: () => void }): JSX.Element {
  const [isAsked, setAsked] = useState(false);
  return (
    <button
      type="button"
      class={isAsked ? "quiet board-sure" : "quiet"}
      data-action={action}
      aria-live="polite"
      onClick={isAsked ? run : () => setAsked(true)}
      onBlur={() => setAsked(false)}
    >
      {isAsked ? t("sure") : label}
    </button>
  );
}
