// The form in the settings of a room or a stream that gives it to another account.

import type { JSX, TargetedSubmitEvent } from "preact";
import { useState } from "preact/hooks";
import { ProblemBox } from "../core/preact";
import type { Schemas } from "../schemas";
import { t } from "../words/transfer";
import type { Account } from "./account";
import { NewOwnerField } from "./new_owner";
import { transferRefusal } from "./transfer_refusal";
import { useWork } from "./work";

interface Props {
  account: Account;
  kind: "room" | "stream";
  name: string;
  transferred(): Promise<void>;
}

export function TransferForm({ account, kind, name, transferred }: Props): JSX.Element {
  const { problem, isBusy, run } = useWork();
  const [refusal, setRefusal] = useState<string>();

  const find = async (words: string) => {
    const path = `/v1/people?${new URLSearchParams({ words })}`;
    return (await account.request((api) => api.get<Schemas["FoundPeople"]>(path))).people ?? [];
  };
  const transfer = async (to: string): Promise<void> => {
    setRefusal(undefined);
    try {
      await account.request((api) => api.ask("PUT", `/v1/owned-${kind}s/${name}/owner`, { to }));
    } catch (error) {
      const text = transferRefusal(error);
      if (text === undefined) throw error;
      return setRefusal(text);
    }
    await transferred();
  };
  const submit = (event: TargetedSubmitEvent<HTMLFormElement>): void => {
    event.preventDefault();
    const to = String(new FormData(event.currentTarget).get("to")).trim();
    run(() => transfer(to));
  };

  return (
    <details class="home-lasting">
      <summary>{t("heading")}</summary>
      <form class="home-settings" onSubmit={submit}>
        <p>
          {t(kind)} {t("youLose")}
        </p>
        <NewOwnerField find={find} />
        <ProblemBox problem={refusal === undefined ? problem : { title: refusal, advice: "" }} />
        <button type="submit" class="primary danger" aria-busy={isBusy}>
          {t("transfer")}
        </button>
      </form>
    </details>
  );
}
