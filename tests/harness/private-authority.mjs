// A node whose certificate comes from an authority that no system knows.

import { join } from "node:path";

import { signUp } from "./chat.mjs";
import { StoaNode } from "./node.mjs";
import { output, scratch } from "./package.mjs";
import { freeBase } from "./ports.mjs";

const NEW_CERTIFICATE = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes".split(" ");
const OF_A_SERVER = ["-addext", "basicConstraints=CA:FALSE", "-addext", "subjectAltName=IP:127.0.0.1"];

/** Writes a key, and its certificate in PEM and in DER. Returns their paths. */
async function certify(folder, name, options = []) {
  const [key, pem, der] = ["key", "pem", "der"].map((ending) => join(folder, `${name}.${ending}`));
  await output("openssl", [...NEW_CERTIFICATE, "-subj", `/CN=${name}`, ...options, "-keyout", key, "-out", pem]);
  await output("openssl", ["x509", "-in", pem, "-outform", "DER", "-out", der]);
  return { key, pem, der };
}

/** Writes an authority, and the certificate that it gives to a server at 127.0.0.1. */
export async function certifyServer(folder) {
  const authority = await certify(folder, "authority");
  return {
    authority,
    own: await certify(folder, "node", ["-CA", authority.pem, "-CAkey", authority.key, ...OF_A_SERVER]),
  };
}

/** Starts it with the account ada: `{url, authority, otherAuthority, close}`. */
export async function startPrivateNode() {
  const folder = scratch();
  const { authority, own } = await certifyServer(folder);
  const otherAuthority = await certify(folder, "other");

  const port = await freeBase();
  const config = `
    chat.sign_up = true
    tls = { certificate = "${own.pem}", key = "${own.key}", bind = "127.0.0.1", port = ${port}, redirect_port = 0 }`;
  const node = await StoaNode.start({ config });
  await signUp(node, "ada");
  return { url: `https://127.0.0.1:${port}`, authority, otherAuthority, close: () => node.stop() };
}
