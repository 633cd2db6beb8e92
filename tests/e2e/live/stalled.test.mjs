// Viewers that stop reading, and viewers without a connection.

import { strict as assert } from "node:assert";
import { connect } from "node:net";

import { OPEN_STREAMS } from "../../harness/node.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { push } from "./kit/stream.mjs";

const shared = stage({ node: { env: OPEN_STREAMS, config: "[timeouts]\nwrite_s = 2\nhls_viewer_s = 2" } });

async function viewers(stream) {
  const headers = { authorization: `Bearer ${await token({ roomRecord: true })}` };
  const { lives = [] } = await (await fetch(`${shared.node.http}/v1/streams`, { headers })).json();
  return lives.find((live) => live.stream === stream)?.viewers ?? 0;
}

scenario("an HTTP viewer that never reads loses its seat, and players of HLS are counted", shared, async ({ room, later }) => {
  later(push(`rtmp://127.0.0.1:${shared.node.base + 11}/live/${room}`));
  const playlist = `${shared.node.http}/live/${room}.m3u8`;
  await until("the stream to be there", async () => (await fetch(playlist)).ok);
  assert.equal(await viewers(room), 1, "the one that asked for the playlist");
  await until("it to have gone", async () => (await viewers(room)) === 0);
  const socket = connect(shared.node.base, "127.0.0.1");
  later({ close: async () => socket.destroy() });
  socket.on("error", () => {});
  socket.pause();
  socket.write(`GET /live/${room}.flv HTTP/1.1\r\nhost: x\r\n\r\n`);
  await until("it to have a seat", async () => (await viewers(room)) === 1);
  const satAt = performance.now();
  await until("its seat to be free", async () => (await viewers(room)) === 0);
  console.log(`a viewer that never read was let go after ${((performance.now() - satAt) / 1000).toFixed(1)} s`);
});
