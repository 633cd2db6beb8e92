// Drives the whiteboard of the call page as its users do. `page` is Puppeteer's, in a call. Points are those of the
// board, which is 1600 by 900.

import { execFileSync } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { joinToken } from "./token.mjs";
import { until } from "./wait.mjs";

const SHEET = ".board-canvas";

/** The board's colours, and that of its paper. */
export const COLORS = {
  black: [27, 27, 27],
  red: [217, 45, 32],
  blue: [23, 92, 211],
  green: [9, 146, 80],
  white: [255, 255, 255],
};

/** Whether a pixel has a colour, as far as JPEG and video keep it. */
export const isColor = (pixel, color) => color.every((value, index) => Math.abs(pixel[index] - value) < 40);

/** Joins by the call page without camera and microphone. `server` is a node or a balancer. */
export async function enterCall(
  browser,
  server,
  room,
  identity,
  { isHost = false, query = "", size = { width: 1280, height: 800 } } = {},
) {
  const token = await joinToken(room, identity, { roomAdmin: isHost });
  const page = await browser.open(
    `${server.http}/?room=${room}&name=${identity}&join=1&camera=0&mic=0${query}#token=${token}`,
    size,
  );
  await page.waitForSelector(".bar");
  return { page, identity, token, close: () => page.close() };
}

/** Chooses a line of the More menu. */
export async function chooseFromMore(page, label) {
  await page.locator('.bar button[aria-label="More"]').click();
  await page.locator(`[role="menu"] ::-p-text(${label})`).click();
}

/** Opens the board for everybody. */
export async function openBoard(page) {
  await chooseFromMore(page, "Whiteboard");
  await boardShows(page, 0);
}

/** Presses a button of the board or its dialog: a tool, a colour, undo, next, add, options, close, png.. */
export const press = (page, action) => page.locator(`:is(.board, .board-options) [data-action="${action}"]`).click();

/** Waits until the page that is shown has this many elements. */
export const boardShows = (page, count) =>
  page.waitForSelector(`.board [data-elements="${count}"]`, { timeout: 120_000 });

/** Waits until the board says, for example, "Page 2 of 3". */
export const boardIsAt = (page, position) =>
  until(position, () => page.$eval(".board-position", (element, wanted) => element.textContent === wanted, position));

/** Where points of the board are in the window. */
export async function inWindow(page, points) {
  const { x, y, width } = await (await page.waitForSelector(SHEET)).boundingBox();
  return points.map(([left, top]) => [x + (left * width) / 1600, y + (top * width) / 1600]);
}

/** Drags the mouse through points. `meanwhile` runs before the button is released. */
export async function drag(page, points, meanwhile = async () => {}) {
  const [first, ...others] = await inWindow(page, points);
  await page.mouse.move(...first);
  await page.mouse.down();
  for (const point of others) await page.mouse.move(...point, { steps: 3 });
  await meanwhile();
  await page.mouse.up();
}

/** Adds slides, as a host. */
export async function addSlides(page, ...paths) {
  await press(page, "options");
  await (await page.waitForSelector('.board-options input[type="file"]')).uploadFile(...paths);
  await page.waitForSelector(".board-options", { hidden: true, timeout: 120_000 });
}

/** The path of a PDF that Chromium prints, with a page of 16 by 9 in each of these colours. */
export async function slidesPdf(chromium, colors) {
  const page = await chromium.open("about:blank");
  const slides = colors.map((color, index) => `<h1 style="background: rgb(${color})">Slide ${index + 1}</h1>`);
  const style =
    "body { margin: 0 } h1 { box-sizing: border-box; height: 9in; margin: 0; padding: 0.5in; font: 0.8in sans-serif; break-inside: avoid }";
  await page.setContent(`<style>${style}</style>${slides.join("")}`);

  const path = join(mkdtempSync(join(tmpdir(), "stoa-slides-")), "slides.pdf");
  writeFileSync(path, await page.pdf({ width: "16in", height: "9in", printBackground: true }));
  await page.close();
  return path;
}

/** A PDF as scanners make it: an image in JPEG 2000, and text in a Chinese font that is not embedded. */
export function scannedPdf(color) {
  const source = `color=0x${Buffer.from(color).toString("hex")}:160x90`;
  const image = execFileSync("ffmpeg", [
    "-v",
    "error",
    "-f",
    "lavfi",
    "-i",
    source,
    "-frames:v",
    "1",
    "-pix_fmt",
    "rgb24",
    "-c:v",
    "jpeg2000",
    "-f",
    "image2pipe",
    "-",
  ]);
  const stream = (keys, bytes) => `<<${keys}/Length ${bytes.length}>>\nstream\n${bytes}\nendstream`;
  const objects = [
    "<</Type/Catalog/Pages 2 0 R>>",
    "<</Type/Pages/Kids[3 0 R]/Count 1>>",
    "<</Type/Page/Parent 2 0 R/MediaBox[0 0 160 90]/Contents 4 0 R/Resources<</XObject<</I 5 0 R>>/Font<</F 6 0 R>>>>>>",
    stream("", "q 160 0 0 90 0 0 cm /I Do Q BT /F 9 Tf <4F60> Tj ET"),
    stream(
      "/Subtype/Image/Width 160/Height 90/ColorSpace/DeviceRGB/BitsPerComponent 8/Filter/JPXDecode",
      image.toString("latin1"),
    ),
    "<</Type/Font/Subtype/Type0/BaseFont/STSong-Light/Encoding/UniGB-UCS2-H/DescendantFonts[7 0 R]>>",
    "<</Type/Font/Subtype/CIDFontType0/BaseFont/STSong-Light/FontDescriptor<</FontName/STSong-Light/Flags 6>>>>",
  ];

  // Readers rebuild a missing table of offsets.
  const body = objects.map((object, index) => `${index + 1} 0 obj\n${object}\nendobj\n`).join("");
  return Buffer.from(`%PDF-1.5\n${body}trailer\n<</Root 1 0 R>>\n%%EOF\n`, "latin1");
}

/** The colour that the canvases below `within` show at a point of the board, on white paper. */
export function colorAt(page, [x, y], within = SHEET) {
  const read = (holder, x, y) => {
    const context = new OffscreenCanvas(1, 1).getContext("2d");
    context.fillStyle = "white";
    context.fillRect(0, 0, 1, 1);
    for (const canvas of holder.querySelectorAll("canvas")) {
      const scale = Math.max(canvas.width / 1600, canvas.height / 900);
      context.drawImage(
        canvas,
        -Math.floor(canvas.width / 2 + (x - 800) * scale),
        -Math.floor(canvas.height / 2 + (y - 450) * scale),
      );
    }
    return [...context.getImageData(0, 0, 1, 1).data];
  };
  return page.$eval(within, read, x, y);
}

/** Waits until a point of the board has a colour. */
export function showsColor(page, point, color, within = SHEET) {
  return until(`the colour ${color} at ${point}`, async () => {
    const pixel = await colorAt(page, point, within);
    if (!isColor(pixel, color)) throw new Error(`it is ${pixel}`);
    return true;
  });
}
