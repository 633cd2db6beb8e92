import { strict as assert } from "node:assert";
import { beforeEach, test } from "node:test";
import {
  forgetGuest,
  forgetGuests,
  keepGuest,
  keptOutGuest,
  knownGuest,
  newGuest,
  renameGuest,
  setKeptOut,
} from "../join/guests";

const stored = new Map<string, string>();
const value = { getItem: stored.get.bind(stored), setItem: stored.set.bind(stored) };
Object.defineProperty(globalThis, "localStorage", { value });
beforeEach(() => stored.clear());

test("a secret is that of one name in one room, outlasts a renaming, and can be forgotten", () => {
  const alice = newGuest("a", "Alice");
  keepGuest(alice);
  renameGuest(alice, "Client");
  for (const name of ["alice", "Client"]) assert.equal(knownGuest("a", name)?.secret, alice.secret);
  assert.equal(knownGuest("a", "Bob"), undefined);
  assert.equal(knownGuest("b", "Alice"), undefined);

  forgetGuest(alice);
  assert.doesNotMatch([...stored.values()].join(), new RegExp(`Alice|${alice.secret}`));
});

test("somebody who is kept out is not forgotten", () => {
  const alice = newGuest("a", "Alice");
  keepGuest(alice);
  setKeptOut(alice, true);
  forgetGuest(alice);
  assert.deepEqual(["a", "b"].map(keptOutGuest), [alice, undefined]);
});

test("the secret of an older page is that of its last user, until another comes", () => {
  stored.set("stoa.call.device", "older").set("stoa.call.device-name", "Alice");
  assert.equal(knownGuest("a", "Alice")?.secret, "older");
  assert.equal(knownGuest("a", "Bob"), undefined);
  assert.equal(keptOutGuest("a")?.secret, "older");

  assert.notEqual(newGuest("a", "Bob").secret, "older");
  assert.equal(knownGuest("a", "Alice"), undefined);
});

test("a logout forgets the guests of all rooms, but not that one is kept out", () => {
  const removed = newGuest("c", "Bob");
  for (const guest of [newGuest("a", "Alice"), newGuest("b", "Alice"), removed]) keepGuest(guest);
  setKeptOut(removed, true);

  forgetGuests();
  assert.doesNotMatch([...stored.values()].join(), /Alice/);
  assert.deepEqual(keptOutGuest("c"), removed);
});
