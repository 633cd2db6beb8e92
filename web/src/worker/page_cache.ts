// The files of the messages page, for when the node cannot be reached. The node is always asked first, so an upgrade
// shows at the next load. Nothing of a user is cached here.

/** The build fills these in: the paths of the files, the page's script first, and a hash of those paths. */
declare const PAGE_FILES: string[];
declare const PAGE_VERSION: string;

/** A network that neither responds nor fails is waited for this long. */
const NETWORK_MS = 4_000;

/** Caches the files of this worker's build, and then drops those of other builds. */
export async function keepPage(scope: string): Promise<void> {
  const prefix = `stoa.page ${scope} `;
  const cache = await caches.open(prefix + PAGE_VERSION);
  const page = await fetch(scope);

  // During an upgrade, the page may come from a node of another build.
  if (!page.ok || !(await page.clone().text()).includes(PAGE_FILES[0] ?? "")) return;
  // The page goes in last, so a cache that has it is complete.
  if ((await cache.match(scope, { ignoreVary: true })) === undefined)
    await cache.addAll(PAGE_FILES.map((path) => scope + path));
  await cache.put(scope, page);

  for (const name of await caches.keys()) {
    if (name.startsWith(prefix) && name !== prefix + PAGE_VERSION) await caches.delete(name);
  }
}

/** Undefined for a request that is none of this cache's business. */
export function responseFor(request: Request, scope: string): Promise<Response> | undefined {
  const { origin, pathname, search, hash } = new URL(request.url);
  const url = origin + pathname;
  if (request.method !== "GET") return undefined;

  // The installed app begins at the bare address, whose page links to the messages.
  if (request.mode === "navigate")
    return url === scope && (search === "" || hash.startsWith("#messages")) ? networkFirst(request, scope) : undefined;
  // The name of an asset has the hash of its content, so a cached one is never stale.
  return url.startsWith(`${scope}assets/`) ? cached(url).then((found) => found ?? fetch(request)) : undefined;
}

async function networkFirst(request: Request, scope: string): Promise<Response> {
  const fetched = fetch(request);
  const timeout = new Promise<undefined>((done) => setTimeout(done, NETWORK_MS));
  const response = await Promise.race([fetched.catch(() => undefined), timeout]);

  // A proxy responds with 502 to 504 while its node is away.
  if (response !== undefined && response.status < 500) return response;
  return (await cached(scope)) ?? fetched;
}

function cached(url: string): Promise<Response | undefined> {
  return caches.match(url, { ignoreVary: true }).catch(() => undefined);
}
