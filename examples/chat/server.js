// The application's back end: it serves the page, creates chat accounts and signs their tokens.

import { readFile } from "node:fs/promises";
import { createServer } from "node:http";

import jwt from "jsonwebtoken";

const STOA_URL = process.env.CHAT_URL ?? "http://127.0.0.1:7880";
const API_KEY = process.env.CHAT_API_KEY ?? "devkey";
const API_SECRET = process.env.CHAT_API_SECRET ?? "secret";
const PORT = Number(process.env.PORT ?? 3000);

const FILES = new Map([
  ["/", { path: "index.html", type: "text/html; charset=utf-8" }],
  ["/app.js", { path: "dist/app.js", type: "text/javascript" }],
]);

function sign(claims) {
  return jwt.sign(claims, API_SECRET, { issuer: API_KEY, expiresIn: "15m" });
}

/** Creates the account unless it exists. Returns the reason if Stoa refuses the id. */
async function ensureAccount(user) {
  const response = await fetch(`${STOA_URL}/v1/accounts/import`, {
    method: "POST",
    headers: { authorization: `Bearer ${sign({ imAdmin: true })}`, "content-type": "application/json" },
    body: JSON.stringify({ accounts: [{ user }] }),
  });
  if (!response.ok) throw new Error(`Stoa answered ${response.status}: ${await response.text()}`);

  const [account] = (await response.json()).accounts;
  return account.outcome === "refused" ? account.message : undefined;
}

async function issueToken(url, response) {
  // A real back end takes the user from its own session, such as a cookie. This one believes the page.
  const user = url.searchParams.get("user") ?? "";

  const refusal = await ensureAccount(user);
  if (refusal !== undefined) return sendJson(response, 400, { error: refusal });

  sendJson(response, 200, { url: STOA_URL.replace(/^http/, "ws"), token: sign({ sub: user, im: true }) });
}

function sendJson(response, status, body) {
  response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
}

async function route(request, response) {
  const url = new URL(request.url, "http://localhost");
  if (request.method === "POST" && url.pathname === "/token") return issueToken(url, response);

  const file = FILES.get(url.pathname);
  if (file === undefined) return sendJson(response, 404, { error: "There is no such page." });

  const content = await readFile(new URL(file.path, import.meta.url));
  response.writeHead(200, { "content-type": file.type }).end(content);
}

const server = createServer((request, response) => {
  route(request, response).catch((error) => {
    console.error(error);
    sendJson(response, 500, { error: "The back end failed; its output says why." });
  });
});

server.listen(PORT, "127.0.0.1", () => console.log(`Open http://127.0.0.1:${server.address().port}/`));
