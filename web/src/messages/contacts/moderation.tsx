// What a group's administrators decide: requests to join, reports and bans. A channel has those of its community.

import type { Client, Content, Group } from "@stoa/im";
import { Channel } from "@stoa/im/api/channel";
import type { Flag } from "@stoa/im/api/types";
import type { JSX } from "preact";
import { useEffect, useMemo, useRef } from "preact/hooks";
import { locale } from "../../core/words";
import { t } from "../../words/communities";
import { t as contacts } from "../../words/contacts";
import { t as reports } from "../../words/reports";
import { fullTitle, messageText } from "../format";
import { Avatar, Button, Foreign, Note, openSheet, Person, SureButton, useClient, useWork, type Work } from "../kit";
import { fileCards } from "../media/media";
import type { Queue } from "../waiting";
import { RemoveMessagesButton } from "./members";
import { PagesEnd, useGroupChanges, usePages } from "./pages";
import { governingGroup } from "./rights";

const REASONS = {
  spam: "REPORT_REASON_SPAM",
  abuse: "REPORT_REASON_ABUSE",
  illegal: "REPORT_REASON_ILLEGAL",
  other: "REPORT_REASON_OTHER",
} as const;

interface Props {
  client: Client;
  info: Group;
}

export function openBans(client: Client, info: Group): void {
  openSheet(t("banned"), () => <Bans client={client} info={info} />);
}

export function openQueue(client: Client, info: Group, queue: Queue, closed: () => void): void {
  if (queue === "reports") openSheet(reports("reports"), () => <Reports client={client} info={info} />, closed);
  else openSheet(contacts("joinRequests"), () => <JoinRequestsSheet client={client} info={info} />, closed);
}

/** Opens the reports, and shows how many wait. No push announces one, so it counts whenever it comes into sight. */
export function ReportsButton({ client, info }: Props): JSX.Element {
  const group = new Channel(client, governingGroup(info));
  const { items, more, reload } = usePages((after) => group.queryMessageFlags({ after }));
  const button = useRef<HTMLButtonElement>(null);
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => entries.at(-1)?.isIntersecting && reload());
    if (button.current !== null) observer.observe(button.current);
    return () => observer.disconnect();
  }, []);

  const open = (): void => openQueue(client, info, "reports", reload);
  const count = `${items.length.toLocaleString(locale())}${more === undefined ? "" : "+"}`;
  return (
    <button ref={button} type="button" class="quiet small" onClick={open}>
      {items.length === 0 ? reports("reports") : `${reports("reports")} (${count})`}
    </button>
  );
}

export function JoinRequests({ client, info, work }: Props & { work: Work }): JSX.Element {
  const group = new Channel(client, governingGroup(info));
  const pages = usePages((after) => group.queryJoinRequests({ after }));
  useGroupChanges(client, [governingGroup(info)], pages.reload);

  return (
    <>
      <ul class="people-rows" aria-label={contacts("joinRequests")}>
        {pages.items.map(({ user, message }) => (
          <li key={user}>
            <Avatar client={client} user={user} />
            <Person client={client} user={user} line={message || contacts("asksToJoin")} />
            <Button
              text={contacts("accept")}
              look="primary"
              press={() => work.run(() => group.acceptJoinRequest(user))}
            />
            <Button text={contacts("decline")} press={() => work.run(() => group.rejectJoinRequest(user))} />
          </li>
        ))}
      </ul>
      <PagesEnd pages={pages} empty="" />
    </>
  );
}

function JoinRequestsSheet({ client, info }: Props): JSX.Element {
  useClient(client, "people");
  const work = useWork();
  return (
    <>
      <Note text={work.note} />
      <JoinRequests client={client} info={info} work={work} />
    </>
  );
}

