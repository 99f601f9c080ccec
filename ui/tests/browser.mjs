// Drives the page in a real browser, for tests/e2e/test_page.py: node browser.mjs FACTS
// FACTS is JSON: chromium (path), page and master (addresses), token, pictures (a folder, or null).
import assert from "node:assert/strict";
import { join } from "node:path";
import { chromium } from "playwright-core";

const facts = JSON.parse(process.argv[2]);
const quiet = ["--disable-gpu", "--disable-quic", "--disable-background-networking", "--disable-component-update"];
const browser = await chromium.launch({ executablePath: facts.chromium, args: [...quiet, "--disable-sync"] });

/** A tab that fails the test when the page does what it must not do. */
async function open(address, scheme = "light") {
  const context = await browser.newContext({
    colorScheme: scheme,
    ignoreHTTPSErrors: true, // the cluster's own authority
    viewport: { width: 1280, height: 800 },
    timezoneId: "UTC",
  });
  const page = await context.newPage();
  const wrong = [];
  page.setDefaultTimeout(20000);
  page.on("pageerror", (error) => wrong.push(error.message));
  page.on("dialog", (dialog) => wrong.push(`a dialog: ${dialog.message()}`));
  page.on("console", (m) => m.text().includes("Content Security Policy") && wrong.push(m.text()));
  page.on("request", (r) => new URL(r.url()).origin !== new URL(address).origin && wrong.push(`request to ${r.url()}`));
  await load(page, address);
  return { page, close: () => context.close().then(() => assert.deepEqual(wrong, [])) };
}

