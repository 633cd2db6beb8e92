// Tests of the export and the erasure of the user's data.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Host } from "../src/host";
import { PersonalData } from "../src/personal_data";
import { Rest } from "../src/rest";

const ORIGIN = "http://x/stoa";
const READY = {
  state: "ready",
  requestedAt: "5",
  url: "/stoa/v1/files/1/export.zip?sig=s",
  bytes: "70",
  expiresAt: "9",
};

/** Ada's data on a server that gives these answers in turn, and what it was asked. */
function answering(...answers: [status: number, body: object][]): { data: PersonalData; asked: string[] } {
  const asked: string[] = [];
  const fetch = async (url: string, { method }: { method: string }) => {
    asked.push(`${method} ${url.slice(ORIGIN.length)}`);
    const [status, body] = answers.shift() ?? [500, {}];
    return { status, text: async () => JSON.stringify(body) };
  };
  const rest = new Rest({ fetch } as unknown as Host, ORIGIN, async () => ({ token: "t", device: "d" }));
  return { data: new PersonalData(rest, ORIGIN, "ada"), asked };
}

test("an export is absent, then preparing, and then has a whole link", async () => {
  const { data } = answering([404, { code: 1013 }], [200, { state: "preparing", requestedAt: "5" }], [200, READY]);

  assert.equal(await data.export(), undefined);
  assert.deepEqual(await data.startExport(), { state: "preparing", requestedAt: 5 });
  assert.deepEqual(await data.export(), {
    state: "ready",
    requestedAt: 5,
    url: `${ORIGIN}/v1/files/1/export.zip?sig=s`,
    bytes: 70,
    expiresAt: 9,
  });
});

test("a second export within a day is the first one, and any other limit stays an error", async () => {
  assert.equal((await answering([429, { code: 1012 }], [200, READY]).data.startExport()).state, "ready");
  await assert.rejects(answering([429, { code: 1012 }], [404, {}]).data.startExport(), { code: 1012 });
});

test("an account is deleted together with its messages", async () => {
  const { data, asked } = answering([200, { erasure: { state: "erasing" } }]);
  await data.eraseAccount();
  assert.deepEqual(asked, ["DELETE /v1/accounts/ada?erase=true"]);
});

test("a repeated erasure says that the account is gone", async () => {
  await assert.rejects(answering([404, { code: 3001 }]).data.eraseAccount(), { code: 3001 });
});
