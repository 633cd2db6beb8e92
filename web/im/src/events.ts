// Event emitter.

type Listener = (id: string) => void;

/** What changed. `id` says of which: a conversation, or a user for presence; empty where it is about all. */
export type EventName = "state" | "conversations" | "messages" | "typing" | "presence" | "people" | "group" | "calls" | "scheduled" | "live" | "store";

/** Notifies listeners of a change; they read the current state from the client. */
export class Events {
  private readonly listeners = new Map<EventName, Set<Listener>>();

  /** Listens; what is returned ends it. */
  on(name: EventName, listener: Listener): () => void {
    const all = this.listeners.get(name) ?? new Set();
    this.listeners.set(name, all);
    all.add(listener);
    return () => all.delete(listener);
  }

  /** Whether anybody listens. */
  isHeard(name: EventName): boolean {
    return (this.listeners.get(name)?.size ?? 0) > 0;
  }

  emit(name: EventName, id = ""): void {
    for (const listener of [...(this.listeners.get(name) ?? [])]) {
      try {
        listener(id);
      } catch (error) {
        // The application's fault is reported, but must not interrupt a change of the model.
        queueMicrotask(() => {
          throw error;
        });
      }
    }
  }
}
