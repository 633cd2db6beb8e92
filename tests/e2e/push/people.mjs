// Users with push targets, made and played by a back end.

import { backendToken, enroll, ok, text } from "../../harness/chat.mjs";

const IMPORT_MAX = 500;
const AT_ONCE = 50;

/** A request of the back end, in the name of `user` if there is one. */
export const act = (node, user, method, path, body) =>
  ok(node, method, user ? `${path}?as=${user}` : path, { token: backendToken(), body });

export const status = (node) => act(node, "", "GET", "/push/status");

export const say = (node, from, conversation, words) =>
  act(node, from, "POST", `/conversations/${conversation}/messages`, { content: text(words) });

/** Registers a target of a stand-in, and returns it. */
export async function register(node, user, device, target) {
  await act(node, user, "PUT", `/push/targets/${device}`, target);
  return target;
}

const chunks = (list, size) => Array.from({ length: Math.ceil(list.length / size) }, (_, n) => list.slice(n * size, (n + 1) * size));

export async function enrollAll(node, users) {
  for (const some of chunks(users, IMPORT_MAX)) await enroll(node, some);
}

/** Gives each user a phone with the target that `make` returns. */
export async function registerAll(node, users, make) {
  const targets = [];
  for (const some of chunks(users, AT_ONCE)) targets.push(...(await Promise.all(some.map((user) => register(node, user, "phone", make())))));
  return targets;
}

/** Makes a group without inviting anybody, and returns its conversation. */
export async function importGroup(node, id, owner, users) {
  await act(node, "", "POST", "/groups/import", { groups: [{ id, owner, kind: "GROUP_KIND_COMMUNITY", name: `Group ${id}` }] });
  for (const some of chunks(users, IMPORT_MAX)) {
    await act(node, "", "POST", `/groups/${id}/members/import`, { members: some.map((user) => ({ user })) });
  }
  return `g:${id}`;
}
