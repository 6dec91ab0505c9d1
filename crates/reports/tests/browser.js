// Checks a report in headless Chromium, and prints what it shows as JSON: node browser.js CHROMIUM PAGE.
// bench-runner/tests/runs/output/reports.rs calls it with the pages of real runs.
import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { chromium } from "playwright-core";

const [executablePath, file] = process.argv.slice(2);
const url = pathToFileURL(file).href;
const browser = await chromium.launch({ executablePath });
const page = await browser.newPage({ offline: true, viewport: { width: 1280, height: 800 } });
page.setDefaultTimeout(120_000);
const problems = [];
page.on("console", (message) => problems.push(message.text()));
page.on("pageerror", (error) => problems.push(error.message));
page.on("request", (request) => request.url() === url || problems.push(request.url()));
await page.goto(url);
const count = (selector) => page.locator(selector).count();
const firstScreen = await page.evaluate(() => ({
  matrixTop: document.querySelector("#matrix")?.getBoundingClientRect().top,
  overTimeTop: document.querySelector("#over-time")?.getBoundingClientRect().top,
  best: [...document.querySelectorAll(".best")].map((value) => `${value.closest("a").dataset.name} ${value.textContent}`),
}));

// The first screen has the answer, and then its picture. A long one may continue below.
const PICTURE_HEIGHT = 450;
for (const part of await page.locator(".answer, #lead").all()) {
  const box = await part.boundingBox();
  assert.ok(box.y + Math.min(box.height, PICTURE_HEIGHT) <= 800, JSON.stringify(box));
}

// Axes and shading are grey, so a saturated pixel belongs to a series.
await page.evaluate(() => document.querySelectorAll("details").forEach((details) => (details.open = true)));
await page.waitForFunction(() =>
  [...document.querySelectorAll(".chart, .panel")].every((figure) => {
    if (figure.matches(".panel") && !/\d/.test([...figure.querySelectorAll(".key")].map((key) => key.dataset.values))) return true;
    const canvas = figure.querySelector("canvas");
    const pixels = canvas?.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data ?? [];
    return pixels.some((red, at) => at % 4 === 0 && pixels[at + 3] > 200 && Math.abs(red - pixels[at + 2]) > 80);
  }),
);
const shown = { text: await page.innerText("body"), charts: await count(".chart canvas:not(.u-legend *)"), timelines: await count(".timeline svg"), marks: await count(".plot b") };

/** Checks that the panels of each cell share one time axis with its marks, and returns their titles and shades. */
async function checkOverTime() {
  const cells = await page.locator(".over-time").evaluateAll((all) =>
    all.map((cell) => {
      const find = (selector) => [...cell.querySelectorAll(selector)];
      const edges = find(".u-over, .mark div").map((area) => area.getBoundingClientRect());
      return {
        isAligned: edges.every(({ left, right }) => Math.abs(left - edges[0].left) + Math.abs(right - edges[0].right) <= 2),
        isShaded: find(".u-under i").length === find(".mark:not(.unanswered) i").length * find(".panel").length,
        panels: find(".panel b").map((title) => title.textContent),
        marks: find(".mark p").map((label) => label.textContent),
        limits: find(".limit-line").length,
      };
    }),
  );
  for (const cell of cells) assert.ok(cell.isAligned && cell.isShaded, JSON.stringify(cell));
  return cells;
}

shown.overTime = await checkOverTime();
if (shown.overTime.length > 0) {
  const values = page.locator(".values").first();
  await page.locator(".panel .u-over").first().hover({ position: { x: 1, y: 20 } });
  shown.firstStep = await values.innerText();
  assert.match(shown.firstStep, /^0s – .*\d\/s.*p99/s);

  await page.mouse.move(0, 0);
  assert.ok(await values.isHidden());
  await page.locator(".panels").first().press("ArrowLeft");
  assert.equal(await values.innerText(), shown.firstStep);
}

const table = page.locator(".scroll table:has(thead)").first();
const column = await table.locator("td[data-sort]").first().evaluate((cell) => cell.cellIndex + 1);
for (const sign of [-1, 1]) {
  await table.locator(`thead th:nth-child(${column}) button`).click();
  const keys = await table.locator(`td:nth-child(${column})`).evaluateAll((cells) => cells.map((cell) => cell.dataset.sort));
  shown.sorted = keys.filter(Boolean).map(Number);
  assert.deepEqual(shown.sorted, [...shown.sorted].sort((a, b) => sign * (a - b)));
}

await page.fill("#filter", "no-such-lock");
assert.deepEqual([await count(".scroll tr:visible"), await count("#no-match:visible")], [0, 1]);
await page.fill("#filter", "");
await page.selectOption("#status", "violated");
shown.violated = await count("#matrix a:visible");
await page.selectOption("#status", "");

const background = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
const light = await background();
await page.click("#theme");
assert.notEqual(await background(), light);

await page.setViewportSize({ width: 375, height: 700 });
await page.waitForFunction(() => document.documentElement.scrollWidth <= 375);
await checkOverTime();

assert.equal(await count("img"), 0, "text became markup");
assert.deepEqual(problems, []);
await browser.close();
console.log(JSON.stringify({ ...firstScreen, ...shown }));
