// The build of the pages. `node build.mjs` updates node/gateway/pages/ and node/manual/bundle/, which are committed;
// `--check` fails if that would change them. `--tests` bundles the unit tests into build/tests/; `--harness` builds the
// tile harness, a page for looking at layouts, into build/harness/.
import { createHash } from "node:crypto";
import { readFile, readdir, rm, mkdir, writeFile } from "node:fs/promises";
import { basename, dirname, extname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import { build, transform } from "esbuild";
import { checkBrowsers } from "./browsers/check.mjs";
import { ESBUILD_TARGETS, OLDEST_BROWSERS } from "./browsers/support.mjs";

const here = dirname(fileURLToPath(import.meta.url));
const BUILT = "build/pages";
/** The release that the pages belong to. A page that finds a newer one in `version.txt` reloads itself. */
const { version: RELEASE } = JSON.parse(await readFile(join(here, "im/package.json"), "utf8"));
const DISCLAIMER = "Works with LiveKit client SDKs; not affiliated with LiveKit, Inc.";
/** Smaller files fit one packet as they are, with their headers. */
const COMPRESSED_BYTES_MIN = 768;
/**
 * A page: its template, its script and its style. `split`: what it may not need is loaded when it does.
 * Pages name their files by relative paths, so that they work under a path prefix; `roots` makes one file of the
 * template for each depth at which it is served. `guests` are scripts that share its parts, and that another page
 * loads: building the two pages together would cut what they share into small files, which compress badly.
 */
const PAGE = { name: "page", template: "index.html", roots: { "index.html": "", "meeting.html": "../" }, entry: "src/main.ts", style: "src/style/page.css", split: true, guests: { onair: "src/watch/onair.ts" } };
const CONSOLE = { name: "console", template: "console.html", entry: "src/console/main.ts", style: "src/style/console-page.css", split: true };
const WATCH = { name: "watch", template: "watch.html", entry: "src/watch/main.ts", style: "src/style/watch-page.css", split: true };
const EMBED = { name: "embed", template: "embed.html", roots: { "embed.html": "../", "embed-live.html": "../../" }, entry: "src/player/embed.ts", style: "src/style/embed-page.css" };
/** The messages and the call for a frame. It is built apart from `PAGE`, with `substitutes` for some of its modules. */
const FRAME = { name: "frame", template: "frame.html", roots: { "frame.html": "../" }, entry: "src/frame/main.ts", style: "src/style/frame-page.css", split: true, substitutes: "src/frame/substitutes" };
const REFERENCE = { name: "reference", template: "reference.html", entry: "src/reference/main.ts", style: "src/style/reference-page.css" };
/** The player for other pages. Its name has no hash, because they keep the address; hls.js is a part of its own. */
const PLAYER = { entryPoints: { player: "src/player/main.ts" }, chunkNames: "assets/part-[hash]", splitting: true, loader: { ".css": "text" } };
/** The elements that put those frames into other pages, which keep this address too. */
const FRAME_ELEMENTS = { entryPoints: { embed: "src/frame/elements.ts" } };
/** The service workers. Their names have no hash: browsers keep the address, and its folder bounds their scope. */
const WORKERS = { "service-worker": "src/worker/main.ts", "watch-worker": "src/watch/worker.ts" };
/** The lazy parts that the service worker keeps. The others are of little use without a network. */
const OFFLINE_PARTS = /^src\/(join\/view|shell\/shell|messages\/(view|later|account\/form|contacts\/people|write\/attach))\.tsx?$/;
/**
 * What a view may weigh until it can be used, in bytes of Brotli: its page, style and script, and the lazy `parts` that
 * it needs at once, named by their sources without an ending.
 */
const BUDGETS = [
  { view: "lobby", page: PAGE, parts: ["src/join/view"], bytesMax: 40_000 },
  { view: "call", page: PAGE, parts: ["src/join/view", "src/calls"], bytesMax: 180_000 },
  { view: "start page", page: PAGE, parts: ["src/home/view"], bytesMax: 36_000 },
  // It includes the chat client's store and outbox, which cannot be lazy: the first screen is read from them.
  { view: "messages", page: PAGE, parts: ["src/messages/view"], bytesMax: 84_000 },
  { view: "framed messages", page: FRAME, parts: ["src/frame/messages"], bytesMax: 88_000 },
  { view: "framed call", page: FRAME, parts: ["src/frame/call"], bytesMax: 180_000 },
  { view: "watching", page: WATCH, parts: [], bytesMax: 25_000 },
  { view: "console", page: CONSOLE, parts: [], bytesMax: 30_000 },
  { view: "embed", page: EMBED, parts: [], bytesMax: 5_000 },
  { view: "reference", page: REFERENCE, parts: [], bytesMax: 10_000 },
];
/** `import url from "package/file.js?url"` copies a file that is no module of ours, such as a worker. */
const URL_IMPORTS = {
  name: "url",
  setup(builder) {
    builder.onResolve({ filter: /\?url$/ }, async ({ path, resolveDir, kind }) => {
      const found = await builder.resolve(path.slice(0, -"?url".length), { resolveDir, kind });
      return { path: found.path, errors: found.errors, pluginData: "url" };
    });
    builder.onLoad({ filter: /\.(m?js|binarypb|tflite)$/ }, async ({ path, pluginData }) => (pluginData === "url" ? { contents: await readFile(path), loader: "file" } : undefined));
  },
};
/** A style sheet that a script imports as text is minified like the others. */
const TEXT_STYLES = {
  name: "text styles",
  setup(builder) {
    builder.onLoad({ filter: /\.css$/ }, async ({ path, with: { type } }) => {
      if (type !== "text" && builder.initialOptions.loader[".css"] !== "text") return undefined;
      const { code } = await transform(await readFile(path), { loader: "css", minify: true, target: ESBUILD_TARGETS });
      return { contents: code, loader: "text" };
    });
  },
};
const shared = { absWorkingDir: here, preserveSymlinks: true, bundle: true, format: "esm", target: ["es2022", ...ESBUILD_TARGETS], logLevel: "warning" };

if (process.argv.includes("--tests")) {
  await buildTests();
} else if (process.argv.includes("--harness")) {
  await buildPages("build/harness", [{ ...PAGE, entry: "src/harness.ts" }], false);
} else {
  const outputs = await buildPages(BUILT, [PAGE, CONSOLE, WATCH, EMBED, FRAME, REFERENCE], true);
  const wanted = withBrotli(await readAll(join(here, BUILT)), await readAll(join(here, "../node/gateway/pages")));
  checkBudgets(outputs, wanted);
  await checkBrowsers(here, outputs);

  await update("node/gateway/pages", wanted);
  await update("node/manual/bundle", await buildManualSearch());
}

/** Makes a committed folder hold the `wanted` files, or with `--check` fails unless it does. */
async function update(folder, wanted) {
  const committed = join(here, "..", folder);
  const changes = changesOf(await readAll(committed), wanted);
  if (!process.argv.includes("--check")) {
    for (const [path, bytes] of changes) {
      await mkdir(dirname(join(committed, path)), { recursive: true });
      await (bytes ? writeFile(join(committed, path), bytes) : rm(join(committed, path)));
    }
  } else if (changes.length > 0) {
    console.error(`${folder} is out of date (${changes.map(([path]) => path).join(", ")}): run \`cargo xtask pages\``);
    process.exitCode = 1;
  }
}

/** The search of the manual and its licences, which the crate `manual` puts into the book. */
async function buildManualSearch() {
  const banner = { js: "// biome-ignore-all lint: `cargo xtask pages` makes this file from web/src/manual.\n// biome-ignore-all format: it is minified. Its libraries are named in licences.txt." };
  const { outputFiles, metafile } = await build({ ...shared, entryPoints: ["src/manual/search.ts"], banner, minify: true, metafile: true, write: false });
  const licences = await licenceText(Object.keys(metafile.inputs));
  return new Map([["search.js", Buffer.from(outputFiles[0].contents)], ["licences.txt", Buffer.from(licences)]]);
}

async function buildTests() {
  await rm(join(here, "build/tests"), { recursive: true, force: true });
  const folders = ["src/tests", "im/tests"];
  const names = await Promise.all(folders.map(async (folder) => (await readdir(join(here, folder))).map((name) => join(folder, name))));
  await build({
    ...shared,
    entryPoints: names.flat().filter((name) => name.endsWith(".test.ts")),
    outdir: "build/tests",
    entryNames: "[name]",
    outExtension: { ".js": ".mjs" },
    loader: { ".wasm": "file" },
    plugins: [URL_IMPORTS],
    platform: "node",
    target: "node26",
  });
}

async function buildPages(out, pages, minify) {
  const outdir = join(here, out);
  await rm(outdir, { recursive: true, force: true });
  const built = await Promise.all(pages.map((page) => buildPage(out, page, minify)));
  built.push((await build({ ...shared, ...PLAYER, plugins: [TEXT_STYLES], outdir: out, minify, legalComments: "none", metafile: true })).metafile);
  await build({ ...shared, ...FRAME_ELEMENTS, outdir: out, minify });
  const outputs = built.flatMap((metafile) => Object.keys(metafile.outputs).map((path) => relative(out, path)));
  const inputs = built.flatMap((metafile) => Object.keys(metafile.inputs));
  const licences = await addAsset(outdir, "licences.txt", `${DISCLAIMER}\n\n${await licenceText(inputs)}`);
  const appFiles = await addAppFiles(outdir);
  await writeFile(join(outdir, "version.txt"), `${RELEASE}\n`);
  const oldBrowser = await addOldBrowserScript(outdir);

  const outputFiles = Object.assign({}, ...built.map((metafile) => metafile.outputs));
  const offline = [...offlineFiles(built[0].outputs, pages[0]).map((path) => relative(out, path)), appFiles.icon, appFiles.manifest, oldBrowser];
  const version = createHash("sha256").update(offline.join()).digest("hex").slice(0, 8);
  const define = { PAGE_FILES: JSON.stringify(offline), PAGE_VERSION: JSON.stringify(version) };
  await build({ ...shared, entryPoints: WORKERS, outdir: out, format: "iife", minify, define });

  // The watch page loads them for a viewer who comes into the call.
  const callStyle = outputs.find((path) => path.startsWith(`assets/${PAGE.name}-`) && path.endsWith(".css"));
  const callScript = outputs.find((path) => path.startsWith("assets/onair-"));
  for (const { name, template, roots = { [template]: "" } } of pages) {
    const made = (ending) => outputs.find((path) => path.startsWith(`assets/${name}-`) && path.endsWith(ending));
    const urls = { script: made(".js"), style: made(".css"), callScript, callStyle, licences, oldBrowser, ...appFiles };
    const parts = importsOf(outputFiles, `${out}/${urls.script}`);
    const text = await readFile(join(here, "src", template), "utf8");
    for (const [file, root] of Object.entries(roots)) {
      const manifest = file === "index.html" ? appFiles.manifest : appFiles.linkManifest;
      await writeFile(join(outdir, file), preload(fill(text, { ...urls, root, manifest }, template), urls.script, parts.map((path) => relative(out, path))));
    }
  }
  return outputFiles;
}

/** Adds the icons and manifests, and returns their paths. iOS takes no SVG, and rounds the PNG's corners itself. */
async function addAppFiles(outdir) {
  const copy = async (name) => addAsset(outdir, name, await readFile(join(here, "src", name)));
  const [icon, touchIcon] = await Promise.all(["icon.svg", "icon.png"].map(copy));

  const template = await readFile(join(here, "src/page.webmanifest"), "utf8");
  const app = JSON.parse(fill(template, { icon: basename(icon), touchIcon: basename(touchIcon) }, "page.webmanifest"));
  // Without `start_url`, an app opens the address at which it was installed: a short link, or a signed stream.
  const linkApp = { ...app, description: undefined, start_url: undefined };
  const manifest = await addAsset(outdir, "page.webmanifest", JSON.stringify(app));
  const linkManifest = await addAsset(outdir, "link.webmanifest", JSON.stringify(linkApp));
  return { icon, touchIcon, manifest, linkManifest };
}

async function addOldBrowserScript(outdir) {
  const define = { OLDEST_BROWSERS: JSON.stringify(OLDEST_BROWSERS) };
  const classic = { format: "iife", target: "es2015", charset: "utf8", minify: true, write: false };
  const { outputFiles } = await build({ ...shared, ...classic, entryPoints: ["src/old_browser.ts"], define });
  return addAsset(outdir, "old-browser.js", outputFiles[0].contents);
}

/** The files that the messages view needs without a network, the page's script first. */
function offlineFiles(outputs, page) {
  const madeOf = (isWanted) => Object.keys(outputs).filter((path) => isWanted(outputs[path].entryPoint ?? ""));
  const scripts = [...madeOf((source) => source === page.entry), ...madeOf((source) => OFFLINE_PARTS.test(source))];
  const needed = [...new Set(scripts.flatMap((path) => [path, ...importsOf(outputs, path)]))];

  // The texts of other languages are lazy parts of these.
  const lazy = needed.flatMap((path) => outputs[path].imports.map((part) => part.path));
  const texts = lazy.filter((path) => outputs[path]?.entryPoint?.startsWith("src/words/"));
  return [...new Set([...needed, ...texts.flatMap((path) => [path, ...importsOf(outputs, path)]), ...madeOf((source) => source === page.style)])];
}

/** Prints what each view weighs, and fails the build for one that is over its budget. */
function checkBudgets(outputs, files) {
  const madeOf = (source) => {
    const found = Object.keys(outputs).find((path) => outputs[path].entryPoint?.replace(/\.tsx?$/, "") === source.replace(/\.tsx?$/, ""));
    if (found === undefined) throw new Error(`a budget names ${source}, which is no page, style or lazy part`);
    return found;
  };

  for (const { view, page, parts, bytesMax } of BUDGETS) {
    const needed = [page.entry, page.style, ...parts].map(madeOf).flatMap((path) => [path, ...importsOf(outputs, path)]);
    const paths = new Set([page.template, ...needed.map((path) => relative(BUILT, path))]);
    const bytes = [...paths].reduce((sum, path) => sum + (files.get(`${path}.br`) ?? files.get(path)).length, 0);

    console.log(`${view}: ${bytes} of ${bytesMax} bytes${bytes > bytesMax ? ", too heavy" : ""}`);
    if (bytes > bytesMax) process.exitCode = 1;
  }
}

async function buildPage(out, { name, entry, style, split = false, guests = {}, substitutes }, minify) {
  const { metafile } = await build({
    ...shared,
    entryPoints: [[name, entry], [name, style], ...Object.entries(guests)].map(([out, source]) => ({ in: source, out })),
    entryNames: "assets/[name]-[hash]",
    chunkNames: "assets/part-[hash]",
    assetNames: "assets/[name]-[hash]",
    loader: { ".wasm": "file" },
    plugins: [URL_IMPORTS, TEXT_STYLES, ...(substitutes ? [await substitution(join(here, substitutes))] : [])],
    splitting: split,
    outdir: out,
    minify,
    legalComments: "none",
    metafile: true,
  });
  return metafile;
}

/** Has each `FOLDER/PATH.ts` stand in for `src/PATH.ts`, which only that substitute still gets. */
async function substitution(folder) {
  const paths = [...(await readAll(folder)).keys()];
  const substitutes = new Map(paths.map((path) => [join(here, "src", path), join(folder, path)]));
  const onResolve = ({ path, resolveDir, importer }) => {
    const substitute = substitutes.get(`${join(resolveDir, path)}.ts`);
    return substitute === undefined || substitute === importer ? undefined : { path: substitute };
  };
  return { name: "substitution", setup: (builder) => builder.onResolve({ filter: /^\./ }, onResolve) };
}

/** The parts that a script imports as soon as it runs, theirs included. */
function importsOf(outputs, script, found = new Set()) {
  for (const { path, kind } of outputs[script]?.imports ?? []) {
    if (kind !== "import-statement" || found.has(path)) continue;
    found.add(path);
    importsOf(outputs, path, found);
  }
  return [...found];
}

/** Has the browser fetch `parts` together with the script that imports them, not after it. */
function preload(html, script, parts) {
  if (parts.length === 0) return html;
  const tag = /^( *)<script type="module" src="(.*?)"/m.exec(html);
  const base = tag[2].slice(0, -script.length);
  return html.replace(tag[0], parts.map((part) => `${tag[1]}<link rel="modulepreload" href="${base}${part}" />\n`).join("") + tag[0]);
}

/** The files below a folder, by relative path. */
async function readAll(folder) {
  const found = await readdir(folder, { recursive: true, withFileTypes: true }).catch(() => []);
  const paths = found.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  return new Map(await Promise.all(paths.map(async (path) => [relative(folder, path), await readFile(path)])));
}

/** `built` and its `.br` files. */
function withBrotli(built, committed) {
  const wanted = new Map(built);
  for (const [path, bytes] of built) {
    if (bytes.length >= COMPRESSED_BYTES_MIN) wanted.set(`${path}.br`, brotli(bytes, committed.get(`${path}.br`)));
  }
  return wanted;
}

/** What turns `committed` into `wanted`: `[path, bytes]` to write, `[path]` to remove. */
function changesOf(committed, wanted) {
  const written = [...wanted].filter(([path, bytes]) => !committed.get(path)?.equals(bytes));
  return [...written, ...[...committed.keys()].filter((path) => !wanted.has(path)).map((path) => [path])];
}

/** Brotli's output differs between versions of Node, so `earlier` stays as long as it decompresses to `bytes`. */
function brotli(bytes, earlier) {
  try {
    if (brotliDecompressSync(earlier).equals(bytes)) return earlier;
  } catch {
    // It is missing or damaged.
  }
  return brotliCompressSync(bytes, { params: { [constants.BROTLI_PARAM_SIZE_HINT]: bytes.length } });
}

function fill(template, values, file) {
  return template.replace(/\{\{(\w+)\}\}/g, (_, name) => {
    if (values[name] === undefined) throw new Error(`${file} asks for {{${name}}}, which the build does not make`);
    return values[name];
  });
}

async function addAsset(outdir, name, content) {
  const hash = createHash("sha256").update(content).digest("hex").slice(0, 8).toUpperCase();
  const ext = extname(name);
  const path = `assets/${basename(name, ext)}-${hash}${ext}`;
  await mkdir(join(outdir, "assets"), { recursive: true });
  await writeFile(join(outdir, path), content);
  return path;
}

/** The licences of every package that went into the bundle, as its authors ask. */
async function licenceText(inputs) {
  const folders = new Set();
  for (const path of inputs) {
    const found = /^(.*node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(path);
    if (found) folders.add(found[1]);
  }
  const parts = [];
  for (const folder of [...folders].sort()) {
    const about = JSON.parse(await readFile(join(here, folder, "package.json"), "utf8"));
    const names = (await readdir(join(here, folder))).filter((name) => /^(licen[cs]e|notice)/i.test(name));
    // Packages that are bundles themselves say there what went into them.
    const inside = (await readdir(join(here, folder, "dist")).catch(() => [])).filter((name) => name.endsWith(".LICENSE.txt"));
    names.push(...inside.map((name) => join("dist", name)));
    const ofWasm = (await readdir(join(here, folder, "wasm")).catch(() => [])).filter((name) => name.startsWith("LICENSE"));
    names.push(...ofWasm.map((name) => join("wasm", name)));
    const texts = await Promise.all(names.sort().map((name) => readFile(join(here, folder, name), "utf8")));
    parts.push([`${about.name} ${about.version} (${about.license ?? "see below"})`, ...texts].join("\n\n"));
  }
  return parts.join(`\n\n${"-".repeat(78)}\n\n`) + "\n";
}
