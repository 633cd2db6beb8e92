// An erasure on real nodes: it outlasts their deaths, and a restore undoes neither it nor a removal.

import { strict as assert } from "node:assert";
import { mkdir, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

import { operatorToken } from "../../harness/call-history.mjs";
import { backendToken, chatToken, enroll, newCmid, ok, rest, text } from "../../harness/chat.mjs";
import { upload } from "../../harness/files.mjs";
import { extended } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { filesIn } from "../library/kit/ingest.mjs";
import { attempt, dataOf, form, machines } from "./kit.mjs";

const MARK = "qwjzerasedvxk";
const MESSAGES = "/conversations/c:ada:zoe/messages";
const IMPORT_MAX = 500;
const PURGE_AT_ONCE = { STOA_CHAT__PURGE_WITHIN_HOURS: "0" };

const ask = (node, method, path, body) => ok(node, method, path, { token: backendToken(), body });
const inState = (node, state) =>
  until(`zoe to be ${state}`, async () => (await ask(node, "GET", "/erasures/zoe")).state === state);

async function succeeds(args, env) {
  const { code, printed } = await attempt(args, env);
  assert.equal(code, 0, printed);
  return printed;
}

/** Zoe writes so many imports of messages, and uploads a file. */
async function write(node, imports) {
  await enroll(node, ["ada", "zoe"]);
  for (let done = 0; done < imports; done += 1) {
    const messages = Array.from({ length: IMPORT_MAX }, () => ({
      cmid: newCmid(),
      sender: "zoe",
      content: text(MARK),
    }));
    await ask(node, "POST", `${MESSAGES}/import`, { messages });
  }
  await upload(node, chatToken({ sub: "zoe" }), Buffer.from(MARK), MARK);
}

async function filesWithMark(node) {
  const found = [];
  for (const { path } of await filesIn(dataOf(node))) {
    // A running node replaces some of its files.
    if ((await readFile(path).catch(() => "")).includes(MARK)) found.push(path);
  }
  return found;
}

async function jobOf(node) {
  const { jobs } = await ok(node, "GET", "/jobs", { token: operatorToken() });
  return jobs.find(({ kind }) => kind === "remove_messages");
}

extended("an erasure ends although the job's node is killed, and then the leader", {}, async ({ later }) => {
  const cluster = later(await machines(3, PURGE_AT_ONCE));
  const nodes = cluster.all;
  await form(nodes);
  await write(nodes[0], 20);

  await ask(nodes[0], "DELETE", "/accounts/zoe?erase=true");
  const holderId = await until("the job's node", async () => (await jobOf(nodes[0]))?.node);
  const holder = nodes.find(({ id }) => id === holderId);
  await holder.end();

  const others = nodes.filter((node) => node !== holder);
  await until(
    "another node to take the job",
    async () => ![holderId, null].includes((await jobOf(others[0])).node ?? null),
  );
  const leaderId = await cluster.leader(others);
  assert.equal((await ask(others[0], "GET", "/erasures/zoe")).state, "erasing");
  const leader = nodes.find(({ id }) => id === leaderId);
  await leader.end();

  await holder.spawn();
  await until(
    "the others to purge",
    async () => `${(await ask(holder, "GET", "/erasures/zoe")).waitsFor}` === `${leaderId}`,
  );
  await leader.spawn();
  await inState(leader, "purged");
  for (const node of nodes) assert.deepEqual(await filesWithMark(node), []);
});

extended(
  "a purge takes copies that the log has forgotten, and waits for an upload that cannot be removed",
  {},
  async ({ later }) => {
    const [node] = later(await machines(1, PURGE_AT_ONCE)).all;
    await form([node]);
    await write(node, 0);
    const copy = (await filesWithMark(node)).find((path) => /stored\/\w\w\/\w{32}$/.test(path));
    const folder = dirname(dirname(dirname(copy)));
    // It counts as a part of that upload, but the upload's removal misses it.
    const stuck = join(folder, "uploads", `${"b".repeat(32)}.stuck`);
    for (const name of ["uploads", "orphans"]) await mkdir(join(folder, name), { recursive: true });
    await writeFile(stuck, MARK);
    await writeFile(join(folder, "orphans", "a".repeat(32)), MARK);

    await ask(node, "DELETE", "/accounts/zoe?erase=true");
    await until("the purge to fail", () => node.log.some((line) => line.includes("is still in")));
    assert.equal((await ask(node, "GET", "/erasures/zoe")).state, "erased");
    await rm(stuck);
    await succeeds(["cluster", "compact", "--url", node.http]);
    await inState(node, "purged");
    assert.deepEqual(await filesWithMark(node), []);
  },
);

extended("the restore of an older backup erases again whom the newest has as erased", {}, async ({ later }) => {
  const cluster = later(await machines(2, PURGE_AT_ONCE));
  const [old, restored] = cluster.all;
  const folder = join(cluster.dir, "backup");
  const backUp = () => succeeds(["backup", "--url", old.http, "--to", folder]);
  await form([old]);
  await write(old, 1);
  await ask(old, "POST", "/messages?as=ada", { user: "zoe", content: text("kept") });
  await backUp();

  // The older backup does not know this one.
  await enroll(old, ["yan"]);
  for (const user of ["yan", "zoe"]) await ask(old, "DELETE", `/accounts/${user}?erase=true`);
  await backUp();
  await old.end();

  const [older] = (await readdir(join(folder, "rows"))).filter((name) => name.endsWith(".backup")).sort();
  const env = { ...restored.env, STOA_PORT_BASE: `${restored.base}` };
  assert.match(
    await succeeds(["restore", join(folder, "rows", older), "--data", dataOf(restored)], env),
    /has 2 erasures/,
  );
  await restored.spawn();

  const page = JSON.stringify(await ask(restored, "GET", `${MESSAGES}?down=true`));
  assert.ok(page.includes("kept") && !page.includes(MARK), page);
  assert.equal((await rest(restored, "GET", "/account", { token: chatToken({ sub: "zoe" }) })).status, 404);
  assert.equal(
    (await rest(restored, "POST", "/accounts", { token: backendToken(), body: { user: "yan" } })).status,
    409,
  );
  await inState(restored, "purged");
  assert.deepEqual(await filesWithMark(restored), []);
});

extended(
  "the restore of an older backup readmits nobody to a group that was dismissed later",
  {},
  async ({ later }) => {
    const cluster = later(await machines(2));
    const [old, restored] = cluster.all;
    const folder = join(cluster.dir, "backup");
    const backUp = () => succeeds(["backup", "--url", old.http, "--to", folder]);
    await form([old]);
    await enroll(old, ["ada", "bob", "eve"]);
    for (const id of ["board", "club"]) {
      await ask(old, "POST", "/groups?as=ada", { id, kind: "GROUP_KIND_PUBLIC", members: ["eve"] });
      const bob = { user: "bob", role: "ROLE_ADMIN", card: "Bobby", mutedUntil: Date.now() + 3_600_000 };
      await ask(old, "POST", `/groups/${id}/members/import`, { members: [bob] });
      await ask(old, "POST", "/messages?as=ada", { conversation: `g:${id}`, content: text("minutes") });
    }
    const standings = async (node) =>
      (await ask(node, "GET", "/groups/board/members")).members
        .map(({ user, role, card, joinedAt, mutedUntil }) => ({ user, role, card, joinedAt, mutedUntil }))
        .sort((one, other) => one.user.localeCompare(other.user));
    await backUp();

    await ask(old, "POST", "/groups/board/members/remove", { users: ["eve"] });
    const before = await standings(old);
    for (const id of ["board", "club"]) await ask(old, "DELETE", `/groups/${id}`);
    await backUp();
    await old.end();

    const [older] = (await readdir(join(folder, "rows"))).filter((name) => name.endsWith(".backup")).sort();
    const env = { ...restored.env, STOA_PORT_BASE: `${restored.base}` };
    const printed = await succeeds(["restore", join(folder, "rows", older), "--data", dataOf(restored)], env);
    await restored.spawn();

    const reads = async (sub, group) => {
      const answer = await rest(restored, "GET", `/conversations/g:${group}/messages?down=true`, {
        token: chatToken({ sub }),
      });
      return JSON.stringify(answer.body).includes("minutes");
    };
    assert.deepEqual([await reads("eve", "club"), await reads("eve", "board")], [true, false]);
    assert.match(printed, /the group board was dismissed.*: 3$/m);

    const [, rosters] = printed.match(/the members of the closed groups are in (.*):$/m);
    assert.equal((await stat(rosters)).mode & 0o077, 0);
    const read = async (name) => JSON.parse(await readFile(join(rosters, name), "utf8"));
    for (const { group, owner, files } of await read("groups.json")) {
      for (const file of files) {
        const members = (await read(file)).members.filter(({ user }) => user !== "eve");
        await ask(restored, "POST", `/groups/${group}/members/import`, { members });
      }
      await ask(restored, "PUT", `/groups/${group}/owner`, { to: owner });
    }
    assert.deepEqual(await standings(restored), before);
    assert.deepEqual([await reads("bob", "board"), await reads("eve", "board")], [true, false]);
  },
);
