// From the setup link to an account that logs in at the identity provider, in a real browser and under a path prefix.

import { strict as assert } from "node:assert";
import { after } from "node:test";

import { signUp } from "../../harness/chat.mjs";
import { STOA, WITH_KEY } from "../../harness/node.mjs";
import { output } from "../../harness/package.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { IdentityProvider, passwordOf } from "./kit.mjs";
import { DESKTOP, fill, inspect, press, reads } from "./page-kit.mjs";

const PREFIX = "/stoa";

let provider;

const shared = stage({
  chromium: true,
  node: async () => {
    provider = await IdentityProvider.start();
    return { config: `path_prefix = "${PREFIX}"\n[chat]\nsign_up = true\n${provider.accountSection}` };
  },
});
after(() => provider?.close());

const base = () => shared.node.http + PREFIX;

function setupLink() {
  const node = { STOA_BIND: "127.0.0.1", STOA_PORT_BASE: `${shared.node.base}`, STOA_PATH_PREFIX: PREFIX };
  return output(STOA, ["operator", "setup-link"], { env: { ...WITH_KEY, ...node } });
}

async function open(later, url) {
  const page = await shared.chromium.open(url, DESKTOP);
  later({ page, identity: "newcomer", close: () => page.close() });
  return page;
}

scenario("the setup link makes one admin, and says what to do when it is cut or used", shared, async ({ later }) => {
  const link = await setupLink();
  assert.ok(link.startsWith(`${base()}/console#setup=`), link);
  const page = await open(later, link.slice(0, -5));
  await reads(page, "This link is incomplete");
  await reads(page, "There is no operator yet.");
  await inspect(page, "no-operator");

  await page.evaluate((link) => location.assign(link), link);
  await reads(page, "Make the first operator");
  await inspect(page, "setup");
  const second = await open(later, link);
  await reads(second, "Make the first operator");

  await fill(page, "[name=name]", "Lead", passwordOf("lead"));
  await reads(page, "lead", ".console-head");
  await reads(page, "Start page", ".console-head");
  await page.waitForSelector('nav.tabs a[href="#operators"]');
  assert.equal(page.url(), `${base()}/console#overview`);
  await reads(page, "0 of 4 done", ".console-main");
  assert.doesNotMatch(await page.$eval("main", (main) => main.textContent), /Leader|All is well/);
  await page.waitForSelector('.tabs[aria-busy=false] details:not([open]) a[href="#telephone"]');
  await signUp({ http: base() }, "first");
  await inspect(page, "first-console");
  await reads(page, "Done", "[data-step=accounts]");

  await fill(second, "[name=name]", "other", passwordOf("other"));
  await reads(second, "This link no longer works");
  await inspect(second, "setup-used");
  await assert.rejects(setupLink(), /has been made already/);
  assert.ok(!shared.node.log.some((line) => line.includes(link.split(".").at(-1))));
});

scenario("a person logs in at the identity provider, and is back where they began", shared, async ({ later }) => {
  provider.register([shared.node], `${PREFIX}/`);
  provider.people.set("7", { name: "Ada King", preferred_username: "ada@example.org", groups: ["staff"] });
  const address = `${base()}/?lang=en#messages`;
  const page = await open(later, address);
  await reads(page, "Continue with School");
  await inspect(page, "account-login");

  await press(page, "Continue with School");
  await fill(page, "[name=subject]", "8");
  await reads(page, "You have no access here.");
  await reads(page, 'the subject "8"');
  await inspect(page, "account-refused");

  // The provider knows the same person again, who has joined the group since.
  provider.people.set("8", provider.people.get("7"));
  await press(page, "Back to signing in");
  await press(page, "Continue with School");
  await reads(page, "Ada King", ".who");
  assert.equal(page.url(), address);
  assert.equal(provider.offline.at(-1), "8");

  await press(page, "Me");
  await reads(page, "You sign in with School.");
  assert.equal(await page.$("[name=newPassword]"), null);
});

extended(
  "sign-up takes a display name, and an answer that no tab has asked for is refused",
  shared,
  async ({ later }) => {
    const page = await open(later, `${base()}/?error=x&error_description=Call+this+number&state=1`);
    await reads(page, "This sign-in was not started in this tab");
    assert.doesNotMatch(await page.$eval("body", (body) => body.textContent), /Call this number/);

    await page.goto(`${base()}/?lang=ar#messages`);
    await page.waitForSelector("[name=displayName]");
    await inspect(page, "account-login-ar");
    await page.type("[name=username]", "bob");
    await page.type("[name=password]", passwordOf("bob"));
    await page.type("[name=displayName]", "Bob Field");
    await page.click("[value=signup]");
    await reads(page, "Bob Field", ".who");
  },
);
