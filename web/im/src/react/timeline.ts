// The hook for the messages of a conversation or thread.

import { useEffect, useMemo, useState } from "react";
import type { Client } from "../client.js";
import type { Outgoing } from "../state/conversation.js";
import type { Message } from "../state/log.js";
import type { TimelineWindow } from "../state/window.js";
import type { TimelineOptions } from "../state/windows.js";
import { useChat } from "./provider.js";
import { useChatValue } from "./value.js";

/** What a timeline shows, and how it gets more. */
export interface Timeline {
  /** Ascending. One that has not changed stays the same object. */
  messages: Message[];
  /** The user's messages that wait or were refused, which follow `messages`. */
  unsent: Outgoing[];
  /** The message that a thread begins with, or its placeholder. */
  root: Message | undefined;
  /** The `seq` that it was opened at or has jumped to, for scrolling there. */
  at: number | undefined;
  /** False while `messages` is empty only because they have not come yet. */
  isLoaded: boolean;
  hasOlder: boolean;
  /** Whether the newest messages are not among these, as after a jump. */
  hasNewer: boolean;
  /** Adds a page at the start. Resolves with false if there are no more, or no room for more. */
  older(): Promise<boolean>;
  /** Adds a page at the end. Resolves with false if there are no more. */
  newer(): Promise<boolean>;
  /** Goes to the messages around one. Resolves with it, if the user can see it. */
  jump(seq: number): Promise<Message | undefined>;
  /** Goes to the newest messages. */
  toEnd(): Promise<void>;
}

type Moves = Pick<Timeline, "older" | "newer" | "jump" | "toEnd">;
type TimelineState = Omit<Timeline, keyof Moves>;

/**
 * A window of a conversation for as long as the component is there. With `thread`, or a number in place of the
 * options, it has the replies to that `seq`. It opens at the message `at`, or else at the end.
 */
export function useTimeline(id: string, options?: number | Pick<TimelineOptions, "thread" | "at">): Timeline {
  const client = useChat();
  const { thread, at } = typeof options === "number" ? { thread: options, at: undefined } : (options ?? {});
  const key = `${id} ${thread} ${at}`;
  const [opened, setOpened] = useState<{ moves: Moves; window: TimelineWindow }>();
  // Another timeline has other moves.
  const { moves, attach } = useMemo(deferredMoves, [client, key]);

  useEffect(() => {
    const window = client.openTimeline(id, { thread, at, followsJumps: true });
    attach(window);
    setOpened({ moves, window });
    return window.close;
  }, [client, id, thread, at, moves, attach]);

  const window = opened?.moves === moves ? opened.window : undefined;
  const state = useChatValue(
    ["messages", "state"],
    () => (window === undefined ? beforeOpening(client, id, thread, at) : stateOf(window)),
    [window, key],
  );
  return useMemo(() => ({ ...state, ...moves }), [state, moves]);
}

/** The moves of a window that an effect opens later. Those that are called before wait for it. */
function deferredMoves(): { moves: Moves; attach(window: TimelineWindow): void } {
  let current: TimelineWindow;
  let wake: () => void;
  const attached = new Promise<void>((done) => {
    wake = done;
  });

  const moves: Moves = {
    older: () => attached.then(() => current.older()),
    newer: () => attached.then(() => current.newer()),
    jump: (seq) => attached.then(() => current.jump(seq)),
    toEnd: () => attached.then(() => current.toEnd()),
  };
  // In strict mode, React opens a second window.
  const attach = (window: TimelineWindow): void => {
    current = window;
    wake();
  };
  return { moves, attach };
}

function stateOf({ messages, unsent, root, at, isLoaded, hasOlder, hasNewer }: TimelineState): TimelineState {
  // The client changes these in place.
  const copies = unsent.map((one) => ({ ...one, upload: one.upload && { ...one.upload } }));
  return { messages, unsent: copies, root, at, isLoaded, hasOlder, hasNewer };
}

/** The first drawing comes before the effect that opens the window. It has what is in memory. */
function beforeOpening(client: Client, id: string, thread: number | undefined, at: number | undefined): TimelineState {
  const conversation = client.conversation(id);
  const hasNewer = at !== undefined || conversation.hasNewer;
  return stateOf({
    messages: hasNewer ? [] : conversation.timeline(thread),
    unsent: hasNewer ? [] : conversation.unsent(thread),
    root: thread === undefined ? undefined : conversation.message(thread),
    at: undefined,
    isLoaded: false,
    hasOlder: false,
    hasNewer: false,
  });
}
