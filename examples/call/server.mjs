// The back end of a call: it serves the page and issues tokens. Audio and video never pass through it.

import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";

import { AccessToken } from "livekit-server-sdk";

const NODE_URL = process.env.LIVEKIT_URL ?? "ws://127.0.0.1:7880";
const API_KEY = process.env.LIVEKIT_API_KEY ?? "devkey";
const API_SECRET = process.env.LIVEKIT_API_SECRET ?? "secret";
const PORT = Number(process.env.PORT ?? 3000);

const NAME_LENGTH_MAX = 64;

const FILES = new Map([
  ["/", { module: "./index.html", type: "text/html" }],
  ["/call.mjs", { module: "./call.mjs", type: "text/javascript" }],
  ["/livekit-client.mjs", { module: "livekit-client", type: "text/javascript" }],
]);

function issueToken(room, name) {
  const token = new AccessToken(API_KEY, API_SECRET, { identity: randomUUID(), name, ttl: "10m" });
  token.addGrant({ roomJoin: true, room });
  return token.toJwt();
}

function isName(text) {
  return text !== null && text.trim() !== "" && text.length <= NAME_LENGTH_MAX;
}

async function serveToken(query, response) {
  // A real application checks here who the user is, and whether they may enter this room.
  const room = query.get("room");
  const name = query.get("name");
  if (!isName(room) || !isName(name)) {
    send(response, 400, "text/plain", `A room and a name have 1 to ${NAME_LENGTH_MAX} characters.`);
    return;
  }

  const token = await issueToken(room, name);
  send(response, 200, "application/json", JSON.stringify({ url: NODE_URL, token }));
}

async function serve(request, response) {
  const { pathname, searchParams } = new URL(request.url, "http://localhost");
  const file = FILES.get(pathname);

  if (request.method === "POST" && pathname === "/token") {
    await serveToken(searchParams, response);
  } else if (request.method === "GET" && file) {
    const location = new URL(import.meta.resolve(file.module));
    send(response, 200, file.type, await readFile(location));
  } else {
    send(response, 404, "text/plain", "Not found.");
  }
}

function send(response, status, type, body) {
  response.writeHead(status, { "Content-Type": `${type}; charset=utf-8` });
  response.end(body);
}

const server = createServer((request, response) => {
  serve(request, response).catch((error) => {
    console.error(error);
    send(response, 500, "text/plain", "The request failed.");
  });
});

server.listen(PORT, "127.0.0.1", () => {
  console.log(`Open http://127.0.0.1:${server.address().port}/ in two windows.`);
});
