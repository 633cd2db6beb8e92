// The history of calls, as an operator reads it through the API and in the console.

import { chatToken, ok } from "./chat.mjs";
import { until } from "./wait.mjs";

export const operatorToken = () => chatToken({ sub: "operator", im: undefined, nodeAdmin: true });

/** What follows `/v1/history/calls`. */
export const readHistory = (node, path = "", token = operatorToken()) =>
  ok(node, "GET", `/history/calls${path}`, { token });

/** The latest call of a room, with its `sessions`. */
export async function latestCall(node, room) {
  const {
    calls: [call],
  } = await readHistory(node, `?room=${encodeURIComponent(room)}&limit=1`);
  return { ...call, ...(await readHistory(node, `/${call.id}/sessions`)) };
}

/** Waits until a session of `identity` has a finding of this kind that passes `test`, and returns the finding. */
export function finding(node, room, identity, kind, test = () => true) {
  return until(`the history to find ${kind} of ${identity}`, async () => {
    const sessions = (await latestCall(node, room)).sessions.filter((session) => session.identity === identity);
    const found = sessions.flatMap(({ findings = [] }) => findings).find((one) => one.kind === kind && test(one));
    if (!found) throw new Error(JSON.stringify(sessions));
    return found;
  });
}

/** The text of an element, without the marks that isolate names. */
export async function textOf(page, selector) {
  return (await page.$eval(selector, (element) => element.textContent)).replaceAll(/[\u2068\u2069]/g, "");
}
