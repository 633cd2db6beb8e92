// The views that a user has open. The application opens them again after a restart.

import type { Client } from "../../src/client";
import { RequestError } from "../../src/link";
import type { TimelineWindow } from "../../src/state/window";
import { mainWindow, showEnd } from "../windows";

/** What is open of a conversation. */
export interface View {
  isEntered: boolean;
  /** Whether it goes back to the first message, and has all threads open. */
  isWhole: boolean;
  roots: Set<number>;
  hasThreadList: boolean;
  /** The messages at which windows of their own were opened. */
  places: Set<number>;
  /** Those windows and the threads' own. They end with the application. */
  windows: Map<string, TimelineWindow>;
}

/** By conversation. */
export type Screen = Map<string, View>;

export function viewOf(screen: Screen, id: string): View {
  const view = screen.get(id) ?? {
    isEntered: false,
    isWhole: false,
    roots: new Set(),
    hasThreadList: false,
    places: new Set(),
    windows: new Map(),
  };
  screen.set(id, view);
  return view;
}

/** Has the client fetch what a view shows. */
export async function draw(client: Client, id: string, view: View): Promise<void> {
  if (view.hasThreadList) client.threads.watch(id);
  openWindows(client, id, view);
  if (!view.isEntered) return;

  await showEnd(client, id);
  await client.receipts.fetchCursors(client.conversation(id));
  while (view.isWhole && (await mainWindow(client, id).older()));
  const roots = view.isWhole ? client.conversation(id).log?.messages.flatMap(({ thread }) => thread ?? []) : view.roots;
  for (const root of new Set(roots)) {
    while (await client.threads.older(id, root));
  }
}

/** Opens the windows that a view has beside the shared one. */
export function openWindows(client: Client, id: string, { roots, places, windows }: View): void {
  const wanted = [...[...roots].map((thread) => ({ thread })), ...[...places].map((at) => ({ at }))];
  for (const options of wanted.filter((one) => !windows.has(JSON.stringify(one)))) {
    const window = client.openTimeline(id, options);
    windows.set(JSON.stringify(options), window);
    allowRefusal(window.loaded);
  }
}

/** The server may refuse what a user does. Any other failure is left unhandled, and so is reported. */
export function allowRefusal(work: Promise<unknown>): void {
  work.catch((error: unknown) => {
    if (!(error instanceof RequestError)) throw error;
  });
}
