// The tab People: friend requests, friends and blocks, and a way into a group by its id.

import { type Client, privateConversation } from "@stoa/im";
import { Channel } from "@stoa/im/api/channel";
import { type ComponentChildren, type JSX, render } from "preact";
import { limitBytes } from "../../core/length";
import { locale } from "../../core/words";
import { t } from "../../words/contacts";
import { statusLine } from "../format";
import { Avatar, Button, Fold, Note, Person, Submit, SureButton, useClient, useWork } from "../kit";
import { ID_BYTES_MAX } from "../limits";

const ID_FIELD = {
  type: "text",
  autocapitalize: "none",
  autocomplete: "off",
  spellcheck: false,
  onInput: limitBytes(ID_BYTES_MAX),
  required: true,
} as const;

interface Props {
  client: Client;
  /** Shows a conversation. */
  open: (id: string) => void;
}

/** Draws the tab into `parent`. What is returned takes it away. */
export function showPeople(parent: HTMLElement, client: Client, open: (id: string) => void): () => void {
  render(<People client={client} open={open} />, parent);
  return () => render(null, parent);
}

function People({ client, open }: Props): JSX.Element {
  useClient(client, "people", "presence");
  const { note, run, submit } = useWork();
  const { roster } = client;
  const friends = [...roster.friends.keys()].sort((a, b) => client.name(a).localeCompare(client.name(b), locale()));

  const addFriend = submit(async ({ user = "" }, form) => {
    if (user.trim() === client.user) return t("thatIsYou");
    await roster.request(user.trim());
    return form.reset();
  });

  return (
    <>
      <form class="invite" onSubmit={addFriend}>
        <input {...ID_FIELD} name="user" aria-label={t("userName")} placeholder={t("userName")} />
        <Submit text={t("addFriend")} />
      </form>
      <Note text={note} />

      <ul class="people-rows" aria-label={t("requests")}>
        {[...roster.incoming.values()].map(({ user, message }) => (
          <Row key={user} client={client} user={user} line={message || t("wantsFriendship")}>
            <Button text={t("accept")} look="primary" press={() => run(() => roster.answer(user, true))} />
            <Button text={t("decline")} press={() => run(() => roster.answer(user, false))} />
          </Row>
        ))}
        {[...roster.outgoing.keys()].map((user) => (
          <Row key={`to ${user}`} client={client} user={user} line={t("requestSent")} />
        ))}
      </ul>

      <h2>{t("friends")}</h2>
      {friends.length === 0 && <p class="note">{t("noFriends")}</p>}
      <ul class="people-rows" aria-label={t("friends")}>
        {friends.map((user) => (
          <Row key={user} client={client} user={user} line={statusLine(roster.status(user), roster.statusText(user))}>
            <Button text={t("chat")} press={() => open(privateConversation(client.user, user))} />
            <Fold text="⋯" label={t("moreAbout", { name: client.name(user) })}>
              <SureButton
                text={t("remove")}
                question={t("reallyRemove")}
                press={() => run(() => roster.remove(user))}
              />
              <SureButton
                text={t("block")}
                question={t("reallyBlock")}
                press={() => run(() => roster.block(user, true))}
              />
            </Fold>
          </Row>
        ))}
      </ul>

      <JoinGroup client={client} open={open} />

      {roster.blocked.size > 0 && <h2>{t("blockedPeople")}</h2>}
      <ul class="people-rows" aria-label={t("blockedPeople")}>
        {[...roster.blocked.keys()].map((user) => (
          <Row key={user} client={client} user={user} line={t("cannotReachYou")}>
            <Button text={t("unblock")} press={() => run(() => roster.block(user, false))} />
          </Row>
        ))}
      </ul>
    </>
  );
}

function Row({
  client,
  user,
  line,
  children,
}: {
  client: Client;
  user: string;
  line: string;
  children?: ComponentChildren;
}): JSX.Element {
  return (
    <li>
      <Avatar client={client} user={user} status={client.roster.status(user)} />
      <Person client={client} user={user} line={line} />
      {children}
    </li>
  );
}

/** Opens a group by its id; its conversation says how to join. */
function JoinGroup({ client, open }: Props): JSX.Element {
  const { note, submit } = useWork();
  const find = submit(async ({ group = "" }, form) => {
    await new Channel(client, `g:${group.trim()}`).query();
    form.reset();
    open(`g:${group.trim()}`);
  });

  return (
    <form class="find" onSubmit={find}>
      <h2>{t("joinGroup")}</h2>
      <p class="note">{t("joinGroupHint")}</p>
      <div class="invite">
        <input {...ID_FIELD} name="group" aria-label={t("groupId")} placeholder={t("groupId")} />
        <Submit text={t("find")} />
      </div>
      <Note text={note} />
    </form>
  );
}
