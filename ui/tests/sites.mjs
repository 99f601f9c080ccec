// Opens the web UI at a standby master whose leading site is down, for tests/e2e/test_page.py:
// node sites.mjs CHROMIUM ADDRESS ADMINISTRATOR_TOKEN VIEWER_TOKEN
import assert from "node:assert/strict";
import { launch, open, shows } from "./tabs.mjs";

const [chromium, address, administrator, viewer] = process.argv.slice(2);
const browser = await launch(chromium);
try {
  const { page, close } = await open(browser, `${address}#token=${administrator}`);
  await shows(page, "east leads, 0 of 1 masters ready");
  assert.match(await page.locator(".sites li").nth(1).innerText(), /^west is a standby, [\d.]+ s behind$/);
  await shows(page, /reports \d+ cluster problems/);
  await page.locator("main[aria-busy=false]").waitFor();
  await close();

  const limited = await open(browser, `${address}#token=${viewer}`);
  await shows(limited.page, "A standby master serves this web UI");
  assert.equal(await limited.page.locator(".sites").count(), 0);
  await limited.close();
} finally {
  await browser.close();
}