/** Chromium gives up a page when a network device comes or goes, as those of other tests' pods do. */
async function load(page, address) {
  for (let tries = 1; ; tries++) {
    try {
      return await page.goto(address);
    } catch (error) {
      // Its own page about that error may arrive late, and interrupt the next try.
      if (tries === 10 || !/ERR_NETWORK_CHANGED|chrome-error:/.test(error.message)) throw error;
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
  }
}

const shows = (page, text) => page.getByText(text).first().waitFor();

const steps = {
  async "the slider moves by keyboard to earlier states and back"(page) {
    await shows(page, facts.now);
    await page.getByRole("button", { name: "All", exact: true }).click();
    const slider = page.getByRole("slider");
    await slider.focus();
    await page.keyboard.press("Home");
    await shows(page, /· 0 pods/);
    assert.match(await slider.getAttribute("aria-valuetext"), /ago|just now/);
    await page.keyboard.press("End");
    await shows(page, facts.now);
    await page.getByRole("button", { name: "Previous change" }).press("Enter");
    await shows(page, "Back to now");
    await shows(page, facts.before);
  },
  async "a change has its author, its fields and its cause"(page) {
    await page.getByRole("button", { name: "Back to now" }).click();
    const change = page.getByRole("listitem").filter({ hasText: "carol changed Deployment web" }).first();
    await change.getByText("registry.example/web:2").waitFor();
    await page.getByRole("button", { name: "Workload", exact: true }).click();
    await page.getByRole("button", { name: /^web: / }).press("Enter");
    await page.getByRole("region", { name: "web" }).getByRole("button", { name: /^web-/ }).first().click();
    await page.locator(".details").getByRole("button", { name: "web", exact: true }).waitFor();
    await page.locator(".details").getByRole("button", { name: /^sim-/ }).waitFor();
    await page
      .getByRole("button", { name: /^Why\?/ })
      .last()
      .click();
    await shows(page.locator(".why"), "carol");
    await page.getByRole("button", { name: "YAML" }).click();
    await shows(page, "kind: Pod");
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the page fits");
    await page.getByRole("button", { name: "Close" }).click();
  },
  async "changes of the cluster itself are listed when asked for, also earlier ones"(page) {
    const changes = page.locator(".change");
    assert.equal(await changes.getByText(/controller|scheduler|apiserver/).count(), 0);
    await page.getByRole("checkbox", { name: "also by nodes and controllers" }).check();
    await changes
      .getByText(/controller|scheduler|apiserver/)
      .first()
      .waitFor();
    const before = await changes.count();
    await page.getByRole("button", { name: "Earlier changes" }).click();
    await changes.nth(before).waitFor();
    await page.getByRole("checkbox").uncheck();
  },
  async "the next and the previous change are found from any moment"(page) {
    await page.getByRole("slider").press("Home");
    await shows(page, "Back to now");
    await page.getByRole("button", { name: "Next change" }).click();
    await page.locator(".change.current").getByText("alice").waitFor();
    await page.getByRole("button", { name: "Back to now" }).click();
  },
  async "text of users stays text"(page) {
    await shows(page, facts.markup);
    assert.equal(await page.locator("img, iframe, script:not([src])").count(), 0);
    await shows(page, "\\u202eabc"); // which would turn what follows
  },
  async "erased values are not restored"(page) {
    await page.getByRole("button", { name: "Restore ConfigMap customers…" }).first().click();
    const dialog = page.getByRole("dialog");
    await shows(dialog, /some of its values were erased by/);
    assert.ok(await dialog.getByRole("button", { name: "Restore" }).isDisabled());
    await dialog.getByRole("button", { name: "Cancel" }).click();
  },
  async "a cluster that does not answer is not called live"(page) {
    await page.route("**/logship/overview*", (route) => route.abort());
    await shows(page, "Not live since");
    await shows(page, "No answer from the cluster");
    await page.unroute("**/logship/overview*");
    await page.getByText("Not live since").waitFor({ state: "hidden" });
    await shows(page.locator(".moment"), "Live");
  },
  async "restore shows what would change, and asks first"(page) {
    await page.getByRole("button", { name: "Restore ConfigMap notes…" }).click();
    const dialog = page.getByRole("dialog");
    await shows(dialog, "This would change");
    await shows(dialog, "the old text");
    await dialog.getByRole("button", { name: "Restore" }).click();
    await shows(dialog, "Restored.");
    await dialog.getByRole("button", { name: "Close" }).click();
  },
};

/** In the page: how programs in browsers watch, since they cannot set headers. */
const firstEvent = (token) =>
  new Promise((resolve, reject) => {
    const encoded = btoa(token).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
    const bearer = `base64url.bearer.authorization.k8s.io.${encoded}`;
    const socket = new WebSocket(`wss://${location.host}/api/v1/namespaces?watch=true`, [
      "base64.binary.k8s.io",
      bearer,
    ]);
    socket.onerror = () => reject(new Error("the WebSocket failed"));
    socket.onclose = ({ wasClean }) => reject(new Error(`closed; properly: ${wasClean}`));
    socket.onmessage = ({ data }) => {
      socket.onclose = ({ wasClean }) =>
        wasClean
          ? resolve({ protocol: socket.protocol, event: JSON.parse(data) })
          : reject(new Error("not closed properly"));
      socket.close();
    };
  });

try {
  const { page, close } = await open(facts.page);
  for (const [name, step] of Object.entries(steps)) {
    console.log(name);
    await step(page).catch(async (error) => {
      console.log(`The page shows:\n${await page.locator("body").innerText()}`);
      throw error;
    });
  }
  await close();

  console.log("a master asks for a token");
  const login = await open(facts.master);
  await login.page.getByLabel("Token").fill(facts.token);
  await login.page.keyboard.press("Enter");
  await shows(login.page, facts.now);
  console.log("a watch comes over a WebSocket");
  const { protocol, event } = await login.page.evaluate(firstEvent, facts.token);
  assert.deepEqual([protocol, event.type, event.object.kind], ["base64.binary.k8s.io", "ADDED", "Namespace"]);
  await login.close();

  for (const scheme of facts.pictures ? ["light", "dark"] : []) {
    const picture = await open(facts.page, scheme);
    await shows(picture.page, facts.now);
    await picture.page.getByRole("button", { name: "15 min" }).click();
    await picture.page.getByRole("button", { name: "Workload", exact: true }).click();
    await picture.page.getByRole("button", { name: /^Deployment web/ }).click();
    await shows(picture.page.locator(".changes"), "carol");
    await picture.page.waitForTimeout(1000);
    await picture.page.screenshot({ path: join(facts.pictures, `page-${scheme}.png`) });
    await picture.close();
  }
} finally {
  await browser.close();
}
