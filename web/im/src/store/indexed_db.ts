// The store of browsers.

import { OUTBOX, type Store, type StoredValue, type StoreNews } from "./store.js";

const VALUES = "values";
/** Opening waits for as long as a frozen tab holds an erasure up. After this, the client goes on without a store. */
const OPEN_MS = 10_000;

/** An account's store in IndexedDB. Tabs may share it. */
export class IndexedDbStore implements Store {
  private readonly name: string;
  private database: Promise<IDBDatabase> | undefined;
  private releaseClaim: (() => void) | undefined;
  /** Open while the store is watched. */
  private channel: BroadcastChannel | undefined;

  /** `server` is any text that tells servers apart, such as the address. */
  constructor(server: string, user: string) {
    this.name = `stoa.im ${server} ${user}`;
  }

  async get(key: string): Promise<StoredValue | undefined> {
    const request = await this.transact("readonly", (values) => values.get(key));
    return request.result as StoredValue | undefined;
  }

  async list(prefix: string): Promise<[string, StoredValue][]> {
    const range = IDBKeyRange.bound(prefix, `${prefix}\uffff`);
    const found = await this.transact("readonly", (values) => ({
      keys: values.getAllKeys(range),
      values: values.getAll(range),
    }));

    const values = found.values.result as StoredValue[];
    return found.keys.result.map((key, index) => [key as string, values[index] as StoredValue]);
  }

  async commit(changes: ReadonlyMap<string, StoredValue | undefined>): Promise<void> {
    await this.transact("readwrite", (values) => {
      for (const [key, value] of changes) {
        if (value === undefined) values.delete(key);
        else values.put(value, key);
      }
    });
    if ([...changes.keys()].some((key) => key.startsWith(OUTBOX))) this.tell("outboxChanged");
  }

  watchOthers(listener: (news: StoreNews) => void): () => void {
    const channel = new BroadcastChannel(this.name);
    channel.onmessage = ({ data }: MessageEvent<StoreNews>) => listener(data);
    this.channel = channel;

    return () => {
      channel.close();
      if (this.channel === channel) this.channel = undefined;
    };
  }

  takeTurn(name: string, signal?: AbortSignal): Promise<() => void> {
    if (!("locks" in navigator)) return Promise.resolve(() => {});

    return new Promise((granted, fail) => {
      const hold = (): Promise<void> => new Promise((release) => granted(release));
      navigator.locks
        .request(`${this.name} ${name}`, signal === undefined ? { steal: true } : { signal }, hold)
        .catch(fail);
    });
  }

  claim(granted: () => void): void {
    // Pages without TLS have no locks. Their tabs cannot share a socket either, so only one is connected at a time.
    if (!("locks" in navigator)) {
      granted();
      return;
    }

    const waiting = new AbortController();
    this.releaseClaim = () => waiting.abort();
    const hold = (): Promise<void> =>
      new Promise((release) => {
        if (waiting.signal.aborted) return release();
        this.releaseClaim = release;
        granted();
      });
    // It rejects when `close` comes first.
    navigator.locks.request(this.name, { signal: waiting.signal }, hold).catch(() => {});
  }

  async erase(): Promise<void> {
    this.tell("erased");
    await this.close();

    const request = indexedDB.deleteDatabase(this.name);
    // While a frozen tab blocks it, the browser keeps the request, and lets nobody open the database before it.
    const blocked = new Promise((done) => request.addEventListener("blocked", done));
    await Promise.race([resultOf(request), blocked]);
  }

  async close(): Promise<void> {
    const { database } = this;
    this.database = undefined;
    this.releaseClaim?.();
    this.releaseClaim = undefined;
    (await database?.catch(() => undefined))?.close();
  }

  private tell(news: StoreNews): void {
    // A channel does not hear what it posts itself.
    const channel = this.channel ?? new BroadcastChannel(this.name);
    channel.postMessage(news);
    if (channel !== this.channel) channel.close();
  }

  private open(): Promise<IDBDatabase> {
    const request = indexedDB.open(this.name, 1);
    request.onupgradeneeded = () => request.result.createObjectStore(VALUES);

    return new Promise((done, fail) => {
      const timer = setTimeout(() => fail(new Error("IndexedDB does not respond.")), OPEN_MS);
      const opened = (database: IDBDatabase): void => {
        // Another tab erases the store. Operations fail from then on, so that this tab does not fill it again.
        database.onversionchange = () => database.close();
        done(database);
      };
      void resultOf(request)
        .then(opened, fail)
        .finally(() => clearTimeout(timer));
    });
  }

  private async transact<T>(mode: IDBTransactionMode, work: (values: IDBObjectStore) => T): Promise<T> {
    this.database ??= this.open();
    const transaction = (await this.database).transaction(VALUES, mode);

    return new Promise((done, fail) => {
      transaction.onabort = () => fail(transaction.error ?? new Error("The transaction was aborted."));
      try {
        const result = work(transaction.objectStore(VALUES));
        transaction.oncomplete = () => done(result);
      } catch (error) {
        transaction.abort();
        fail(error);
      }
    });
  }
}

function resultOf<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((done, fail) => {
    request.onsuccess = () => done(request.result);
    request.onerror = () => fail(request.error);
  });
}
