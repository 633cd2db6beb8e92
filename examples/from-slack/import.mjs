// Imports an unpacked Slack export: `node import.mjs [--dry-run] [--add-members] FOLDER`, with STOA_URL and a back
// end's STOA_TOKEN. It prints each refused row, and exits with 1 if there was one. Running it again adds only what is
// missing, and no members to a group that is in use, unless `--add-members` asks for them.

import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";

import { SlackExport } from "./export.mjs";
import { messageRows } from "./messages.mjs";

const ROWS_MAX = 500;
/** Half of what a request may have, so that a single large row always fits. */
const BYTES_MAX = 512 * 1024;
const ACCOUNTS_AT_ONCE = 200;
const ATTEMPTS_MAX = 10;
const RETRY_MS = 2000;

const options = { "dry-run": { type: "boolean" }, "add-members": { type: "boolean" } };
const { values, positionals } = parseArgs({ options, allowPositionals: true });
const { STOA_URL = "http://127.0.0.1:7880", STOA_TOKEN } = process.env;
if (positionals.length !== 1 || !STOA_TOKEN) {
  console.error("usage: STOA_URL=... STOA_TOKEN=... node import.mjs [--dry-run] [--add-members] FOLDER");
  process.exit(2);
}

const isDryRun = values["dry-run"] === true;
const totals = new Map();
const count = (what) => totals.set(what, (totals.get(what) ?? 0) + 1);

/** Imports can be repeated, so a request is tried again while the node is busy or away. */
async function request(method, path, body) {
  const headers = { authorization: `Bearer ${STOA_TOKEN}`, "content-type": "application/json" };
  for (let attempt = 1; ; attempt += 1) {
    const response = await fetch(`${STOA_URL}/v1${path}`, { method, headers, body: JSON.stringify(body) }).catch(
      (error) => error,
    );
    if (response.ok) return response.json();

    const mayPass = response instanceof Error || response.status === 429 || response.status >= 500;
    if (!mayPass || attempt === ATTEMPTS_MAX) {
      if (response instanceof Error) throw response;
      const { detail = response.statusText } = await response.json().catch(() => ({}));
      throw Object.assign(new Error(detail), { path, status: response.status });
    }
    await sleep(RETRY_MS);
  }
}

/** Sends rows, and returns their results. A dry run keeps nothing, so `context` repeats what they depend on. */
async function send(path, list, rows, context = {}) {
  if (isDryRun) return (await request("POST", "/import/dry-run", { ...context, [list]: rows }))[list];

  const response = await request("POST", `${path}/import`, { [list]: rows });
  return response.rows ?? response.accounts;
}

function report(list, results, describe) {
  for (const [index, { outcome, message }] of results.entries()) {
    count(`${list} ${outcome}`);
    if (outcome !== "refused") continue;

    console.log(`refused: ${describe(index)}: ${message}`);
    process.exitCode = 1;
  }
}

function* chunks(rows, size) {
  for (let from = 0; from < rows.length; from += size) yield rows.slice(from, from + size);
}

const usersOf = (row) => [row.sender, ...(row.reactedBy ?? []).flatMap(({ users }) => users)];

/** The rows of each request. A reply needs its root in the same request, so `roots` repeats those of earlier ones. */
function* messageBatches(rows) {
  const byCmid = new Map(rows.map((row) => [row.cmid, row]));
  let batch;
  for (const row of rows) {
    const root = byCmid.get(row.threadCmid);
    const needed = root ? [root, row] : [row];
    const bytes = Buffer.byteLength(JSON.stringify(needed));
    const users = needed.flatMap(usersOf);
    // A dry run also names the accounts of the owner, or of both users.
    const isFull = () =>
      Math.max(batch.all.size, batch.users.size + users.length) + 2 > ROWS_MAX || batch.bytes + bytes > BYTES_MAX;
    if (batch === undefined || isFull()) {
      if (batch) yield batch;
      batch = { roots: [], rows: [], all: new Set(), users: new Set(), bytes: 0 };
    }

    if (root && !batch.all.has(root)) batch.roots.push(root);
    batch.rows.push(row);
    batch.bytes += bytes;
    for (const one of needed) batch.all.add(one);
    for (const user of users) batch.users.add(user);
  }
  if (batch) yield batch;
}

