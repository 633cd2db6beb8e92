// The card of a call that rings. It is no modal dialog: who is writing a message must not answer with the next Enter.

import type { Call, Client } from "@stoa/im";
import { type JSX, render } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Icon } from "../../core/preact";
import { t } from "../../words/contacts";
import { failureText } from "../failure";
import { Avatar, Note, useClient } from "../kit";
import { ring } from "./ringtone";
import { openCall } from "./tab";

/** The call is over, or another device was first. */
const TOO_LATE = [1013, 3010];

/** Shows in `parent` whatever rings from now on. What is returned ends that. */
export function showRinging(parent: HTMLElement, client: Client, open: (id: string) => void): () => void {
  render(<Ringing client={client} open={open} />, parent);
  return () => render(null, parent);
}

interface Props {
  client: Client;
  open: (id: string) => void;
}

function Ringing({ client, open }: Props): JSX.Element | null {
  useClient(client, "calls", "people", "group");
  const [call] = client.calls.ringing();
  return call === undefined ? null : (
    <RingingCall key={`${call.conversation} ${call.seq}`} client={client} open={open} call={call} />
  );
}

function RingingCall({ client, open, call }: Props & { call: Call }): JSX.Element {
  const [failure, setFailure] = useState("");
  useEffect(ring, []);

  const { conversation, caller, video } = call;
  const { group } = client.conversation(conversation);
  const answer = (): void => {
    const fail = (error: { code?: number }) =>
      setFailure(TOO_LATE.includes(error.code ?? 0) ? t("answeredElsewhere") : failureText(error));
    openCall(client, () => client.calls.answer(conversation)).then(() => open(conversation), fail);
  };
  // If the server does not hear of it, the call is missed instead.
  const decline = (): void => void client.calls.decline(conversation).catch(() => {});

  return (
    <section class="ringing" aria-label={t("incomingCall")}>
      <Avatar client={client} user={caller} />
      <div class="person" role="alert">
        <bdi class="talk-name">{client.name(caller)}</bdi>
        <span class="talk-line">{t(video === true ? "incomingVideoCall" : "incomingCall")}</span>
        {group !== undefined && <bdi class="talk-line">{client.group(group)?.name}</bdi>}
      </div>
      <div class="ringing-actions">
        <button type="button" class="quiet" onClick={decline}>
          <Icon name="leave" />
          {t("decline")}
        </button>
        <button type="button" class="primary" onClick={answer}>
          <Icon name={video === true ? "camera" : "phone"} />
          {t("answer")}
        </button>
      </div>
      <Note text={failure} />
    </section>
  );
}
