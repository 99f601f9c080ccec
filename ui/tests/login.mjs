// Logs in at an OpenID Connect provider in a real browser, for tests/e2e/test_page.py: node login.mjs CHROMIUM ADDRESS
import assert from "node:assert/strict";
import { button, launch, shows } from "./tabs.mjs";

const [chromium, address] = process.argv.slice(2);
const browser = await launch(chromium);
try {
  const page = await browser.newPage({ ignoreHTTPSErrors: true });
  page.setDefaultTimeout(45000);
  await page.goto(`${address}?code=planted&state=planted`);
  await shows(page, "This login did not start in this tab.");
  await page.goto("about:blank");
  await page.goto(`${address}#view=objects`);
  await button(page, "Log in with single sign-on").click();
  await shows(page, "ann@corp.example");
  assert.equal(page.url(), `${address}#view=objects`);
} finally {
  await browser.close();
}
