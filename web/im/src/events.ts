// Event emitter.

import type { Message } from "./state/log.js";

type Listener = (id: string, message: Message) => void;

/** What changed. `id` says of which: a conversation, or a user for presence; empty where it is about all. */
export type EventName =
  | "state"
  | "conversations"
  | "messages"
  | "typing"
  | "presence"
  | "people"
  | "group"
  | "calls"
  | "scheduled"
  | "live"
  | "store"
  | "changes";

/** The one event that says what has happened, and not only where. */
type AnyEvent = EventName | "message";

/** Notifies listeners of a change; they read the current state from the client. */
export class Events {
  private readonly listeners = new Map<AnyEvent, Set<Listener>>();

  /** Listens; what is returned ends it. */
  on(name: AnyEvent, listener: Listener): () => void {
    const all = this.listeners.get(name) ?? new Set();
    this.listeners.set(name, all);
    all.add(listener);
    return () => all.delete(listener);
  }

  /** Whether anybody listens. */
  isHeard(name: AnyEvent): boolean {
    return (this.listeners.get(name)?.size ?? 0) > 0;
  }

  emit(name: AnyEvent, id = "", message?: Message): void {
    for (const listener of [...(this.listeners.get(name) ?? [])]) {
      try {
        listener(id, message as Message);
      } catch (error) {
        // The application's fault is reported, but must not interrupt a change of the model.
        queueMicrotask(() => {
          throw error;
        });
      }
    }
  }
}
