// Certificates for tests, and an HTTPS client of a port on loopback that verifies them.

import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import http2 from "node:http2";
import https from "node:https";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import tls from "node:tls";

export const DOMAIN = "meet.stoa.test";

/** Writes a self-signed certificate for `DOMAIN` and 127.0.0.1. */
export function selfSigned(folder, name, algorithm = "ec -pkeyopt ec_paramgen_curve:P-256") {
  const [certificate, key] = ["crt", "key"].map((ending) => join(folder, `${name}.${ending}`));
  const request = `req -x509 -newkey ${algorithm} -nodes -subj /CN=${name} -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:${DOMAIN},IP:127.0.0.1`;
  execFileSync("openssl", [...request.split(" "), "-keyout", key, "-out", certificate], { stdio: "ignore" });
  const pem = readFileSync(certificate, "utf8");
  return { certificate, key, pem, serial: new X509Certificate(pem).serialNumber };
}

/** The expiry that a node reports, in Unix seconds. */
export async function expiry(node) {
  const text = await (await fetch(`${node.http}/metrics`)).text();
  return Number(/^stoa_tls_certificate_expiry_timestamp_seconds (\S+)$/m.exec(text)[1]);
}

export class HttpsClient {
  constructor(port, ca, { protocol = "h2", servername = DOMAIN, ...more } = {}) {
    Object.assign(this, { protocol, origin: `https://${servername}:${port}` });
    this.options = { host: "127.0.0.1", port, ca, servername, ALPNProtocols: [protocol], rejectUnauthorized: true, ...more };
  }

  async connect() {
    const socket = tls.connect(this.options);
    await once(socket, "secureConnect");
    return socket;
  }

  /** The certificate of a new connection. */
  async certificate() {
    const socket = await this.connect();
    const certificate = socket.getPeerX509Certificate();
    socket.destroy();
    return certificate;
  }

  /** A response with its unread `stream`. HTTP/2 keeps one connection; HTTP/1.1 makes one for each request. */
  async open(path, { method = "GET", headers = {}, body } = {}) {
    if (this.protocol !== "h2") {
      const options = { ...this.options, agent: false, path, method, headers: { host: new URL(this.origin).host, ...headers } };
      const [stream] = await once(https.request(options).end(body), "response");
      return { status: stream.statusCode, headers: stream.headers, stream };
    }
    // The session's errors also reach its streams.
    this.session ??= http2.connect(this.origin, { createConnection: () => tls.connect(this.options) }).on("error", () => {});
    const stream = this.session.request({ ":path": path, ":method": method, ...headers }, { endStream: body === undefined });
    if (body !== undefined) stream.end(body);
    const [received] = await once(stream, "response");
    return { status: received[":status"], headers: received, stream };
  }

  async ask(path, request) {
    const { stream, ...response } = await this.open(path, request);
    const bytes = await buffer(stream);
    return { ...response, bytes, text: bytes.toString() };
  }

  /** Like `ask`, for a request that must succeed. */
  async ok(path, request) {
    const response = await this.ask(path, request);
    if (response.status >= 300) throw new Error(`${this.protocol} ${path}: ${response.status} ${response.text}`);
    return response;
  }

  async close() {
    this.session?.destroy();
  }
}
