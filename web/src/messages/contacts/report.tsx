// The dialog that reports a message or a user to the moderators.

import type { Client, Message } from "@stoa/im";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { limitBytes } from "../../core/length";
import { t as common } from "../../words/common";
import { t } from "../../words/contacts";
import { messageText } from "../format";
import { Button, Field, Note, openSheet, Submit, useWork } from "../kit";
import { REPORT_COMMENT_BYTES_MAX } from "../limits";
import { REASONS } from "../offers";

type Props = { client: Client } & ({ conversation: string; message: Message } | { user: string });

export function openReport(props: Props): void {
  openSheet(t("user" in props ? "reportUser" : "reportMessage"), (close) => <Report {...props} close={close} />);
}

function Report(props: Props & { close: () => void }): JSX.Element {
  const { client, close } = props;
  const accused = "user" in props ? props.user : props.message.sender;
  const [isSent, setSent] = useState(false);
  const { note, submit } = useWork();

  const send = submit(async ({ reason, comment = "", block }) => {
    const subject =
      "user" in props ? { user: accused } : { conversation: props.conversation, seq: String(props.message.seq) };
    await client.rest.ask("POST", "/reports", { ...subject, reason, comment: comment.trim() });
    if (block !== undefined) await client.roster.block(accused, true);
    setSent(true);
    return t("reported");
  });

  return (
    <>
      <form class="find" onSubmit={send} hidden={isSent}>
        <p class="quote" dir="auto">
          {"user" in props ? client.name(accused) : messageText(props.message).slice(0, 200)}
        </p>
        <fieldset>
          <legend class="label">{t("reportReason")}</legend>
          {REASONS.map(([value, key]) => (
            <label key={value} class="check">
              <input type="radio" name="reason" value={value} required />
              {t(key)}
            </label>
          ))}
        </fieldset>
        <Field label={t("reportComment")} note={t("user" in props ? "reportUserHint" : "reportHint")}>
          <textarea name="comment" rows={2} dir="auto" onInput={limitBytes(REPORT_COMMENT_BYTES_MAX)} />
        </Field>
        <label class="check">
          <input type="checkbox" name="block" />
          {t("alsoBlock", { name: client.name(accused) })}
        </label>
        <Submit text={t("sendReport")} look="primary" />
      </form>
      <Note text={note} />
      {isSent && <Button text={common("close")} press={close} />}
    </>
  );
}
