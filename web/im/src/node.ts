// `@stoa/im/node`: the store of programs in Node.

import { mkdir, open, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { createHash } from "node:crypto";
import { join } from "node:path";

import type { Store, StoredValue } from "./store/store.js";

/** A commit's files are written into this folder. Renaming it to `COMMITTED` is the commit. */
const STAGED = "staged";
const COMMITTED = "committed";
const VALUES = "values";
/** Holds the id of the process that has the store open. */
const LOCK = "lock";
/** Characters of keys that file names cannot have, and those that stand in for them. */
const RESERVED = "/:|";
const STAND_INS = ",;!";

/** The locks that this process holds. */
const heldLocks = new Set<string>();

/**
 * An account's store in a folder, for one program at a time. Each value is a file, so text that is removed stays in no
 * journal.
 */
export class FolderStore implements Store {
  private readonly path: string;
  /** The names of the values' files, while the store is open. */
  private names: Promise<Set<string>> | undefined;

  /** The accounts of one server may share `folder`. */
  constructor(folder: string, user: string) {
    // Ids may be `..`, or differ only in a case that the file system ignores.
    this.path = join(folder, createHash("sha256").update(user).digest("hex").slice(0, 32));
  }

  async get(key: string): Promise<StoredValue | undefined> {
    const names = await this.opened();
    const name = [`${nameOf(key)}.text`, `${nameOf(key)}.bytes`].find((one) => names.has(one));
    return name === undefined ? undefined : this.read(name);
  }

  async list(prefix: string): Promise<[string, StoredValue][]> {
    const start = stemOf(prefix);
    const entries: [string, StoredValue][] = [];
    for (const name of await this.opened()) {
      if (name.startsWith(start) && keyOf(name).startsWith(prefix)) entries.push([keyOf(name), await this.read(name)]);
    }
    return entries;
  }

  async commit(changes: ReadonlyMap<string, StoredValue | undefined>): Promise<void> {
    const names = await this.opened();
    const staged = join(this.path, STAGED);

    await mkdir(staged);
    for (const [key, value] of changes) {
      const ending = value === undefined ? "removed" : typeof value === "string" ? "text" : "bytes";
      await writeDurably(join(staged, `${nameOf(key)}.${ending}`), value ?? "");
    }

    await rename(staged, join(this.path, COMMITTED));
    await this.applyCommitted(names);
  }

  async erase(): Promise<void> {
    await this.opened();
    // In one step, so that a kill leaves no part of a cache. The next opening removes what is staged.
    await rm(join(this.path, STAGED), { recursive: true, force: true });
    await rename(join(this.path, VALUES), join(this.path, STAGED));
    await rm(this.path, { recursive: true });
    await this.close();
  }

  async close(): Promise<void> {
    const { names } = this;
    this.names = undefined;
    if ((await names?.catch(() => undefined)) === undefined) return;

    await rm(join(this.path, LOCK), { force: true });
    heldLocks.delete(this.path);
  }

  private opened(): Promise<Set<string>> {
    this.names ??= this.open();
    return this.names;
  }

  private async open(): Promise<Set<string>> {
    await mkdir(join(this.path, VALUES), { recursive: true, mode: 0o700 });
    await this.lock();

    // A kill may have left a commit unfinished, before or after the step that makes it count.
    const names = new Set(await readdir(join(this.path, VALUES)));
    await rm(join(this.path, STAGED), { recursive: true, force: true });
    if ((await readdir(this.path)).includes(COMMITTED)) await this.applyCommitted(names);
    return names;
  }

  private async lock(): Promise<void> {
    const path = join(this.path, LOCK);
    const holder = Number(await readFile(path, "utf8").catch(() => ""));
    // In a container, each run of a program has the same id.
    const isHeld = heldLocks.has(this.path) || (holder > 0 && holder !== process.pid && isRunning(holder));
    if (isHeld) throw new Error(`The store is open in process ${holder}. If that is no chat client, remove ${path}.`);

    heldLocks.add(this.path);
    await writeFile(path, String(process.pid));
  }

  /** Moves the files of a commit to their places. It can be repeated after a kill at any point. */
  private async applyCommitted(names: Set<string>): Promise<void> {
    const committed = join(this.path, COMMITTED);

    for (const name of await readdir(committed)) {
      const key = nameOf(keyOf(name));
      for (const old of [`${key}.text`, `${key}.bytes`]) {
        if (old !== name && names.delete(old)) await rm(join(this.path, VALUES, old));
      }
      if (name.endsWith(".removed")) continue;

      await rename(join(committed, name), join(this.path, VALUES, name));
      names.add(name);
    }
    await rm(committed, { recursive: true });
  }

  private async read(name: string): Promise<StoredValue> {
    const bytes = await readFile(join(this.path, VALUES, name));
    return name.endsWith(".text") ? bytes.toString() : new Blob([bytes]);
  }
}

/**
 * A key as a file's name, which the longest ids must keep below 255 bytes. Some file systems ignore case, so the name
 * is in lower case, and a number after it has a bit for each capital.
 */
function nameOf(key: string): string {
  const capitals = [...key].map((character) => (/[A-Z]/.test(character) ? "1" : "0")).reverse();
  return `${stemOf(key)}.${BigInt(`0b0${capitals.join("")}`).toString(16)}`;
}

function stemOf(key: string): string {
  return key
    .replace(/[^\w.@+=~-]/gu, (character) => STAND_INS[RESERVED.indexOf(character)] ?? encodeURIComponent(character))
    .toLowerCase();
}

function keyOf(name: string): string {
  const [, stem = "", hex = "0"] = /^(.*)\.(\w+)\.\w+$/.exec(name) ?? [];
  const capitals = BigInt(`0x${hex}`);

  const lower = decodeURIComponent(
    [...stem].map((character) => RESERVED[STAND_INS.indexOf(character)] ?? character).join(""),
  );
  return [...lower]
    .map((character, index) => ((capitals >> BigInt(index)) & 1n ? character.toUpperCase() : character))
    .join("");
}

async function writeDurably(path: string, value: StoredValue): Promise<void> {
  const file = await open(path, "w");
  try {
    await file.writeFile(typeof value === "string" ? value : new Uint8Array(await value.arrayBuffer()));
    await file.datasync();
  } finally {
    await file.close();
  }
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}
