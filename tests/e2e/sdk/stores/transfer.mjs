// Takes a chat client's store out of its app's folder or browser, and puts it into another.

import { execFile } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { promisify } from "node:util";

const run = promisify(execFile);

/** The Rust client's folder has its SQLite files and the files that wait to be sent. */
const folderOfFiles = {
  file: "sqlite.tar.gz",
  save: (_, folder, path) => run("tar", ["-czf", path, "-C", folder, "."]),
  load: (_, folder, path) => run("tar", ["-xzf", path, "-C", folder]),
};

/**
 * A browser's own files belong to one origin and one version of the browser, so IndexedDB is copied by its interface,
 * with its version and all object stores. A database's name contains the app's folder.
 */
const indexedDb = {
  file: "indexed-db.json",

  async save(adapter, folder, path) {
    const databases = await adapter.page.evaluate(readDatabases);
    await writeFile(path, `${JSON.stringify(databases, null, 1).replaceAll(folder, "FOLDER")}\n`);
  },

  async load(adapter, folder, path) {
    const databases = JSON.parse((await readFile(path, "utf8")).replaceAll("FOLDER", folder));
    await adapter.page.evaluate(writeDatabases, databases);
  },
};

/** How the store of each client is copied, by the client's name in `tests/conformance`. */
export const TRANSFERS = { rust: folderOfFiles, chromium: indexedDb };

/** A client whose adapters are handed to `onStart` before they get their first command. */
export function observed(client, onStart) {
  async function start(context) {
    const adapter = await client.start(context);
    try {
      await onStart(adapter, context.folder);
    } catch (error) {
      // The app has not got the adapter yet, and a browser that stays would keep the test's process alive.
      await adapter.kill();
      throw error;
    }
    return adapter;
  }
  return { ...client, start };
}

/** Runs in the page. */
async function readDatabases() {
  const resultOf = (request) => new Promise((done) => request.addEventListener("success", () => done(request.result)));
  const portable = async (value) =>
    value instanceof Blob ? { type: value.type, bytes: [...new Uint8Array(await value.arrayBuffer())].join() } : value;

  const found = [];
  for (const { name, version } of await indexedDB.databases()) {
    const database = await resultOf(indexedDB.open(name));
    const stores = {};
    for (const storeName of database.objectStoreNames) {
      const store = database.transaction(storeName).objectStore(storeName);
      const [keys, values] = await Promise.all([resultOf(store.getAllKeys()), resultOf(store.getAll())]);
      stores[storeName] = await Promise.all(keys.map(async (key, at) => [key, await portable(values[at])]));
    }
    found.push({ name, version, stores });
  }
  return found;
}

/** Runs in the page. */
async function writeDatabases(databases) {
  const stored = (value) =>
    typeof value === "string" ? value : new Blob([Uint8Array.from(value.bytes.split(","))], { type: value.type });

  for (const { name, version, stores } of databases) {
    const request = indexedDB.open(name, version);
    request.onupgradeneeded = () => {
      for (const [storeName, entries] of Object.entries(stores)) {
        const store = request.result.createObjectStore(storeName);
        for (const [key, value] of entries) store.put(stored(value), key);
      }
    };
    await new Promise((done, fail) => {
      request.onsuccess = done;
      request.onerror = () => fail(new Error(`${name} was not written: ${request.error}`));
    });
    request.result.close();
  }
}
