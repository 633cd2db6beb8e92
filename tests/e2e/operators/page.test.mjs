// Signing in to the console, and its tabs Operators and Audit log, in a real browser.

import { strict as assert } from "node:assert";
import { after } from "node:test";

import { ok } from "../../harness/chat.mjs";
import { chooseTab } from "../../harness/console.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { addOperator, adminToken, IdentityProvider, passwordOf, roomCall, signIn } from "./kit.mjs";
import { DESKTOP, fill, inspect, press, reads } from "./page-kit.mjs";

let provider;

const shared = stage({
  chromium: true,
  node: async () => {
    provider = await IdentityProvider.start();
    return { config: provider.section };
  },
});
after(() => provider?.close());

async function openConsole(later, address = "") {
  const page = await shared.chromium.open(`${shared.node.http}/console${address}`, DESKTOP);
  later({ page, identity: "operator", close: () => page.close() });
  await page.waitForSelector(".sign-in");
  return page;
}

const tabsOf = (page) => page.$$eval("nav.tabs a", (links) => links.map((link) => link.hash));

scenario(
  "an admin adds a moderator, who signs in and is out when the role changes; the audit log has it all",
  shared,
  async ({ later }) => {
    await addOperator(shared.node, "lead", "admin");
    const lead = await openConsole(later, "#operators");
    await fill(lead, "[name=name]", "lead", "a wrong password");
    await reads(lead, "The name or the password is wrong.");
    await inspect(lead, "sign-in");

    await fill(lead, "[name=name]", "lead", passwordOf("lead"));
    await lead.waitForSelector("tr[data-key=lead]");
    await press(lead, "Add operator");
    await lead.waitForSelector("dialog[open]");
    await lead.select("main [name=role]", "moderator");
    await lead.type("main [name=name]", "night\n");
    const issued = await (await lead.waitForSelector(".issued code")).evaluate((code) => code.textContent);
    await lead.waitForSelector("tr[data-key=night]");
    await reads(lead, "Reset password", "tr[data-key=night]");
    assert.doesNotMatch(await lead.$eval("tr[data-key=lead]", (row) => row.textContent), /Reset password/);
    await inspect(lead, "operators");

    const night = await openConsole(later);
    await fill(night, "[name=name]", "night", issued);
    await press(night, "night");
    assert.deepEqual(
      (await tabsOf(night)).filter((tab) => ["#rooms", "#operators", "#audit-log"].includes(tab)),
      ["#rooms"],
    );
    await fill(night, "dialog [name=old]", issued, passwordOf("night"));
    await reads(night, "Your password is changed", "dialog");
    await inspect(night, "account");
    await night.keyboard.press("Escape");
    await press(night, "Library");
    await night.waitForSelector("main .empty-state");
    assert.doesNotMatch(await night.$eval("main", (main) => main.textContent), /Choose files/);
    await roomCall(shared.node, await signIn(shared.node, "night"), "CreateRoom", { name: "hall" });

    await lead.bringToFront();
    await lead.select("tr[data-key=night] select", "viewer");
    await press(lead, "Save");
    await reads(lead, "All that night has handed out or started ends for good", "dialog[open]");
    await press(lead, "Save", "dialog[open]");
    await night.bringToFront();
    await reads(night, "Your session has ended.");

    await lead.bringToFront();
    await press(lead, "Audit log");
    await reads(lead, "name=night role=viewer", "main table");
    await inspect(lead, "audit-log");
    await lead.select("main [name=outcome]", "denied");
    await lead.type("main [name=text]", "night\n");
    await until("one entry to be left", () =>
      lead.$$eval("main tr[data-key]", (rows) => rows.length === 1 && rows[0].textContent.includes("Open room")),
    );

    await press(lead, "Sign out");
    await lead.waitForSelector(".sign-in");
    const { operators } = await ok(shared.node, "GET", "/operators", { token: adminToken() });
    assert.deepEqual(
      operators.map(({ name, sessions = 0 }) => [name, sessions]),
      [
        ["lead", 0],
        ["night", 0],
      ],
    );
  },
);

scenario(
  "a viewer signs in at the identity provider, comes back to the same tab, and may open every tab it is offered",
  shared,
  async ({ later }) => {
    provider.register([shared.node]);
    provider.people.set("7", { email: "teacher@example.org", email_verified: true, groups: ["staff"] });
    const page = await openConsole(later, "?code=1&state=2");
    await reads(page, "This sign-in was not started in this tab.");

    await page.evaluate(() => history.replaceState(null, "", "#rooms"));
    await press(page, "Sign in with School");
    await fill(page, "[name=subject]", "");
    await reads(page, "No name was given.");
    await press(page, "Sign in with School");
    await fill(page, "[name=subject]", "7");
    await reads(page, "teacher@example.org", ".console-head");
    assert.equal(page.url(), `${shared.node.http}/console#rooms`);

    // A reload that reaches no node does not cost the session.
    const outage = await page.evaluateOnNewDocument(() => {
      const send = fetch;
      window.fetch = (url, init) =>
        String(url).includes("/v1/") ? Promise.reject(new TypeError("offline")) : send(url, init);
    });
    await page.reload({ waitUntil: "load" });
    await page.waitForSelector(".sign-in");
    await page.removeScriptToEvaluateOnNewDocument(outage.identifier);

    const refused = [];
    page.on("response", (response) => [401, 403].includes(response.status()) && refused.push(response.url()));
    // The page counts its requests itself: Puppeteer may wait for ever for one that a reload has cut off.
    await page.evaluateOnNewDocument(() => {
      const send = fetch;
      const change = (by) =>
        Object.assign(window, { inFlight: (window.inFlight ?? 0) + by, busyAt: performance.now() });
      window.fetch = (url, init) => change(1) && send(url, init).finally(() => change(-1));
    });
    await page.reload({ waitUntil: "load" });
    await page.waitForSelector("nav.tabs");
    for (const tab of await tabsOf(page)) {
      await chooseTab(page, tab);
      await page.waitForSelector("main section");
      const shownAt = await page.evaluate(() => performance.now());
      await page.waitForFunction(
        (since) => window.inFlight === 0 && performance.now() > Math.max(since, window.busyAt) + 150,
        {},
        shownAt,
      );
    }
    assert.deepEqual(refused, []);
  },
);

extended("the console waits for a verdict that a frozen leader delays", shared, async ({ later }) => {
  await addOperator(shared.node, "on-call", "viewer");
  const page = await openConsole(later);
  await page.evaluate(() => {
    const send = fetch;
    window.fetch = async (url, init) => {
      // Two seconds for the session, and three for the frozen node's report.
      if (String(url).endsWith("/v1/health"))
        await new Promise((resolve) => AbortSignal.timeout(5_000).addEventListener("abort", resolve));
      return send(url, init);
    };
  });

  await fill(page, "[name=name]", "on-call", passwordOf("on-call"));
  await reads(page, "None yet", ".sums");
});

extended("a token still opens the console, and the pages turn around for Arabic", shared, async ({ later }) => {
  const page = await openConsole(later, "?lang=ar#audit-log");
  await page.click("summary");
  await inspect(page, "sign-in-ar");
  await page.type("textarea", adminToken());
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await page.waitForSelector("main table");
  assert.equal(await page.evaluate(() => document.dir), "rtl");
  await inspect(page, "audit-log-ar");
});
