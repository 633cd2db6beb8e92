// docs/guides/telephone.md: a softphone talks with the example's agent.

import { strict as assert } from "node:assert";
import { join } from "node:path";

import { serveInShell } from "../../harness/example.mjs";
import { codeBlocks, shell } from "../../harness/guide.mjs";
import { DEV_KEY, ROOT } from "../../harness/node.mjs";
import { endOfCallTo, sipPort } from "../../harness/phone/api.mjs";
import { Softphone } from "../../harness/phone/softphone.mjs";
import { extended, extendedStage } from "../../harness/scenario.mjs";
import { registered } from "../../harness/voice-agents.mjs";
import { until } from "../../harness/wait.mjs";

const shared = extendedStage({ node: { dev: true, env: { STOA_SIP__SECRET: "3c7be0419da25f68e1047b9c52d6a8f3" } } });

extended("the agent greets a caller of the guide's number", shared, async ({ later }) => {
  const { node } = shared;
  const [key, secret] = DEV_KEY;
  const env = { ...process.env, LIVEKIT_URL: node.ws, LIVEKIT_API_KEY: key, LIVEKIT_API_SECRET: secret };
  const cwd = join(ROOT, "examples/voice-agent");
  await registered(serveInShell(".venv/bin/python agent.py start", { cwd, env }), later);
  assert.match(await shell(codeBlocks("docs/guides/telephone.md", "sh").join("\n"), node), /"refused":\[\]/);

  const phone = later(await Softphone.start({ user: "ada", codec: "G722", hertz: 0 }));
  phone.do("dial", `sip:100@127.0.0.1:${sipPort(node)}`);
  await phone.told("CALL_ESTABLISHED");
  // The loud samples of the whole greeting last about a second, and a slow machine loses some.
  await until("the greeting", () => {
    const { samples, rate } = phone.recording();
    return samples.filter((sample) => Math.abs(sample) > 500).length > rate / 4;
  });
  phone.do("hangup");
  assert.equal((await endOfCallTo(node, "100")).codec, "G722");
});