/** What a dry run has to make first: some accounts, and the conversation's group or both its users. */
function contextOf({ group, members }, users) {
  const accounts = [...new Set([...(group ? [group.owner] : members), ...users])].map((user) => ({ user }));
  return { accounts, groups: group ? [group] : [] };
}

/** Whether an earlier run made the group that has this row's id. Only an import can give a group a date in the past. */
async function isOurs({ id, kind, owner, createdAt }) {
  const found = await request("GET", `/groups/${id}`);
  // JSON leaves out the default kind.
  return (
    (found.kind ?? "GROUP_KIND_PRIVATE") === kind &&
    (createdAt > 0 ? Number(found.createdAt) === createdAt : found.owner === owner)
  );
}

/** Returns whether the group is there. */
async function importGroup(conversation) {
  const { group, label, members } = conversation;
  let [result] = await send("/groups", "groups", [group], contextOf(conversation, []));
  if (result.outcome === "exists" && !(await isOurs(group)))
    result = { outcome: "refused", message: `another group has the id ${group.id}` };
  report("groups", [result], () => label);
  if (result.outcome === "refused") return false;

  const others = members.filter((user) => user !== group.owner);
  const add = result.outcome === "created" || values["add-members"] ? importMembers : completeMembers;
  for (const users of chunks(others, ROWS_MAX - 1)) await add(conversation, users);
  return true;
}

/** This also brings back those who have left or were removed. */
async function importMembers(conversation, users) {
  const { group, label } = conversation;
  const rows = users.map((user) => ({ user, joinedAt: group.createdAt }));
  const context = { ...contextOf(conversation, users), group: group.id };
  const results = await send(`/groups/${group.id}/members`, "members", rows, context);
  report("members", results, (index) => `${users[index]} in ${label}`);
}

/** Finishes a run that was cut. Stoa adds a repeated group's members only while it is unused and has lost none. */
async function completeMembers(conversation, users) {
  const { group, label } = conversation;
  const [result] = await send("/groups", "groups", [{ ...group, members: users }], contextOf(conversation, users));
  if (result.outcome === "refused") report("groups", [result], () => label);
  for (const { user, message } of result.failed ?? [])
    report("members", [{ outcome: "refused", message }], () => `${user} in ${label}`);
}

async function importMessages(conversation, all) {
  for (const { roots, rows, users } of messageBatches(all)) {
    const context = { ...contextOf(conversation, users), conversation: conversation.id };
    const messages = [...roots.sort((one, other) => one.at - other.at), ...rows];
    const results = await send(`/conversations/${conversation.id}/messages`, "messages", messages, context).catch(
      (error) => {
        // One of its two users is deleted. The other conversations go on.
        if (error.status !== 404 || isDryRun) throw error;
        return messages.map(() => ({ outcome: "refused", message: error.message }));
      },
    );
    report(
      "messages",
      results.slice(roots.length),
      (index) => `${conversation.label} at ${new Date(rows[index].at).toISOString()}`,
    );
  }
}

const slack = new SlackExport(positionals[0]);
const conversations = slack.conversations();
for (const name of slack.unknownFolders(conversations)) count(`left out: the folder ${name}, of no conversation`);

for (const accounts of chunks(slack.accounts(conversations), ACCOUNTS_AT_ONCE)) {
  report("accounts", await send("/accounts", "accounts", accounts), (index) => accounts[index].user);
}
for (const conversation of conversations) {
  const leaveOut = (what) => count(`left out: ${what}`);
  if (!conversation.group && conversation.members.length !== 2) {
    leaveOut("conversations with oneself");
  } else if (!conversation.group || (await importGroup(conversation))) {
    await importMessages(conversation, messageRows(conversation, slack.records(conversation), slack.names, leaveOut));
  }
}

for (const [what, number] of [...totals].sort()) console.log(`${what}: ${number}`);
if (isDryRun) console.log("This was a dry run, and nothing was changed.");