function Bans({ client, info }: Props): JSX.Element {
  useClient(client, "people");
  const work = useWork();
  const group = new Channel(client, governingGroup(info));
  const pages = usePages((after) => group.queryBannedUsers({ after }));
  useGroupChanges(client, [governingGroup(info)], pages.reload);

  const untilText = (until: number): string =>
    Number.isFinite(until)
      ? t("bannedUntil", {
          date: new Date(until).toLocaleString(locale(), { dateStyle: "medium", timeStyle: "short" }),
        })
      : "";

  return (
    <>
      <Note text={work.note} />
      <ul class="people-rows" aria-label={t("banned")}>
        {pages.items.map(({ user, until }) => (
          <li key={user}>
            <Avatar client={client} user={user} />
            <Person client={client} user={user} line={untilText(until)} />
            <div class="deeds">
              <Button text={t("unban")} press={() => work.run(() => group.unbanUser(user).then(pages.reload))} />
              <RemoveMessagesButton client={client} info={info} work={work} user={user} />
            </div>
          </li>
        ))}
      </ul>
      <PagesEnd pages={pages} empty={t("nobodyBanned")} />
    </>
  );
}

function Reports({ client, info }: Props): JSX.Element {
  useClient(client, "people");
  const { note, run } = useWork();
  const group = new Channel(client, governingGroup(info));
  const pages = usePages((after) => group.queryMessageFlags({ after }));

  // Another administrator may have been quicker, so the queue is fetched again after a refusal too.
  const decide = (work: () => Promise<unknown>): void => run(() => work().finally(pages.reload));
  const banAndRemove = async ({ id, sender }: Flag): Promise<void> => {
    // The removal covers only what was written before it.
    await group.banUser(sender);
    await group.reviewFlag(id, "removeAllMessages");
  };

  return (
    <>
      <Note text={note} />
      <ul class="people-rows group-reports" aria-label={reports("reports")}>
        {pages.items.map((flag) => (
          <li key={flag.id}>
            <Evidence client={client} flag={flag} />
            <div class="deeds">
              <Button text={reports("dismiss")} press={() => decide(() => group.reviewFlag(flag.id, "dismiss"))} />
              <SureButton
                text={reports("deleteMessage")}
                question={reports("reallyDelete")}
                press={() => decide(() => group.reviewFlag(flag.id, "deleteMessage"))}
              />
              <SureButton
                text={t("banAndRemove")}
                question={t("reallyBan")}
                press={() => decide(() => banAndRemove(flag))}
              />
            </div>
          </li>
        ))}
      </ul>
      <PagesEnd pages={pages} empty={reports("noReports")} />
    </>
  );
}

function Evidence({ client, flag }: { client: Client; flag: Flag }): JSX.Element {
  const { sender, conversation, content, edits, reason, comment } = flag;
  const where = fullTitle(client, client.conversation(conversation));
  return (
    <>
      <Avatar client={client} user={sender} />
      <Person client={client} user={sender} line={`${where} · ${reports(REASONS[reason])}`} />
      <div class="evidence">
        {content === undefined ? (
          <p class="note">{reports("goneBefore")}</p>
        ) : (
          <Reported client={client} content={content} />
        )}
        {edits.map((edit, number) => (
          <div key={number}>
            <p class="note">{reports("earlierForm")}</p>
            <Reported client={client} content={edit.content ?? {}} />
          </div>
        ))}
        {Boolean(comment) && (
          <p class="note" dir="auto">
            {comment}
          </p>
        )}
      </div>
    </>
  );
}

/** Its files are cards, because a reported picture is never shown unasked. */
function Reported({ client, content }: { client: Client; content: Content }): JSX.Element {
  const cards = useMemo(() => fileCards(content, client.files), [content]);
  return (
    <div class="quote">
      {(cards.length === 0 || Boolean(content.text?.text)) && (
        <p class="words" dir="auto">
          {messageText({ content, gone: undefined })}
        </p>
      )}
      {cards.map((card, number) => (
        <Foreign key={number} element={card} />
      ))}
    </div>
  );
}
