// A row of a timeline.

import type { Client, Message, Outgoing } from "@stoa/im";
import { useChat, useChatValue } from "@stoa/im/react";
import type { ReactElement, ReactNode } from "react";
import { Pressable, StyleSheet, View } from "react-native";
import { Body } from "./body.js";
import { clock, progress, quote, refusalText, t, tipText } from "./page.js";
import { Button, Failure, Label, lineOf } from "./parts.js";
import type { MessageRowProps, TimelineRow } from "./rows.js";
import { useTheme } from "./theme.js";

type Props<Kind> = Omit<MessageRowProps, "row"> & { row: TimelineRow & { kind: Kind } };
type Tick = keyof typeof TICKS;

const TICKS = { sending: "…", failed: "!", sent: "✓", delivered: "✓✓", read: "✓✓" } as const;

/** Draws a day, the unread line, a message, or one that waits. */
export function MessageRow({ row, ...props }: MessageRowProps): ReactElement {
  if (row.kind === "message") return <StoredRow row={row} {...props} />;
  if (row.kind === "outgoing") return <OutgoingRow row={row} {...props} />;
  return <Heading text={row.text} isLoud={row.kind === "unread"} />;
}

function Heading({ text, isLoud }: { text: string; isLoud?: boolean }): ReactElement {
  return (
    <Label color={isLoud ? "accent" : "faint"} isSmall style={styles.heading}>
      {text}
    </Label>
  );
}

function StoredRow({ conversation: id, row: { message, caption, joined }, actions }: Props<"message">): ReactElement {
  const client = useChat();
  const { wording } = useTheme();
  const { tip, name, quoted, tick } = useChatValue(["messages", "people"], () => read(client, id, message), [
    id,
    message,
    wording,
  ]);
  if (tip !== undefined) return <Heading text={tip} />;

  const isOwn = message.sender === client.user;
  const openMenu = message.gone === undefined ? () => actions.openMenu(message, caption) : undefined;
  return (
    <View style={[styles.row, isOwn && styles.own, joined && styles.joined]}>
      <View style={[styles.beside, isOwn && styles.reversed]}>
        <Bubble isOwn={isOwn} onLongPress={openMenu}>
          {name !== undefined && !joined && (
            <Label color="accent" isSmall numberOfLines={1}>
              {name}
            </Label>
          )}
          {quoted !== undefined && <Quote text={quoted} />}
          <Body message={message} carry={actions.carry} />
          {caption !== undefined && <Body message={caption} carry={actions.carry} />}
          <Foot at={message.at} isEdited={(caption ?? message).edited && !message.content?.custom} tick={tick} />
        </Bubble>
        {openMenu && (
          <Button text="⋯" label={t("messageActions")} color="faint" style={styles.more} onPress={openMenu} />
        )}
      </View>
      <Responses conversation={id} message={message} actions={actions} />
    </View>
  );
}

/** The reactions to a message, and the way into its thread. */
function Responses({
  conversation,
  message,
  actions,
}: Omit<MessageRowProps, "row"> & { message: Message }): ReactElement {
  const client = useChat();
  const { colors } = useTheme();
  const { seq, reactions, ownReactions, replies } = message;
  const { openThread, carry } = actions;

  return (
    <View style={styles.responses}>
      {Object.entries(reactions).map(([reaction, count]) => {
        const isOwn = ownReactions.includes(reaction);
        return (
          <Button
            key={reaction}
            text={count > 1 ? `${reaction} ${count}` : reaction}
            color="text"
            style={[styles.reaction, { backgroundColor: isOwn ? colors.ownSurface : colors.surface }]}
            onPress={() => carry(client.changes.make(conversation, { kind: "react", seq, reaction, on: !isOwn }))}
          />
        );
      })}
      {replies > 0 && openThread && (
        <Button text={t("replyCount", { count: replies })} onPress={() => openThread(seq)} />
      )}
    </View>
  );
}

