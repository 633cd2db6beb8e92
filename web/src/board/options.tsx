// The board's dialog: export for everybody; rights and clearing for hosts.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { t } from "../words/board";
import type { BoardClient } from "./client";
import { clear, removePage, update } from "./edits";
import { exportJson, exportPdf, exportPng } from "./export";
import type { Edit } from "./replica";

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
      {isHost && (
        <label class="check">
          <input
            type="checkbox"
            name="restricted"
            checked={client.isRestricted}
            disabled={client.call.meeting().onlyHostsDraw === true}
            onChange={(event) => client.edit(update({ restricted: event.currentTarget.checked }))}
          />
          <span>{t("restrict")}</span>
        </label>
      )}
      {isHost && client.isRestricted && <p>{t("restrictHint")}</p>}
      {!isScreen && <Exports client={client} page={page} />}
      {isHost && <SureButton action="clear" label={t("clear")} run={() => finish(clear(page))} />}
      {isHost && !isScreen && board.pages.length > 1 && (
        <SureButton action="remove" label={t("removePage")} run={() => finish(removePage(page))} />
      )}
    </div>
  );
}

/** An export goes on if the dialog is closed. */
function Exports({ client, page }: Pick<Props, "client" | "page">): JSX.Element {
  const [number, setNumber] = useState<number | undefined>(undefined);
  const [hasFailed, setFailed] = useState(false);
  const attempt = (saving: Promise<void>): Promise<void> => {
    setFailed(false);
    return saving.catch(() => {
      // The dialog covers notices, but it may be closed by now.
      setFailed(true);
      client.call.say(t("notSaved"));
    });
  };
  const savePdf = async (): Promise<void> => {
    if (number !== undefined) return;
    await attempt(exportPdf(client, setNumber));
    setNumber(undefined);
  };
  return (
    <>
      <button type="button" class="quiet" data-action="pdf" aria-live="polite" onClick={savePdf}>
        {number === undefined ? t("exportPdf") : t("savingPage", { number })}
      </button>
      <button type="button" class="quiet" data-action="png" onClick={() => attempt(exportPng(client, page))}>
        {t("exportPng")}
      </button>
      <button type="button" class="quiet" data-action="json" onClick={() => exportJson(client)}>
        {t("exportJson")}
      </button>
      {hasFailed && <p role="alert">{t("notSaved")}</p>}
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
