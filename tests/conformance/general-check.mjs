// What must hold after every scenario: the client shows what the server has, and each send is stored once, in order.

import { backendToken, ok } from "../harness/chat.mjs";
import { download } from "../harness/files.mjs";
import { describe, fileOf, hexCmid, serverState } from "./server-state.mjs";
import { difference, timelineKey } from "./state.mjs";

/** Of an account with more conversations, only the first ones have their whole history compared. */
const WHOLE_HISTORIES_MAX = 5;

/** @typedef {import("./scenario-run.mjs").ScenarioRun} ScenarioRun */

/** @param {ScenarioRun} run */
export async function generalCheck(run) {
  run.proxy.heal();
  await run.faultsStruck();

  await run.waitFor("the client to catch up and empty its outbox", async () => {
    const state = await run.app.state();
    const unsent = Object.values(state.timelines)
      .flat()
      .filter((message) => message.status !== "sent");
    return difference({ ...state, unsent }, { connection: "online", synced: true, unsent: [] }, "state");
  });
  await run.waitFor("each send to be stored once, in order", () => sendsDifference(run));

  // First as the scenario left the screens, since opening a timeline or paging in it might repair it.
  await converge(run);

  const { conversations, timelines } = await run.app.state();
  const targets = conversations.slice(0, WHOLE_HISTORIES_MAX).map(({ id }) => ({ conversation: id }));
  for (const [key, { conversation }] of run.app.watched) {
    const roots = timelines[key].filter((message) => message.replies > 0);
    targets.push(...roots.map(({ seq }) => ({ conversation, thread: seq })));
  }
  for (const target of targets) {
    if (!run.app.watched.has(timelineKey(target))) await run.app.watch(target);
  }
  await converge(run, { wholeHistory: true });
}

/**
 * Waits until the client's state equals the server's. A timeline may lack older messages, unless `wholeHistory` has the
 * app page back to the first.
 * @param {ScenarioRun} run
 */
export async function converge(run, { wholeHistory = false } = {}) {
  const { app } = run;
  const checker = await run.device(app.user, "checker");

  await run.waitFor("the client's state to equal the server's", async () => {
    const state = await app.state();
    if (!state.synced) return `the client is ${state.connection} and not synced`;

    const expected = await serverState(checker, app, state.conversations);
    for (const [key, target] of app.watched) {
      const oldestShown = state.timelines[key]?.[0]?.seq ?? 0;
      const newer = expected.timelines[key].filter((message) => message.seq >= oldestShown);

      if (!wholeHistory) expected.timelines[key] = newer;
      else if (newer.length < expected.timelines[key].length) await app.command("older", target);
    }
    return difference(state, expected, "state");
  });
}

/**
 * All messages of a conversation, as the back end sees them: also those that the user has hidden or can no longer see.
 */
async function storedMessages(node, conversation) {
  const messages = [];
  for (let from = 1; from;) {
    const page = await ok(node, "GET", `/conversations/${conversation}/messages?from=${from}&limit=100`, {
      token: backendToken(),
    });
    messages.push(...(page.messages ?? []));
    from = page.next;
  }
  return messages;
}

/** @param {ScenarioRun} run */
async function sendsDifference(run) {
  const { sends } = run.app;

  for (const conversation of new Set(sends.map((send) => send.conversation))) {
    const made = sends.filter((send) => send.conversation === conversation);
    const users = new Set(made.map((send) => send.user));

    // By sender and not by cmid, so that a copy under a new cmid counts too.
    const isByApp = (message) =>
      users.has(message.sender) && !message.content?.tip && !run.otherCmids.has(hexCmid(message.cmid));
    const stored = (await storedMessages(run.node, conversation)).filter(isByApp);

    const actual = stored.map((message) => ({
      text: describe(message).text,
      user: message.sender,
      cmid: hexCmid(message.cmid),
    }));
    const expected = made.map(({ text, user, cmid }, index) => {
      const isChanged = stored[index]?.gone || stored[index]?.edits;
      return isChanged ? { user, cmid } : { text, user, cmid };
    });
    const found =
      difference(actual, expected, `the server's copy of the sends to ${conversation}`) ??
      (await filesDifference(run, stored));
    if (found) return found;
  }
  return undefined;
}

async function filesDifference(run, messages) {
  for (const file of messages.map((message) => fileOf(message.content)).filter(Boolean)) {
    const { bytes } = await download(run.node, file.url);
    if (!bytes.equals(run.files.get(file.name))) return `the server's ${file.name} is not the file that was sent`;
  }
  return undefined;
}
