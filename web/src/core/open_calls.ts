// Which calls the tabs of this browser are in. Each holds a lock, which also ends when its tab crashes.

/** A conversation's call, or any other. */
export type CallKind = "chat" | "meeting";

const lockOf = (kind: CallKind): string => `stoa.call.${kind}`;

/** Counts this tab as in a call, until the returned function is called. */
export function holdCall(kind: CallKind): () => void {
  let release = (): void => {};
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  // Locks exist only on https and localhost, as do microphones.
  navigator.locks?.request(lockOf(kind), { mode: "shared" }, () => released).catch(() => {});
  return release;
}

/** The kinds of the calls that go on. */
export async function openCalls(): Promise<CallKind[]> {
  const locks = await navigator.locks?.query().catch(() => undefined);
  return (["chat", "meeting"] as const).filter((kind) => locks?.held?.some(({ name }) => name === lockOf(kind)));
}
