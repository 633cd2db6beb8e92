// An application on `@stoa/im/expo` or `@stoa/im/wechat`.

import { copyFile, rm } from "node:fs/promises";

import { askForToken } from "./serve.mjs";

/**
 * @typedef {object} Phone A stand-in for the platform.
 * @property {(event: "suspend" | "resume" | "networkChanged") => void} announce
 * @property {(path: string) => Promise<string>} pick Copies a file to where a picker would put it, and names it so.
 * @property {(path: string) => string} realPath Where a file of the platform lies on this machine.
 */

/**
 * @param {{logIn: Function, openChat: Function}} entryPoint
 * @param {Phone} phone
 * @returns {import("./commands.mjs").App}
 */
export function phoneApp({ logIn, openChat }, phone) {
  return {
    async open({ url, user, device, login, password }) {
      if (password) await logIn({ url, user, password, device });
      const tokens = login === "backend" ? async () => ({ token: await askForToken(), device }) : undefined;
      const client = await openChat({ url, user, tokens });

      // The system may empty a picker's folder as soon as the app has had its turn.
      const queueFiles = client.queueFiles.bind(client);
      client.queueFiles = (id, text, files, ...others) =>
        queueFiles(id, text, files, ...others).finally(() => rm(phone.realPath(files[0].blob.path)));
      return client;
    },
    logOut: (client) => client.erase(),
    lifecycle: (_client, event) => phone.announce(event),
    pick: async (path) => ({ path: await phone.pick(path) }),
    download: async (client, file, path) => copyFile(phone.realPath(await client.saveFile(file)), path),
    log: console.error,
  };
}
