// Tests of socket sharing between tabs.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Link } from "../src/link";
import { FakeHost, settle } from "./fake";
import { Tabs, type Neighbours, type Word } from "../src/tabs/tabs";

/** The tabs of one browser: a lock that one of them has, and a channel between them. */
class Browser {
  private readonly ears = new Map<number, (word: Word) => void>();
  private queue: { tab: number; taken: () => void; lost: () => void }[] = [];
  private tabs = 0;
  private names = 0;

  /** `sleeps`: it hears nothing, as tabs that the browser has frozen. */
  neighbours(isFrozen = () => false): Neighbours {
    this.tabs += 1;
    const tab = this.tabs;
    return {
      post: (word) => {
        for (const [other, hear] of this.ears)
          if (other !== tab) void Promise.resolve().then(() => hear(structuredClone(word)));
      },
      listen: (hear) => {
        this.ears.set(tab, (word) => isFrozen() || hear(word));
        return () => this.ears.delete(tab);
      },
      lead: (force, taken, lost) => {
        const place = { tab, taken, lost };
        const [leader] = this.queue;
        if (force && leader !== undefined) {
          this.queue[0] = place;
          leader.lost();
          taken();
        } else if (this.queue.push(place) === 1) taken();
        return () => {
          const wasFirst = this.queue[0] === place;
          this.queue = this.queue.filter((one) => one !== place);
          if (wasFirst) this.queue[0]?.taken();
        };
      },
      name: () => `socket-${++this.names}`,
    };
  }
}

/** One tab with its client. */
class Tab {
  readonly heard: string[] = [];
  readonly link: Link;
  readonly tabs: Tabs;
  asleep = false;

  constructor(host: FakeHost, browser: Browser) {
    this.tabs = new Tabs(
      host,
      browser.neighbours(() => this.asleep),
      () => this.link.hurry(),
    );
    this.link = new Link(this.tabs.shared(), "ws://chat", async () => ({ token: "t", device: "browser" }), {
      state: () => {},
      connected: () => {},
      push: (frame) => this.heard.push(String(frame.changed?.id)),
    });
    this.link.start();
  }

  get state(): string {
    return this.link.state.kind;
  }

  close(): void {
    this.link.end();
    this.tabs.close();
  }
}

const changed = (id: string, push: string) => ({ push, changed: { userSeq: "1", id } }) as never;

async function two() {
  const [host, browser] = [new FakeHost(), new Browser()];
  const first = new Tab(host, browser);
  await host.pass(0);
  host.socketNow.enter();
  await host.pass(0);
  const second = new Tab(host, browser);
  await host.pass(10);
  return { host, browser, first, second };
}

test("a second tab shares the socket of the first: both hear what is pushed, and each its own answers", async () => {
  const { host, first, second } = await two();
  assert.equal(host.sockets.length, 1);
  assert.deepEqual([first.state, second.state], ["online", "online"]);
  host.socketNow.tell(changed("a", "1"));
  await settle();
  assert.deepEqual([first.heard, second.heard], [["a"], ["a"]]);
  const answers: Promise<unknown>[] = [
    first.link.ask({ sync: { from: "first" } }),
    second.link.ask({ sync: { from: "second" } }),
  ];
  await settle();
  const asked = host.socketNow.got("sync");
  assert.equal(new Set(asked.map(({ rid }) => rid)).size, 2);
  host.socketNow.tell({ batch: { frames: asked.map(({ rid, sync }) => ({ rid, synced: sync })) } } as never);
  assert.deepEqual(await Promise.all(answers), [{ from: "first" }, { from: "second" }]);
});

test("a tab that joins late gets the server's present time, and one that waits hears why the socket was closed", async () => {
  const host = new FakeHost();
  const browser = new Browser();
  new Tab(host, browser);
  await host.pass(0);
  const waiting = new Tab(host, browser);
  await host.pass(0);
  host.socketNow.tell({ closing: { reason: { code: 1004, name: "TokenForged", message: "wrong secret" } } });
  await settle();
  assert.match(JSON.stringify(waiting.link.state), /TokenForged/);

  host.socketNow.enter(false, { serverTime: host.now() + 500 });
  await host.pass(20_000);
  const late = new Tab(host, browser);
  await host.pass(10);
  assert.equal(late.link.clockOffsetMs, 500);
});

test("when the tab with the socket closes, the next one connects by itself, and a third follows it", async () => {
  const { host, browser, first, second } = await two();
  const third = new Tab(host, browser);
  await host.pass(10);
  first.close();
  await host.pass(10);
  assert.equal(host.sockets.length, 2);
  host.socketNow.onopen?.();
  assert.equal(host.socketNow.last("connect").connect.resume, undefined, "it had no session of its own");
  host.socketNow.answer("connect", { connected: { session: "s2", user: "ada", featureLevel: 6 } });
  await host.pass(10);
  assert.deepEqual([second.state, third.state, host.sockets.length], ["online", "online", 2]);
  host.socketNow.tell(changed("c", "1"));
  await settle();
  assert.deepEqual([second.heard, third.heard], [["c"], ["c"]]);
});

test("what was asked while the leader went is asked again of the next one", async () => {
  const { host, first, second } = await two();
  const answer = second.link.ask({ sync: {} });
  await settle();
  first.close();
  await host.pass(10);
  host.socketNow.enter();
  await host.pass(10);
  host.socketNow.answer("sync", { synced: { done: true } });
  assert.deepEqual(await answer, { done: true });
});

test("a tab that the browser has put to sleep loses the lead, and follows when it wakes", async () => {
  const { host, first, second } = await two();
  first.asleep = true;
  second.tabs.check();
  await host.pass(3_100);
  assert.equal(host.sockets.length, 2);
  host.socketNow.enter();
  first.asleep = false;
  await host.pass(1_000);
  assert.deepEqual([first.state, second.state, host.sockets.length], ["online", "online", 2]);
  host.socketNow.tell(changed("b", "1"));
  await settle();
  assert.deepEqual([first.heard, second.heard], [["b"], ["b"]]);
});

test("while the server is away the others wait for the tab that tries, and do not take the lead", async () => {
  const { host, first, second } = await two();
  host.socketNow.drop();
  await host.pass(20_000);
  const tried = host.sockets.length;
  assert.equal(second.state, "connecting");
  host.socketNow.enter();
  await host.pass(100);
  assert.deepEqual([first.state, second.state, host.sockets.length], ["online", "online", tried]);
});
