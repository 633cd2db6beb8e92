// A group's members, searched and in pages, and what its administrators can do about them.

import { type Client, type Group, privateConversation } from "@stoa/im";
import { Channel } from "@stoa/im/api/channel";
import type { ChannelMember, MembersResult } from "@stoa/im/api/types";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { locale } from "../../core/words";
import { t as communities } from "../../words/communities";
import { t } from "../../words/contacts";
import { t as messages } from "../../words/messages";
import { failureText } from "../failure";
import { Avatar, Button, Fold, Person, SureButton, useClient, type Work } from "../kit";
import { PagesEnd, QueryField, useGroupChanges, usePages } from "./pages";
import { governingGroup, rightsIn } from "./rights";

const PAGE = 50;
/** A shorter list needs no search. */
const SEARCHED_FROM = 8;
/** How long a member is muted by a press. */
const MUTED_MS = 3_600_000;
const RANKS = ["owner", "admin", "member"];

interface Props {
  client: Client;
  info: Group;
  work: Work;
}

interface ListProps extends Props {
  /** Shows a conversation. */
  open: (id: string) => void;
}

export function MemberList({ client, info, work, open }: ListProps): JSX.Element {
  const [query, setQuery] = useState("");
  const pages = usePages((after) => new Channel(client, info.id).queryMembers({ query, after, limit: PAGE }), query);
  useGroupChanges(client, [info.id, governingGroup(info)], pages.reload);

  // A list in several pages keeps the server's order, so that a new page moves no row.
  const members =
    pages.more === undefined && pages.items.length <= PAGE ? byRoleAndName(client, pages.items) : pages.items;
  const names = members.map(({ user }) => client.name(user));
  const isAmbiguous = (name: string): boolean =>
    (info.members ?? 0) > PAGE || names.indexOf(name) !== names.lastIndexOf(name);

  return (
    <>
      {((info.members ?? 0) >= SEARCHED_FROM || query !== "") && (
        <QueryField label={communities("findMembers")} search={setQuery} />
      )}
      <ul class="people-rows" aria-label={t("members")}>
        {members.map((member) => (
          <MemberRow
            key={member.user}
            client={client}
            info={info}
            work={work}
            open={open}
            member={member}
            showsId={isAmbiguous(client.name(member.user))}
          />
        ))}
      </ul>
      <PagesEnd pages={pages} empty={communities("noMembers")} />
    </>
  );
}

/** Finds members of a private channel's community, to add them. */
export function CommunityMemberSearch({ client, info, work }: Props): JSX.Element {
  useClient(client, "people");
  const [query, setQuery] = useState("");
  const community = new Channel(client, governingGroup(info));
  const pages = usePages<ChannelMember>(
    async (after) => (query === "" ? { items: [] } : community.queryMembers({ query, after, limit: PAGE })),
    query,
  );

  return (
    <>
      <QueryField label={communities("findNewMembers")} search={setQuery} />
      <ul class="found-people" aria-label={t("peopleFound")} hidden={pages.items.length === 0}>
        {pages.items.map(({ user }) => (
          <li key={user}>
            <Candidate client={client} user={user} add={() => work.run(() => addMember(client, info.id, user))} />
          </li>
        ))}
      </ul>
      {query !== "" && <PagesEnd pages={pages} empty={communities("noMembers")} />}
    </>
  );
}

/** A user who can be added to a group. */
export function Candidate({ client, user, add }: { client: Client; user: string; add: () => void }): JSX.Element {
  return (
    <button type="button" onClick={add}>
      <Avatar client={client} user={user} />
      <Person client={client} user={user} />
      {t("add")}
    </button>
  );
}

/** Resolves with the refusal, if there is one. */
export async function addMember(client: Client, group: string, user: string): Promise<string> {
  return refusalsOf(client, await new Channel(client, group).addMembers([user]));
}

/** Deletes all that a user has written in a group, and offers a second press first. */
export function RemoveMessagesButton({ client, info, work, user }: Props & { user: string }): JSX.Element {
  const remove = async (): Promise<string> => {
    await new Channel(client, governingGroup(info)).deleteUserMessages(user);
    return communities("removingMessages", { name: client.name(user) });
  };
  return (
    <SureButton
      text={communities("removeMessages")}
      question={communities("reallyRemoveMessages")}
      press={() => work.run(remove)}
    />
  );
}

function MemberRow(rowProps: ListProps & { member: ChannelMember; showsId: boolean }): JSX.Element {
  const { member, showsId, open, ...props } = rowProps;
  const { client, info, work } = props;
  const { user, role } = member;
  const name = client.name(user);
  const isBlocked = client.roster.blocked.has(user);
  const { leads, owns } = rightsIn(info);
  const isMuted = member.mutedUntil > client.serverNow();
  const isBelow = role !== "owner" && (owns || (leads && role === "member"));

  return (
    <li>
      <Avatar client={client} user={user} />
      <Person client={client} user={user} line={isMuted ? `${t(role)} · ${t("muted")}` : t(role)} showsId={showsId} />
      {user !== client.user && (
        <Fold
          text={isBelow ? t("manage") : messages("more")}
          label={isBelow ? t("manageMember", { name }) : `${name}: ${messages("more")}`}
        >
          <Button text={messages("message")} press={() => open(privateConversation(client.user, user))} />
          <Button
            text={t(isBlocked ? "unblock" : "block")}
            press={() => work.run(() => client.roster.block(user, !isBlocked))}
          />
          {isBelow && <MemberActions {...props} member={member} isMuted={isMuted} />}
        </Fold>
      )}
    </li>
  );
}

function MemberActions({
  member,
  isMuted,
  ...props
}: Props & { member: ChannelMember; isMuted: boolean }): JSX.Element {
  const { client, info } = props;
  const { run } = props.work;
  const { user, role } = member;
  const { owns } = rightsIn(info);
  const group = new Channel(client, governingGroup(info));

  const changeRole = (): Promise<unknown> =>
    role === "admin" ? group.demoteModerators([user]) : group.addModerators([user]);
  const mute = (): Promise<unknown> =>
    isMuted ? group.unmuteMember(user) : group.muteMember(user, { durationMs: MUTED_MS });
  const remove = async (): Promise<string> =>
    refusalsOf(client, await new Channel(client, info.id).removeMembers([user]));

  return (
    <>
      {owns && <Button text={t(role === "admin" ? "makeMember" : "makeAdmin")} press={() => run(changeRole)} />}
      {owns && !info.community && (
        <SureButton
          text={t("makeOwner")}
          question={t("reallyMakeOwner")}
          press={() => run(() => group.transferOwnership(user))}
        />
      )}
      <Button text={t(isMuted ? "unmuteMember" : "muteMember")} press={() => run(mute)} />
      {(!info.community || info.private) && (
        <SureButton text={t("remove")} question={t("reallyRemove")} press={() => run(remove)} />
      )}
      <SureButton
        text={communities("ban")}
        question={communities("reallyBan")}
        press={() => run(() => group.banUser(user))}
      />
      <RemoveMessagesButton {...props} user={user} />
    </>
  );
}

function refusalsOf(client: Client, { failed }: MembersResult): string {
  return failed.map(({ user, error }) => `${client.name(user)}: ${failureText(error)}`).join(" ");
}

/** The owner, the admins and then the others, each by name. */
function byRoleAndName(client: Client, members: ChannelMember[]): ChannelMember[] {
  const { compare } = new Intl.Collator(locale());
  const rank = ({ role }: ChannelMember): number => RANKS.indexOf(role);
  return [...members].sort((a, b) => rank(a) - rank(b) || compare(client.name(a.user), client.name(b.user)));
}
