// The client of an app on a phone: it follows the app's lifecycle, and takes files by their paths.

import { Client } from "../client.js";
import { ignore } from "../state/context.js";
import type { Outgoing } from "../state/conversation.js";
import type { NewFile } from "../state/outgoing_files.js";
import type { TokenSource } from "../tokens.js";
import type { Options, WireFile } from "../wire.js";
import { type Device, type DeviceStore, type Downloads, type LocalFile, originOf, shortNameOf } from "./device.js";
import { type KeptLogin, keptLoginOf } from "./login.js";

/** What `openChat` takes. */
export interface ChatOptions {
  /** The server, such as `https://chat.example`. */
  url: string;
  user: string;
  /** Tokens from your back end. Absent: those of the login that `logIn` has kept. */
  tokens?: TokenSource;
}

/** By the name of its store, the client that was opened last. */
const opened = new Map<string, Promise<DeviceClient | undefined>>();

/** Starts a client on the account's store. An earlier one of that account is closed first. It needs no network. */
export async function openChatOn(device: Device, { url, user, tokens }: ChatOptions): Promise<DeviceClient> {
  if (typeof user !== "string" || user === "") throw new TypeError("user must be the id of an account.");
  const origin = originOf(url);
  const name = storeNameOf(origin, user);

  const open = async (earlier: Promise<DeviceClient | undefined> | undefined): Promise<DeviceClient> => {
    await (await earlier)?.close().catch(ignore);
    const login = tokens === undefined ? await keptLoginOf(device, url, user) : { tokens, end: async () => {} };
    const downloads = await device.openDownloads(name);
    const client = new DeviceClient(device, await device.openStore(name), downloads, origin, user, login);
    client.start();
    return client;
  };
  const client = open(opened.get(name));
  opened.set(
    name,
    client.catch(() => undefined),
  );
  return client;
}

function storeNameOf(origin: string, user: string): string {
  return shortNameOf(`${origin} ${user}`);
}

/** A `Client` that is suspended while its app is in the background. */
export class DeviceClient extends Client {
  private unwatchDevice: (() => void) | undefined;
  private isErased = false;

  constructor(
    private readonly device: Device,
    private readonly deviceStore: DeviceStore,
    private readonly downloads: Downloads,
    url: string,
    user: string,
    private readonly login: KeptLogin,
  ) {
    const { host, hasTabs: shareTabs } = device;
    super({ host, url: url.replace(/^http/, "ws"), user, tokens: login.tokens, store: deviceStore, shareTabs });
  }

  override start(): void {
    super.start();
    this.unwatchDevice ??= this.device.watch({
      // The system would freeze the socket without a word to the server, which then pushes late.
      background: () => void this.suspend().catch(ignore),
      foreground: () => this.resume(),
      networkChanged: () => this.networkChanged(),
    });
  }

  override close(): Promise<void> {
    this.unwatch();
    return super.close();
  }

  /** As that of `Client`, and it also removes downloads and notifications, and ends the login of `logIn`. */
  override async erase(): Promise<{ isPushTargetRemoved: boolean }> {
    this.unwatch();
    // The app may hold a client that a later `openChat` has closed. The logout is the account's.
    const latest = opened.get(storeNameOf(this.url, this.user));
    // But a logout that is repeated must not reach a later login.
    if (this.isErased && (await latest) !== this) return { isPushTargetRemoved: false };
    this.isErased = true;
    try {
      return await super.erase();
    } finally {
      await this.login.end().finally(() => Promise.all([this.downloads.erase(), this.device.clearNotifications?.()]));
      await latest?.then((client) => (client?.isErased === false ? client.erase() : undefined));
    }
  }

  /** Copies the files into the store first. */
  override async queueFiles(
    id: string,
    text: string,
    files: NewFile[],
    options?: Options,
    cmid?: string,
  ): Promise<Outgoing> {
    const kept: NewFile[] = [];
    for (const file of files) kept.push({ ...file, blob: await this.deviceStore.keep(file.blob) });
    return super.queueFiles(id, text, kept, options, cmid);
  }

  /** A file as `sendMessage` and `files.upload` take it. */
  openFile(file: LocalFile): Promise<Blob> {
    return this.deviceStore.openFile(file);
  }

  /** The whole address of a link to a file on this server, as an image takes it. Undefined for other links. */
  addressOf(link: string | undefined): string | undefined {
    // Under a proxy's path, a link may or may not begin with that path.
    const start = link?.indexOf("/v1/files/") ?? -1;
    return start < 0 ? undefined : this.url + link?.slice(start);
  }

  /** Downloads a message's file into a temporary one, and resolves with its path. An expired link is renewed. */
  async saveFile({ id, url, name }: WireFile): Promise<string> {
    if (id === undefined) throw new Error("The file is not on this server. Fetch its url yourself, if you trust it.");

    const save = async (link: string | undefined): Promise<string> => {
      const address = this.addressOf(link);
      if (address === undefined) throw new Error("The file has no link.");
      // The sender has chosen the name, so only its ending is used.
      return this.downloads.save(address, shortNameOf(id) + (/\.\w{1,10}$/.exec(name ?? "")?.[0] ?? ""));
    };
    const path = await save(url).catch(async () => save((await this.files.info(id)).url));
    if (!this.isErased) return path;

    await this.downloads.erase();
    throw new Error("The user has logged out.");
  }

  private unwatch(): void {
    this.unwatchDevice?.();
    this.unwatchDevice = undefined;
  }
}
