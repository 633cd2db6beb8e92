// The messages of a conversation or thread.

import { FlashList, type FlashListRef } from "@shopify/flash-list";
import type { Message } from "@stoa/im";
import { type Timeline, useChat, useChatValue, useConnection, useTimeline } from "@stoa/im/react";
import { type ComponentType, memo, type ReactElement, useCallback, useEffect, useMemo, useRef, useState } from "react";
import { type NativeScrollEvent, StyleSheet, View } from "react-native";
import { type MenuTarget, MessageMenu } from "./menu.js";
import { MessageRow } from "./message_row.js";
import { failureText, t, writingText } from "./page.js";
import { Button, Failure, Label } from "./parts.js";
import { type MessageRowProps, type RowActions, rowsOf, type TimelineRow } from "./rows.js";
import { useTheme } from "./theme.js";

/** Nearer to the end than this many points, the newest message counts as seen. */
const AT_END_DISTANCE = 80;
/** So many rows fill any screen. */
const SCREEN_ROWS = 30;
/** Within a fifth of a screen from the end, the list follows new messages. */
const ANCHORED_AT_END = { startRenderingFromBottom: true, autoscrollToBottomThreshold: 0.2 };
/** In the past, a newer page must not pull the list along. */
const ANCHORED_IN_PLACE = {};

/** What `MessageList` takes. */
export interface MessageListProps {
  /** The conversation's id. */
  conversation: string;
  /** Shows the replies to the message with this `seq`. */
  thread?: number;
  /** Opens at the message with this `seq`, such as a search hit. */
  at?: number;
  /** Whether the user sees it. Give `false` for a screen below another one, or its messages are marked as read. */
  isInSight?: boolean;
  /** Called when the user chooses Reply. Give the message to the `Composer`. */
  onReply?: (message: Message) => void;
  /** Called with a message's `seq` when the user asks for its thread. */
  onOpenThread?: (root: number) => void;
  /** Draws a row in place of `MessageRow`. */
  Row?: ComponentType<MessageRowProps>;
}

/** A timeline that begins at its end or at `at`, pages, and marks what is seen as read. It fills its parent. */
export function MessageList(props: MessageListProps): ReactElement {
  return <OneTimeline key={`${props.conversation} ${props.thread} ${props.at}`} {...props} />;
}

function OneTimeline(props: MessageListProps): ReactElement {
  const { conversation: id, thread, at, isInSight = true, onReply, Row = MessageRow } = props;
  const { colors } = useTheme();
  const { rows, timeline, addOlder } = useRows(id, thread, at);
  const { actions, menu, closeMenu, failure } = useActions(props.onOpenThread);
  const { list, isAtEnd, onScroll, toEnd } = useScrolling(timeline);

  useReading(id, thread, isInSight && isAtEnd && timeline.isLoaded ? timeline.messages.at(-1) : undefined);
  useOnSend(id, thread, toEnd);

  const hit = rows.findIndex((row) => row.kind === "message" && row.message.seq === timeline.at);
  const MemoRow = useMemo(() => memo(Row), [Row]);
  const renderItem = useCallback(
    ({ item }: { item: TimelineRow }) => <MemoRow conversation={id} row={item} actions={actions} />,
    [MemoRow, id, actions],
  );

  return (
    <View style={[styles.fill, { backgroundColor: colors.background }]}>
      {rows.length > 0 ? (
        <FlashList
          // A jump replaces all rows, so the list begins again.
          key={timeline.at}
          ref={list}
          initialScrollIndex={hit < 0 ? undefined : hit}
          data={rows}
          keyExtractor={({ key }) => key}
          getItemType={({ kind }) => kind}
          renderItem={renderItem}
          maintainVisibleContentPosition={timeline.hasNewer ? ANCHORED_IN_PLACE : ANCHORED_AT_END}
          keyboardShouldPersistTaps="handled"
          onStartReached={addOlder}
          onStartReachedThreshold={2}
          onEndReached={() => timeline.hasNewer && timeline.newer().catch(() => {})}
          onScroll={({ nativeEvent }) => onScroll(nativeEvent)}
        />
      ) : (
        <View style={styles.fill} />
      )}
      {!isAtEnd && (
        <Button
          text="↓"
          label={t("toEnd")}
          style={[styles.toEnd, { backgroundColor: colors.surface }]}
          onPress={toEnd}
        />
      )}
      <Typing conversation={id} />
      <Failure text={failure} />
      {menu && <MessageMenu conversation={id} {...menu} actions={actions} onReply={onReply} onClose={closeMenu} />}
    </View>
  );
}

function Typing({ conversation: id }: { conversation: string }): ReactElement {
  const { wording } = useTheme();
  const text = useChatValue(
    ["typing", "people"],
    (client) =>
      writingText(client.writing(id), client.conversation(id).group !== undefined, (user) => client.name(user)),
    [id, wording],
  );
  return (
    <Label color="faint" isSmall numberOfLines={1} style={styles.typing}>
      {text}
    </Label>
  );
}

