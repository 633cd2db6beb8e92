// The dialogs that make and find communities, and list and make their channels.

import type { Client, Group } from "@stoa/im";
import { Channel, createChannel } from "@stoa/im/api/channel";
import { queryCommunities } from "@stoa/im/api/queries";
import type { ChannelInfo } from "@stoa/im/api/types";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { hue, initials } from "../../call/model";
import { limitBytes } from "../../core/length";
import { t } from "../../words/communities";
import { t as messages } from "../../words/messages";
import { t as later } from "../../words/messages-later";
import { Button, Field, Note, openSheet, Submit, useWork } from "../kit";
import { ABOUT_BYTES_MAX, NAME_BYTES_MAX } from "../limits";
import { PagesEnd, QueryField, useGroupChanges, usePages } from "./pages";
import { governingGroup, rightsIn } from "./rights";

const NAME_FIELD = {
  name: "name",
  type: "text",
  dir: "auto",
  autocomplete: "off",
  onInput: limitBytes(NAME_BYTES_MAX),
  required: true,
} as const;

interface Props {
  client: Client;
  /** Shows a conversation. */
  open: (id: string) => void;
}

export function openNewCommunity(props: Props): void {
  openLeading(t("newCommunity"), props, NewCommunity);
}

export function openDiscovery(props: Props): void {
  openLeading(t("discover"), props, Discovery);
}

/** `info` is the community, or one of its channels. */
export function openChannels(props: Props, info: Group): void {
  openLeading(t("channels"), props, (inner) => <Channels {...inner} info={info} />);
}

/** Opens a dialog that closes when it leads to a conversation. */
function openLeading(title: string, { client, open }: Props, Body: (props: Props) => JSX.Element): void {
  openSheet(title, (close) => {
    const finish = (id: string): void => {
      close();
      open(id);
    };
    return <Body client={client} open={finish} />;
  });
}

function NewCommunity({ client, open }: Props): JSX.Element {
  const { note, submit } = useWork();
  // If only its first channel has failed, the next press must not make a second community.
  const [made, setMade] = useState<Channel>();

  const create = submit(async ({ name = "", about = "", discoverable }) => {
    const rules = discoverable === undefined ? {} : { discoverable: true };
    const community =
      made ?? (await createChannel(client, { kind: "community", name: name.trim(), about: about.trim(), rules }));
    setMade(community);

    const first = await community.createChannel({ name: t("firstChannel") });
    open(first.id);
  });

  return (
    <form class="find" onSubmit={create}>
      <Field label={t("communityName")}>
        <input {...NAME_FIELD} />
      </Field>
      <Field label={t("communityAbout")}>
        <textarea name="about" rows={2} dir="auto" onInput={limitBytes(ABOUT_BYTES_MAX)} />
      </Field>
      <label class="check">
        <input type="checkbox" name="discoverable" />
        {t("discoverable")}
      </label>
      <Submit text={t("createCommunity")} look="primary" />
      <Note text={note} />
    </form>
  );
}

function Discovery({ client, open }: Props): JSX.Element {
  const [query, setQuery] = useState("");
  const { note, run } = useWork();
  const pages = usePages((after) => queryCommunities(client, { query, after }), query);

  const join = async (id: string): Promise<unknown> => {
    const { isMember } = await new Channel(client, id).join();
    return isMember ? open(id) : later("joinAsked");
  };

  return (
    <>
      <QueryField label={t("findCommunities")} search={setQuery} />
      <Note text={note} />
      <ul class="people-rows" aria-label={t("communitiesFound")}>
        {pages.items.map((found) => (
          <li key={found.id}>
            <span class="person-avatar" aria-hidden="true" style={{ "--hue": hue(found.name) }}>
              {initials(found.name)}
            </span>
            <About info={found} line={messages("memberCount", { count: found.memberCount })} />
            {found.membership === undefined ? (
              <Button text={messages("join")} look="primary" press={() => run(() => join(found.id))} />
            ) : (
              <Button text={t("open")} press={() => open(found.id)} />
            )}
          </li>
        ))}
      </ul>
      <PagesEnd pages={pages} empty={t("noCommunities")} />
    </>
  );
}

/** All that the user can see, also those that they have hidden. */
function Channels({ client, open, info }: Props & { info: Group }): JSX.Element {
  const { note, submit } = useWork();
  const community = new Channel(client, governingGroup(info));
  const pages = usePages(async () => ({ items: await community.getChannels() }));
  useGroupChanges(client, [governingGroup(info)], pages.reload);

  const create = submit(async ({ name = "", isPrivate }) => {
    const channel = await community.createChannel({ name: name.trim(), private: isPrivate !== undefined });
    open(channel.id);
  });

  return (
    <>
      {rightsIn(info).leads && (
        <form class="find" aria-label={t("newChannel")} onSubmit={create}>
          <Field label={t("channelName")}>
            <input {...NAME_FIELD} />
          </Field>
          <label class="check">
            <input type="checkbox" name="isPrivate" />
            {t("privateChannel")}
          </label>
          <Submit text={t("createChannel")} look="primary" />
          <Note text={note} />
        </form>
      )}
      <ul class="people-rows" aria-label={t("channels")}>
        {pages.items.map((channel) => (
          <li key={channel.id}>
            <About info={channel} line={channel.isPrivate ? t("private") : ""} />
            <Button text={t("open")} press={() => open(channel.id)} />
          </li>
        ))}
      </ul>
      <PagesEnd pages={pages} empty={t("noChannels")} />
    </>
  );
}

function About({ info, line }: { info: ChannelInfo; line: string }): JSX.Element {
  return (
    <span class="person">
      <span class="talk-name" dir="auto">
        {info.name}
      </span>
      {line !== "" && <span class="talk-line">{line}</span>}
      {Boolean(info.about) && (
        <span class="talk-line" dir="auto">
          {info.about}
        </span>
      )}
    </span>
  );
}
