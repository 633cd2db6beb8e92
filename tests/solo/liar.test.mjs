// A participant with good keys and bad packets. No frame may be late, so the call needs the processors to itself.

import { strict as assert } from "node:assert";

import { Load } from "../e2e/load/loadgen.mjs";
import { besideACall } from "../harness/bystanders.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { grows, until } from "../harness/wait.mjs";

const shared = stage({ chromium: true });

scenario("who has good keys and lies about every packet is seen by nobody else's video or audio", shared, async ({ room, later }) => {
  const { node } = shared;
  // The generator numbers its rooms.
  const call = `${room}-1`;
  let before;
  const { after } = await besideACall(shared, call, later, async (ana) => {
    const words = ["--publishers", "1", "--subscribers", "0", "--call", "--video", "360p", "--simulcast", "--audio", "--lies"];
    later(new Load(node, room, words));

    // On two slow cores, the join of an honest publisher can delay a frame too. So freezes count from after the join.
    await until("the liar's tracks to arrive", async () => {
      const { py, ...others } = await ana.received();
      return Object.values(others).some(({ camera, microphone }) => camera?.packets > 0 && microphone?.packets > 0);
    });
    await ana.sees("py");
    before = await ana.received();

    // Its lies have all come: old packets again, and requests for packets that had reached it.
    await Promise.all([
      grows("packets that came before", () => node.counted("stoa_media_dropped_total", "reason", "repeated"), 500),
      grows("packets asked for", () => node.counted("stoa_rtcp_nacks_total", "direction", "incoming"), 100),
    ]);
  });
  assert.equal(after.py.camera.freezes, before.py.camera.freezes, "the picture stood still");
});
