// What the server offers to clients with a store: whole rows of the list, news of peers, bulk requests and resets.

import { strict as assert } from "node:assert";
import { join } from "node:path";

import { Chatter, chatToken, enroll, ok, privately, rest, text } from "../../harness/chat.mjs";
import { stoa } from "../../harness/cluster.mjs";
import { download, upload } from "../../harness/files.mjs";
import { StoaNode } from "../../harness/node.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";

const shared = stage();
const as = (user, method, path, body, node = shared.node) =>
  ok(node, method, path, { token: chatToken({ sub: user }), body });

async function ownNode(later) {
  const node = await StoaNode.start();
  later({ log: node.log, close: () => node.stop() });
  return node;
}

/** Has `user` confirm two conversations and one that is not the user's, and returns what the senders then see. */
async function deliverMany(node, user, senders) {
  await enroll(node, [user, ...senders]);
  for (const sender of senders) await as(sender, "POST", "/messages", { user, content: text("hello") }, node);
  const conversations = [privately(...senders), ...senders.map((sender) => privately(user, sender))];
  await as(
    user,
    "PUT",
    "/delivered",
    { conversations: conversations.map((conversation) => ({ conversation, seq: 1 })) },
    node,
  );

  const seen = senders.map((sender) => as(sender, "GET", `/conversations/${privately(user, sender)}`, undefined, node));
  return (await Promise.all(seen)).map(({ peerDelivered }) => peerDelivered);
}

scenario("a conversation has all that its row in a list shows", shared, async () => {
  await enroll(shared.node, ["ann", "ben"]);
  await as("ann", "POST", "/groups", { id: "team", name: "Team", avatar: "https://example.org/team.png" });
  await as("ann", "POST", "/groups/team/members", { users: ["ben"] });
  const { at } = await as("ann", "POST", "/messages", {
    conversation: "g:team",
    content: text("hi"),
    options: { mentions: ["ben"] },
  });

  const [team] = (await as("ben", "GET", "/conversations")).conversations;
  assert.deepEqual(
    [team.title, team.avatar, team.mentioned, team.firstVisible, team.activeAt],
    ["Team", "https://example.org/team.png", true, "2", at],
  );
  await as("ben", "PUT", "/conversations/g:team/read", { seq: team.head });
  assert.equal((await as("ben", "GET", "/conversations/g:team")).mentioned, undefined);
});

scenario(
  "a peer's cursor and name come with a sync, and own reactions only in responses",
  shared,
  async ({ later }) => {
    await enroll(shared.node, ["cyd", "dan"]);
    const [cyd, dan] = await Promise.all(
      ["cyd", "dan"].map(async (user) => later(await Chatter.connect(shared.node, user))),
    );
    const { conversation, seq } = await cyd.send("dan", "hello");
    assert.ok(cyd.connected.limits.pullsBurst > 0);

    await dan.ask({ react: { conversation, seq, reaction: "+1" } });
    assert.equal((await dan.push("messageChanged")).message.ownReactions, undefined);
    const own = async (device) => (await device.ask({ pull: { conversation } })).messages[0].ownReactions;
    assert.deepEqual([await own(cyd), await own(dan)], [undefined, ["+1"]]);

    await cyd.ask({ presenceSubscribe: { users: ["dan"] } });
    const { userSeq, heads, reset } = await cyd.ask({ sync: { fromNow: true, peers: true } });
    assert.equal(reset, true);
    await dan.ask({ read: { conversation, seq } });
    await as("dan", "PATCH", "/profile", { name: "Daniel" });
    await cyd.push("profileChanged", ({ user }) => user === "dan");
    const { conversations, profiles } = await cyd.ask({ sync: { userSeq, heads, peers: true } });
    assert.deepEqual([conversations[0].title, conversations[0].peerRead, profiles[0].name], ["Daniel", seq, "Daniel"]);
  },
);

scenario("one request confirms the delivery in many conversations", shared, async () => {
  assert.deepEqual(await deliverMany(shared.node, "eve", ["fay", "gus"]), ["1", "1"]);
});

scenario("one request renews the links of many files", shared, async () => {
  await enroll(shared.node, ["hal", "ida"]);
  const { id } = await upload(shared.node, chatToken({ sub: "hal" }), Buffer.from("minutes"));

  const { files } = await as("ida", "POST", "/files/lookup", { ids: ["no such id", id] });
  assert.deepEqual(
    files.map((file) => file.id),
    [id],
  );
  assert.equal(`${(await download(shared.node, files[0].url)).bytes}`, "minutes");
  const tooMany = await rest(shared.node, "POST", "/files/lookup", {
    token: chatToken({ sub: "ida" }),
    body: { ids: Array(101).fill(id) },
  });
  assert.match(tooMany.body.detail, /ids of one request/);
});

scenario("a restore from a backup resets the sync of every device", {}, async ({ later }) => {
  const node = await ownNode(later);
  await enroll(node, ["ann", "ben"]);
  const say = (said) => as("ben", "POST", "/messages", { user: "ann", content: text(said) }, node);
  const sync = ({ userSeq = "0", heads = "" }) =>
    as("ann", "GET", `/sync?${new URLSearchParams({ userSeq, heads })}`, undefined, node);
  await say("kept");
  const [backup, restored] = [join(node.data, "backup.stoa"), join(node.data, "restored")];
  await stoa("backup", "--url", node.http, backup);
  await say("lost");
  const before = await sync({});

  await node.end("SIGKILL");
  await stoa("restore", backup, "--data", restored);
  node.args[node.args.indexOf("--data") + 1] = restored;
  await node.spawn();
  await say("has the number of the lost one");
  const first = await sync(before);
  assert.deepEqual([first.reset, (await sync(first)).reset], [true, undefined]);
});
