// LiveKit's own `ConnectionCheck` in Chromium, against a node with TLS and TURN.

import { strict as assert } from "node:assert";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Browser } from "../harness/browser.mjs";
import { selfSigned } from "../harness/https.mjs";
import { StoaNode } from "../harness/node.mjs";
import { freeBase } from "../harness/ports.mjs";
import { extended, scenario } from "../harness/scenario.mjs";
import { joinToken } from "../harness/token.mjs";

/** Runs checks by their methods' names, and asserts that each succeeds without a warning. */
async function assertClean(checks, { room, later }) {
  const data = mkdtempSync(join(tmpdir(), "stoa-e2e-"));
  const { certificate, key } = selfSigned(data, "turn");
  const port = await freeBase();
  const turn = `udp_port = ${port}\ntcp_port = ${port}\nhttp = true\ncert_file = "${certificate}"\nkey_file = "${key}"`;
  // The check counts loopback as public.
  const node = await StoaNode.start({ data, config: `[rtc]\nnode_ips = ["127.0.0.1"]\n[turn]\n${turn}\n` });
  later({ log: node.log, close: () => node.stop() });
  const chromium = later(await Browser.lightChromium(["--ignore-certificate-errors"]));
  const ana = later(await chromium.participant("ana"));

  const run = (url, token, name) => new window.sdk.ConnectionCheck(url, token)[name]();
  for (const name of checks) {
    const { status, logs } = await ana.run(run, `wss://127.0.0.1:${port}`, await joinToken(room, "ana"), name);
    assert.deepEqual(
      logs.filter(({ level }) => level !== "info"),
      [],
      name,
    );
    assert.equal(status, await ana.run(() => window.sdk.CheckStatus.SUCCESS), name);
  }
}

scenario("LiveKit's checks of the connection have nothing to warn of", {}, (context) =>
  assertClean(["checkWebsocket", "checkWebRTC", "checkTURN"], context),
);

extended("LiveKit's checks of resuming and publishing have nothing to warn of", {}, (context) =>
  assertClean(["checkReconnect", "checkPublishAudio", "checkPublishVideo"], context),
);
