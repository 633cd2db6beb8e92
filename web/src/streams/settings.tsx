// The settings of an owned stream: its title, its key, its link, and its end.

import type { JSX, TargetedSubmitEvent } from "preact";
import { ProblemBox } from "../core/preact";
import type { Account } from "../home/account";
import { ConfirmButton } from "../home/confirm";
import { checkTitle } from "../home/title";
import { TransferForm } from "../home/transfer";
import { useWork } from "../home/work";
import { t as home } from "../words/home";
import { t } from "../words/streams";
import { changeStream, type OwnedStream } from "./requests";

interface Props {
  account: Account;
  stream: OwnedStream;
  /** Reads the list of streams again. */
  reload(): Promise<void>;
  close(): void;
}

export function StreamSettings({ account, stream, reload, close }: Props): JSX.Element {
  const { problem, isBusy, run } = useWork();
  const finish = (method: string, rest: string, body?: object): void =>
    run(() => changeStream(account, stream, method, rest, body).then(reload).then(close));

  const save = (event: TargetedSubmitEvent<HTMLFormElement>): void => {
    event.preventDefault();
    finish("PATCH", "", { title: new FormData(event.currentTarget).get("title") });
  };

  return (
    <>
      <form class="home-settings" onSubmit={save}>
        <label class="field">
          <span class="label">{home("title")}</span>
          <input name="title" dir="auto" required defaultValue={stream.title} onInput={checkTitle} />
        </label>
        <ProblemBox problem={problem} />
        <button type="submit" class="primary" aria-busy={isBusy}>
          {home("save")}
        </button>
        <div class="home-actions home-lasting">
          <ConfirmButton
            text={t("replaceKey")}
            warning={t("replaceKeyWarning")}
            confirmed={() => finish("POST", "/key")}
          />
          <ConfirmButton
            text={home("replaceLink")}
            warning={t("replaceLinkWarning")}
            confirmed={() => finish("POST", "/link")}
          />
          <ConfirmButton text={t("deleteStream")} warning={t("deleteWarning")} confirmed={() => finish("DELETE", "")} />
        </div>
      </form>
      {!stream.suspended && (
        <TransferForm account={account} kind="stream" name={stream.stream} transferred={() => reload().then(close)} />
      )}
    </>
  );
}