function useScrolling({ at, hasNewer, toEnd: fetchEnd }: Timeline) {
  const list = useRef<FlashListRef<TimelineRow>>(null);
  const [scrolled, setScrolled] = useState<{ at: number | undefined; isAtEnd: boolean }>();
  // A list that opens at a message is not at its end until it has been scrolled there.
  const isAtEnd = !hasNewer && (scrolled !== undefined && scrolled.at === at ? scrolled.isAtEnd : at === undefined);

  const onScroll = (event: NativeScrollEvent): void => {
    const next = distanceToEnd(event) < AT_END_DISTANCE;
    if (next !== isAtEnd) setScrolled({ at, isAtEnd: next });
  };
  const toEnd = (): void => {
    setScrolled(undefined);
    if (at !== undefined || hasNewer) fetchEnd().catch(() => {});
    else list.current?.scrollToEnd({ animated: false });
  };
  return { list, isAtEnd, onScroll, toEnd };
}

function useRows(id: string, thread: number | undefined, at: number | undefined) {
  const client = useChat();
  const { wording } = useTheme();
  const timeline = useTimeline(id, { thread, at });
  const [unread] = useState(() => {
    const { read, unread: count } = client.conversation(id);
    return { after: read, count: thread === undefined ? count : 0 };
  });

  const drawn = useRef<TimelineRow[]>([]);
  // The rows have words, so they depend on the wording.
  const rows = useMemo(() => rowsOf(client.user, timeline, unread, drawn.current), [client, timeline, unread, wording]);
  useEffect(() => {
    drawn.current = rows;
  }, [rows]);

  // The window has more, but no room for it, or the request has failed.
  const [isStuck, setStuck] = useState(false);
  const { older } = timeline;
  const hasOlder = timeline.hasOlder && !isStuck;
  const addOlder = useCallback(async () => setStuck(!(await older().catch(() => false))), [older]);
  useEffect(() => setStuck(false), [timeline.at, timeline.hasNewer]);

  // A list that does not fill its screen cannot be scrolled to its start.
  const isShort = hasOlder && rows.length < SCREEN_ROWS;
  useEffect(() => {
    let isWanted = isShort;
    const page = async (): Promise<void> => {
      while (isWanted && (await older()));
    };
    page().catch(() => {});
    return () => {
      isWanted = false;
    };
  }, [isShort, older]);

  // The list keeps its first row in place. But older messages go below the first day, and may join the first message,
  // so these are left out while more will come.
  const isOnline = useConnection().state.kind === "online";
  const willGrow = isOnline && hasOlder && rows.length >= SCREEN_ROWS && timeline.messages[0]?.seq !== timeline.at;
  const shown = useMemo(
    () => (willGrow ? rows.slice(rows.findIndex(({ kind }) => kind === "message") + 1) : rows),
    [rows, willGrow],
  );
  return { rows: shown, timeline, addOlder };
}

/** The actions stay the same object when `onOpenThread` is written inline, or every row would be drawn again. */
function useActions(onOpenThread: MessageListProps["onOpenThread"]) {
  const [menu, setMenu] = useState<MenuTarget>();
  const [failure, setFailure] = useState("");
  const latest = useRef(onOpenThread);
  useEffect(() => {
    latest.current = onOpenThread;
  });

  const hasThreads = onOpenThread !== undefined;
  const actions = useMemo<RowActions>(
    () => ({
      openMenu: (message, caption) => setMenu({ message, caption }),
      openThread: hasThreads ? (root) => latest.current?.(root) : undefined,
      carry: (work) => {
        setFailure("");
        work.catch((error) => setFailure(failureText(error)));
      },
    }),
    [hasThreads],
  );
  return { actions, menu, closeMenu: () => setMenu(undefined), failure };
}

/** Marks the timeline as read whenever the user sees another newest message. */
function useReading(id: string, thread: number | undefined, seen: Message | undefined): void {
  const client = useChat();
  const isInBackground = useConnection().state.kind === "suspended";
  const seq = seen?.seq;

  useEffect(() => {
    if (seq === undefined || isInBackground) return;
    if (thread === undefined) client.receipts.read(client.channel(id).id);
    else client.threads.read(id, thread).catch(() => {});
  }, [client, id, thread, seq, isInBackground]);
}

/** Calls `sent` when the user has sent another message. */
function useOnSend(id: string, thread: number | undefined, sent: () => void): void {
  // A timeline in the past does not have it.
  const cmid = useChatValue(["messages"], (client) => client.conversation(id).unsent(thread).at(-1)?.cmid, [
    id,
    thread,
  ]);
  const known = useRef(new Set([undefined, cmid]));
  useEffect(() => {
    if (known.current.has(cmid)) return;
    known.current.add(cmid);
    sent();
  });
}

function distanceToEnd({ contentSize, contentOffset, layoutMeasurement }: NativeScrollEvent): number {
  return contentSize.height - contentOffset.y - layoutMeasurement.height;
}

const styles = StyleSheet.create({
  fill: { flex: 1 },
  typing: { height: 18, paddingHorizontal: 12 },
  toEnd: { position: "absolute", end: 12, bottom: 28, borderRadius: 22 },
});
