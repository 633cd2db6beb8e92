// The site's back end: it serves the page, and stands between visitors and the media library.

import { readFile } from "node:fs/promises";
import { createServer } from "node:http";

import { listVideos, signPlayback, STOA_URL, StoaError, uploadVideo } from "./library.mjs";

const PORT = Number(process.env.PORT ?? 3000);

/** By default Node.js ends a request after five minutes, which a large upload exceeds. */
const REQUEST_TIMEOUT_MS = 60 * 60 * 1000;
/** Refusals that the visitor has caused. Others, such as that of a wrong API key, are not for visitors to read. */
const VISITORS_STATUSES = new Set([400, 404, 413, 422]);

async function sendFile(response, name, contentType) {
  const content = await readFile(new URL(name, import.meta.url));
  response.writeHead(200, { "content-type": `${contentType}; charset=utf-8` }).end(content);
}

function sendJson(response, status, body) {
  response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
}

async function handle(request, response) {
  const url = new URL(request.url, "http://localhost");
  const route = `${request.method} ${url.pathname}`;

  if (route === "GET /") return sendFile(response, "index.html", "text/html");
  if (route === "GET /page.js") return sendFile(response, "page.js", "text/javascript");
  if (route === "GET /player.js") return response.writeHead(302, { location: `${STOA_URL}/player.js` }).end();
  if (route === "GET /videos") return sendJson(response, 200, await listVideos());

  if (route === "POST /videos") {
    // A real site checks here that the visitor may upload.
    const name = url.searchParams.get("name") ?? "Untitled";
    return sendJson(response, 201, await uploadVideo(name, request));
  }

  const id = /^GET \/videos\/(\w+)\/playback$/.exec(route)?.[1];
  if (id) {
    // A real site checks here that the visitor may watch this video.
    const playback = await signPlayback(id);
    if (playback) return sendJson(response, 200, playback);
  }

  sendJson(response, 404, { error: "Not found." });
}

const server = createServer({ requestTimeout: REQUEST_TIMEOUT_MS }, async (request, response) => {
  try {
    await handle(request, response);
  } catch (error) {
    console.error(error);
    if (error instanceof StoaError && VISITORS_STATUSES.has(error.status)) {
      sendJson(response, error.status, { error: error.message });
    } else {
      sendJson(response, 502, { error: "The media library is not available." });
    }
  }
});

server.listen(PORT, "127.0.0.1", () => {
  console.log(`The video site is at http://127.0.0.1:${server.address().port}/`);
});
