// The card of a call that rings. It is no modal dialog: who is writing a message must not answer with the next Enter.

import type { Call, Client } from "@stoa/im";
import { type JSX, render } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Icon } from "../../core/preact";
import { postponeReloadWhile } from "../../core/reload/guards";
import { t } from "../../words/contacts";
import { failureText } from "../failure";
import { Avatar, Note, useClient } from "../kit";
import { effectOnOtherCalls } from "./other_calls";
import { followSilence, ring } from "./ringtone";
import type { openCall } from "./tab";

postponeReloadWhile(() => document.querySelector(".ringing") !== null);

/** The call is over, or another device was first. */
const TOO_LATE = [1013, 3010];

/** Shows in `parent` whatever rings from now on. What is returned ends that. */
export function showRinging(
  parent: HTMLElement,
  client: Client,
  open: (id: string) => void,
  enterCall: typeof openCall,
): () => void {
  render(<Ringing client={client} open={open} enterCall={enterCall} />, parent);
  return () => render(null, parent);
}

interface Props {
  client: Client;
  open: (id: string) => void;
  /** An import would make its module one more file of the first screen. */
  enterCall: typeof openCall;
}

function Ringing(props: Props): JSX.Element | null {
  const { client } = props;
  useClient(client, "calls", "people", "group");
  const [call] = client.calls.ringing();
  return call === undefined ? null : <RingingCall key={`${call.conversation} ${call.seq}`} {...props} call={call} />;
}

function RingingCall({ client, open, enterCall, call }: Props & { call: Call }): JSX.Element {
  const [failure, setFailure] = useState("");
  useEffect(ring, []);
  const [isSilent, setSilent] = useState(false);
  useEffect(() => followSilence(setSilent), []);
  const [effect, setEffect] = useState("");
  useEffect(() => void effectOnOtherCalls().then(setEffect));

  const { conversation, caller, video } = call;
  const { group } = client.conversation(conversation);
  const answer = (): void => {
    const fail = (error: { code?: number }) =>
      setFailure(TOO_LATE.includes(error.code ?? 0) ? t("answeredElsewhere") : failureText(error));
    enterCall(client, () => client.calls.answer(conversation)).then(() => open(conversation), fail);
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
        <button type="button" class="primary" aria-describedby="answer-effect" title={effect} onClick={answer}>
          <Icon name={video === true ? "camera" : "phone"} />
          {t("answer")}
        </button>
      </div>
      <p id="answer-effect" class="note ringing-effect" hidden={effect === ""}>
        {effect}
      </p>
      {isSilent && <p class="note ringing-effect">{t("ringsAfterPress")}</p>}
      <Note text={failure} />
    </section>
  );
}
