// The panel of a group, a community or a channel: its members, and the ways to its administration.

import type { Client, Group } from "@stoa/im";
import { Channel } from "@stoa/im/api/channel";
import type { JSX } from "preact";
import { t as communities } from "../../words/communities";
import { t } from "../../words/contacts";
import { t as later } from "../../words/messages-later";
import { Button, SureButton, type Work } from "../kit";
import { openChannels } from "./communities";
import { openGroupSettings } from "./group_settings";
import { openInviteLink } from "./invitation";
import { addMember, Candidate, CommunityMemberSearch, MemberList } from "./members";
import { JoinRequests, openBans, ReportsButton } from "./moderation";
import { governingGroup, isCommunity, isPrivateGroup, rightsIn } from "./rights";
import { PeopleSearch } from "./search";

interface Props {
  client: Client;
  info: Group;
  work: Work;
  /** Goes back to the list. */
  leave: () => void;
  /** Shows a conversation. */
  open: (id: string) => void;
}

export function GroupDetails(props: Props): JSX.Element {
  const { client, info, work } = props;
  const { leads, invites } = rightsIn(info);
  const add = (user: string): void => work.run(() => addMember(client, info.id, user));
  const candidate = (user: string): JSX.Element => <Candidate client={client} user={user} add={() => add(user)} />;

  return (
    <>
      {Boolean(info.notice) && (
        <p class="group-notice" dir="auto">
          {info.notice}
        </p>
      )}
      {info.member !== undefined && <Actions {...props} />}
      {leads && <JoinRequests {...props} />}
      {invites && !info.community && <PeopleSearch client={client} row={candidate} choose={add} isQuiet />}
      {invites && Boolean(info.community) && <CommunityMemberSearch client={client} info={info} work={work} />}
      {info.member !== undefined && <MemberList {...props} />}
      {!isPrivateGroup(info) && !info.community && <p class="talk-line">{t("groupIdIs", { id: info.id })}</p>}
    </>
  );
}

/** In a channel, invitations, reports and bans are those of its community. */
function Actions({ client, info, work, leave, open }: Props): JSX.Element {
  const { leads, edits, leaves } = rightsIn(info);
  const governing = client.group(governingGroup(info));
  const leaveButton = (text: string, id: string): JSX.Element => (
    <SureButton
      text={text}
      question={t("reallyLeave")}
      press={() => work.run(() => new Channel(client, id).leave().then(leave))}
    />
  );

  return (
    <div class="deeds">
      {rightsIn(governing).invites && info.private !== true && (
        <Button text={t("inviteByLink")} look="primary" press={() => openInviteLink(client, governingGroup(info))} />
      )}
      {isCommunity(governing) && (
        <Button text={communities("channels")} press={() => openChannels({ client, open }, info)} />
      )}
      {leads && <ReportsButton client={client} info={info} />}
      {leads && <Button text={communities("banned")} press={() => openBans(client, info)} />}
      {edits && <Button text={communities("settings")} press={() => openGroupSettings(client, info, leave)} />}
      {leaves &&
        !isCommunity(info) &&
        leaveButton(info.community ? communities("leaveChannel") : t("leaveGroup"), info.id)}
      {isCommunity(governing) &&
        rightsIn(governing).leaves &&
        leaveButton(later("leaveCommunity"), governingGroup(info))}
    </div>
  );
}
