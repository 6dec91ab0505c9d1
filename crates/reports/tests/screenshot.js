// Saves a part of a report as a picture for the docs: node screenshot.js CHROMIUM PAGE SELECTOR PICTURE.
// With `top:` before the selector, the picture begins at the top of the page.
import { pathToFileURL } from "node:url";
import { chromium } from "playwright-core";

const WIDTH = 1280;
const MARGIN = 10;

const [executablePath, file, part, path] = process.argv.slice(2);
const browser = await chromium.launch({ executablePath });
const page = await browser.newPage({ offline: true, viewport: { width: WIDTH, height: 800 } });
await page.goto(pathToFileURL(file).href);

const box = await page.locator(part.replace(/^top:/, "")).first().boundingBox();
const y = part.startsWith("top:") ? 0 : box.y - MARGIN;
await page.screenshot({ path, fullPage: true, clip: { x: 0, y, width: WIDTH, height: box.y + box.height + MARGIN - y } });
await browser.close();