function OutgoingRow({ conversation: id, row: { outgoing, joined }, actions }: Props<"outgoing">): ReactElement {
  const client = useChat();
  const isOnline = useChatValue(["state"], ({ state }) => state.kind === "online");
  const { cmid, at, content, options, failure, failureCode, upload } = outgoing;
  const discard = (): void => void client.outbox.discard(cmid);

  return (
    <View style={[styles.row, styles.own, joined && styles.joined]}>
      <Bubble isOwn>
        {options.replyTo !== undefined && (
          <Quote text={lineOf(quote(client, client.conversation(id), Number(options.replyTo)))} />
        )}
        <Body message={{ content, options, gone: undefined }} carry={actions.carry} />
        <Foot at={at} note={percentOf(outgoing)} tick={failure === undefined ? "sending" : "failed"} />
      </Bubble>
      {failure !== undefined && <Failure text={refusalText(failureCode, failure)} />}
      <View style={styles.responses}>
        {failure !== undefined && <Button text={t("sendAgain")} onPress={() => client.outbox.resend(cmid)} />}
        {failure !== undefined && <Button text={t("discard")} onPress={discard} />}
        {failure === undefined && (!isOnline || upload !== undefined) && (
          <Button text={t("takeBack")} onPress={discard} />
        )}
      </View>
    </View>
  );
}

function Bubble(props: { isOwn: boolean; onLongPress?: () => void; children: ReactNode }): ReactElement {
  const { colors } = useTheme();
  // Screen readers and keyboards have the button beside it.
  return (
    <Pressable
      accessible={false}
      tabIndex={-1}
      style={[styles.bubble, { backgroundColor: props.isOwn ? colors.ownSurface : colors.surface }]}
      onLongPress={props.onLongPress}
    >
      {props.children}
    </Pressable>
  );
}

function Quote({ text }: { text: string }): ReactElement {
  const { colors } = useTheme();
  return (
    <Label color="faint" isSmall numberOfLines={2} style={[styles.quote, { borderColor: colors.accent }]}>
      {text}
    </Label>
  );
}

function Foot({
  at,
  isEdited,
  note,
  tick,
}: {
  at: number;
  isEdited?: boolean;
  note?: string;
  tick?: Tick;
}): ReactElement {
  return (
    <View style={styles.foot}>
      <Label color="faint" isSmall>
        {[note, isEdited && t("edited"), clock(at)].filter(Boolean).join(" · ")}
      </Label>
      {tick !== undefined && (
        <Label role="img" aria-label={t(tick)} color={tick === "read" ? "accent" : "faint"} isSmall style={styles.tick}>
          {TICKS[tick]}
        </Label>
      )}
    </View>
  );
}

/** What a message's row shows that can change while the message stays the same. */
function read(client: Client, id: string, message: Message) {
  const conversation = client.conversation(id);
  const { sender, content, replyTo } = message;
  const isOwn = sender === client.user;
  return {
    tip: content?.tip && tipText(content.tip, client.user, (user) => client.name(user)),
    name: isOwn || conversation.group === undefined ? undefined : client.name(sender),
    quoted: replyTo === undefined ? undefined : lineOf(quote(client, conversation, replyTo)),
    tick: isOwn ? progress(conversation, message) : undefined,
  };
}

function percentOf({ upload, files = [] }: Outgoing): string | undefined {
  const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
  return upload && `${Math.floor((100 * upload.sentBytes) / (bytes || 1))}%`;
}

const styles = StyleSheet.create({
  heading: { paddingHorizontal: 24, paddingVertical: 10, textAlign: "center" },
  row: { paddingHorizontal: 12, paddingTop: 8, alignItems: "flex-start" },
  own: { alignItems: "flex-end" },
  joined: { paddingTop: 2 },
  beside: { flexDirection: "row", alignItems: "center", maxWidth: "100%" },
  reversed: { flexDirection: "row-reverse" },
  bubble: { flexShrink: 1, maxWidth: 520, gap: 2, paddingHorizontal: 12, paddingVertical: 6, borderRadius: 14 },
  more: { paddingHorizontal: 0 },
  quote: { borderStartWidth: 3, paddingStart: 8, marginTop: 2 },
  foot: { flexDirection: "row", justifyContent: "flex-end", gap: 4 },
  // A receipt must not change the bubble's width.
  tick: { minWidth: 24, textAlign: "center" },
  responses: { flexDirection: "row", flexWrap: "wrap", gap: 4 },
  reaction: { minHeight: 30, marginTop: 2, borderRadius: 15 },
});
