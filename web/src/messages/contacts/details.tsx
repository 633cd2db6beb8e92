// The panel of a conversation: the other user or the group.

import type { Client, Conversation } from "@stoa/im";
import { type JSX, render } from "preact";
import { limitBytes } from "../../core/length";
import { t } from "../../words/contacts";
import { statusLine } from "../format";
import { Button, Note, Submit, SureButton, useClient, useWork, type Work } from "../kit";
import { REMARK_BYTES_MAX } from "../limits";
import { GroupDetails } from "./group";
import { openReport } from "./report";

interface Props {
  client: Client;
  conversation: Conversation;
  /** Goes back to the list. */
  leave: () => void;
  /** Shows another conversation, such as a new channel. */
  open?: (id: string) => void;
}

/** Draws the panel into `parent`. What is returned takes it away. */
export function showDetails(parent: HTMLElement, props: Props): () => void {
  render(<Details {...props} />, parent);
  return () => render(null, parent);
}

function Details({ client, conversation, leave, open = () => {} }: Props): JSX.Element {
  useClient(client, "people", "presence", "conversations", "group");
  const work = useWork();
  const { peer, group } = conversation;
  const info = group === undefined ? undefined : client.group(group);

  return (
    <>
      <Note text={work.note} />
      {peer !== undefined && <PersonDetails client={client} user={peer} work={work} />}
      {info !== undefined && <GroupDetails client={client} info={info} work={work} leave={leave} open={open} />}
    </>
  );
}

function PersonDetails({ client, user, work }: { client: Client; user: string; work: Work }): JSX.Element {
  const { roster } = client;
  const friend = roster.friends.get(user);
  const isAsked = roster.outgoing.has(user);
  const isBlocked = roster.blocked.has(user);
  const name = client.profiles.name(user);
  const facts = [
    name === "" ? user : `${name} (${user})`,
    statusLine(roster.status(user), roster.statusText(user)),
    t(friend !== undefined ? "friend" : isAsked ? "requestSent" : "notFriend"),
    isBlocked ? t("blocked") : "",
  ];

  return (
    <>
      <p class="talk-line">{facts.filter(Boolean).join(" · ")}</p>
      {friend !== undefined && (
        <form class="invite" onSubmit={work.submit(({ remark = "" }) => roster.remark(user, remark.trim()))}>
          <input
            name="remark"
            type="text"
            aria-label={t("remark")}
            placeholder={t("remark")}
            defaultValue={friend.remark ?? ""}
            dir="auto"
            onInput={limitBytes(REMARK_BYTES_MAX)}
            autocomplete="off"
          />
          <Submit text={t("save")} />
        </form>
      )}
      <div class="deeds">
        {friend === undefined && !isAsked && (
          <Button text={t("addFriend")} press={() => work.run(() => roster.request(user))} />
        )}
        {friend !== undefined && (
          <SureButton
            text={t("removeFriend")}
            question={t("reallyRemove")}
            press={() => work.run(() => roster.remove(user))}
          />
        )}
        <Button
          text={t(isBlocked ? "unblock" : "block")}
          press={() => work.run(() => roster.block(user, !isBlocked))}
        />
        <Button text={t("reportUser")} press={() => openReport({ client, user })} />
      </div>
    </>
  );
}

// For the rows above the list. A lazy part of its own would cut the shared ones into files that compress worse.
export { openQueue } from "./moderation";
