// Drives the page in a real browser, for tests/e2e/test_page.py: node browser.mjs FACTS
// FACTS is JSON: chromium (path), page and master (addresses), token, viewer (the token of one who may read one namespace).
import assert from "node:assert/strict";
import { button, drag, launch, open, shows } from "./tabs.mjs";
import { triage } from "./triage.mjs";

const facts = JSON.parse(process.argv[2]);
const browser = await launch(facts.chromium);

const STEP_SECONDS = 150;
let watchdog;

/** Each step has its own deadline, because the time for all of them depends on how busy the machine is. */
function begin(name) {
  console.log(name);
  clearTimeout(watchdog);
  watchdog = setTimeout(() => {
    console.log(`This step did not end within ${STEP_SECONDS} s.`);
    process.exit(1);
  }, STEP_SECONDS * 1000).unref();
}

const lacks = (page, text) => page.getByText(text).first().waitFor({ state: "detached" });

async function filter(page, text) {
  await page.getByLabel("Filter").fill(text);
  await page.keyboard.press("Enter");
}

/** In the page: it gets no time between the end of the typing and the moment at which it would have followed. */
async function typeAndEnd(input, { end, afterMs }) {
  const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
  input.value = "ledger-";
  input.dispatchEvent(new Event("input"));
  await pause(afterMs);
  if (end === "mousedown") document.querySelector("[role=option]").dispatchEvent(new MouseEvent(end));
  else input.dispatchEvent(new KeyboardEvent("keydown", { key: end }));
  for (const until = Date.now() + 300; Date.now() < until;);
  await pause(50);
}

const steps = {
  async "during an outage, the page opens on the incidents, and their causes stay in view"(page) {
    await page.locator(".incident.is-outage").first().waitFor();
    await button(page, "Pods").click();
    await page.locator(".changes .pinned").first().waitFor();
  },
  async "the slider moves by keyboard to earlier states and back"(page) {
    await shows(page, facts.now);
    await page.getByLabel("Time range").selectOption("All");
    await page.locator(".routines").waitFor(); // until they are known, the buttons for changes may start anew
    const slider = page.getByRole("slider", { disabled: false });
    await slider.focus();
    await page.keyboard.press("Home");
    await shows(page, /· 0 pods/);
    assert.match(await slider.getAttribute("aria-valuetext"), /ago|just now/);
    await page.keyboard.press("End");
    await shows(page, facts.now);
    await page.getByRole("button", { name: "Previous change" }).click();
    await shows(page, "Back to now");
    await shows(page, facts.before);
  },
  async "a change has its author, its fields and its cause"(page) {
    await page.getByRole("button", { name: "Back to now" }).click();
    await shows(page, facts.now);
    const change = page.getByRole("listitem").filter({ hasText: "carol changed Deployment web" }).first();
    await change.getByText("registry.example/web:2").waitFor();
    await page.getByRole("button", { name: "Workload", exact: true }).click();
    await page.getByRole("button", { name: /^web: / }).press("Enter");
    await page.getByRole("region", { name: "web" }).getByRole("button", { name: /^web-/ }).first().click();
    await page.locator(".details").getByRole("button", { name: "web", exact: true }).waitFor();
    await page.locator(".details").getByRole("button", { name: /^sim-/ }).waitFor();
    await shows(page.locator(".changes > ol:not(.other) .news"), "web started"); // not the list before
    await page
      .getByRole("button", { name: /^Why\?/ })
      .last()
      .click();
    await shows(page.locator(".why"), "carol");
    await button(page, "Manifest").click();
    await button(page, "YAML with status").click();
    await shows(page, "kind: Pod");
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the page fits");
    await page.getByRole("button", { name: "Close", exact: true }).click();
  },
  async "a program's routine does not drown people, and each of their changes has a dot"(page) {
    await shows(page.locator(".routines"), "shop/operator (51 changes of configmaps)");
    await lacks(page.locator(".change"), "shop/operator");
    await page.locator('.mark:not(.routine)[title*="alice"]').first().waitFor();
    await button(page, "Show them").click();
    await shows(page.locator(".change"), "shop/operator");
    await button(page, "Hide them").click();
  },
  async "the filter narrows map, changes and dots"(page) {
    await page.keyboard.press("/");
    await page.keyboard.type("ns:pay");
    await page.getByRole("option", { name: /^ns:payments/ }).click();
    await shows(page, /^22 of \d+ pods match/);
    await lacks(page.locator(".change"), "carol");
    await filter(page, "user:bob kind:cm NOT");
    await shows(page.locator(".change"), "bob");
    await lacks(page.locator(".change"), "alice");
    await page.locator('.mark[title*="alice"]').first().waitFor({ state: "detached" });
    assert.match(await page.locator(".change").innerText(), /bob changed ConfigMap notes/);
    await page.keyboard.press("Escape");
  },
  async "on a busy machine, what was typed does not return after a key or a click that ends it"(page) {
    for (const end of ["Escape", "mousedown"])
      for (const afterMs of [20, 100, 150]) {
        await page.getByLabel("Filter").evaluate(typeAndEnd, { end, afterMs });
        assert.equal(await page.getByLabel("Filter").inputValue(), "", `${end} after ${afterMs} ms`);
      }
    await button(page, "Close").click();
  },
  async "dragging zooms, and Back undoes it"(page) {
    await drag(page, page.locator(".over-bars"), 0.2, 0.6);
    await lacks(page.locator(".tools .end"), "now");
    assert.match(page.url(), /#from=.*&to=/);
    await page.goBack();
    await shows(page.locator(".tools .end"), "now");
  },
  async "objects of any kind are listed, and a manifest says who wrote each line"(page) {
    await button(page, "Objects").click();
    await page.getByLabel("Kind", { exact: true }).selectOption("configmaps");
    await page.getByRole("table").getByRole("button", { name: "notes" }).click();
    await button(page, "Manifest").click();
    await shows(page.locator(".blame > li").filter({ hasText: "onerror" }), "bob");
    await shows(page.locator(".blame > li").filter({ hasText: "name: notes" }), "alice");
    await button(page, "Close").click();
    await filter(page, "");
    await button(page, "Pods").click();
  },
  async "each incident has one card with its cause, under the names of the cluster and the user"(page) {
    await page.locator(".worst").click();
    const card = page.locator(".incident.problem").filter({ hasText: "Deployment web" });
    await shows(card.locator(".likely, .proven"), /carol.*image of web: /);
    assert.equal(`${await page.locator(".incident.problem").count()} problems`, facts.now);
    assert.match(await page.title(), /^\d problems · \S+ \(127.0.0.1:\d+\) · \S*admin/);
    await button(card, "Details of Deployment web").click();
    await button(page.locator(".panel"), "Show the change").first().click();
    await button(page.locator(".likely, .proven"), "Restore Deployment web…").waitFor();
  },
  async "the tree leads from an Ingress to pods, their usage and their configuration"(page) {
    await button(page, "Tree").click();
    const branch = (parent, kind) => parent.locator(`xpath=./ul/li[p/span="${kind}"]`);
    const deployment = ["Ingress", "Service", "Deployment"].reduce(branch, page.locator(".tree"));
    await shows(branch(deployment, "ConfigMap"), "settings");
    await shows(deployment, "likely cause changed by carol");
    await shows(deployment, "CPU 120m · memory 64Mi");
    await button(page, "Close").click();
  },
  async "outages lie in lanes over people's changes, and a link shows them to others"(page) {
    await page.locator(".slider .outage").first().waitFor();
    await button(page, "Services").click();
    await page.locator(".lane").filter({ hasText: "mail" }).locator(".outage").first().waitFor();
    await page.locator(".lane").filter({ hasText: "dave" }).locator(".mark.cause").waitFor();
    await button(page, "Copy link").click();
    facts.link = await page.getByLabel("Link", { exact: true }).inputValue();
    assert.match(facts.link, /#view=services&from=[^&]+&to=[^&]+$/);
    assert.ok(facts.link.startsWith(facts.master), facts.link);
    await button(page, "Pods").click();
  },
  // Simulated pods have neither, so the browser plays the container. test_streams has a real one behind `logship ui`.
  async "a pod has its log and a shell, whose terminal is loaded only then"(page) {
    await page.route("**/log?*", (route) => route.fulfill({ body: `started\n${facts.markup}\n` }));
    await page.routeWebSocket(/\/exec\?/, (socket) =>
      socket.onMessage((m) => socket.send(Buffer.from(m[0] === 0 ? `\x01got ${m.subarray(1)}` : "\x01has a size\r\n"))),
    );
    await page.getByLabel("Filter").fill("ledger-");
    await page
      .getByRole("option", { name: /Pod in payments/ })
      .first()
      .click();
    await button(page, "Logs").click();
    await shows(page.locator(".log"), facts.markup);
    const loaded = await page.evaluate(() => performance.getEntriesByType("resource").map((r) => r.name));
    assert.ok(!loaded.some((name) => name.includes("shell")));
    await button(page, "Shell").click();
    const terminal = page.frameLocator("iframe").locator(".xterm");
    await shows(terminal, "has a size");
    await terminal.click();
    await page.keyboard.type("/");
    await shows(terminal, "got /");
    await button(page, "Close").click();
  },
  async "changes of the cluster itself are listed when asked for, also earlier ones"(page) {
    const changes = page.locator(".change");
    await shows(changes, "carol");
    await lacks(changes, /controller|scheduler|apiserver/);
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
  async "overwriting a successor needs consent"(page) {
    await page.getByRole("button", { name: "Restore ConfigMap taken…" }).first().click();
    const dialog = page.getByRole("dialog");
    await shows(dialog, /a new object has taken its name/);
    assert.ok(await dialog.getByRole("button", { name: "Restore" }).isDisabled());
    await dialog.getByRole("checkbox").check();
    await dialog.getByRole("button", { name: "Restore" }).click();
    await shows(dialog, "Restored.");
    await dialog.getByRole("button", { name: "Close" }).click();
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
  begin("the page opens");
  const { page, close } = await open(browser, facts.page);
  for (const [name, step] of Object.entries(steps)) {
    begin(name);
    await step(page).catch(async (error) => {
      console.log(`The page shows:\n${await page.locator("body").innerText()}`);
      throw error;
    });
  }

  begin("a master asks for a token");
  const login = await open(browser, facts.link);
  await login.page.getByLabel("Token").fill(facts.token);
  await login.page.keyboard.press("Enter");
  await shows(login.page, facts.now);
  await login.page.locator(".outage").first().waitFor();
  begin("a watch comes over a WebSocket");
  const { protocol, event } = await login.page.evaluate(firstEvent, facts.token);
  assert.deepEqual([protocol, event.type, event.object.kind], ["base64.binary.k8s.io", "ADDED", "Namespace"]);
  begin("incidents are ordered, folded and muted");
  await triage(login.page);
  await login.close();

  begin("who may read a part is told so, and offered nothing more");
  const viewer = await open(browser, `${facts.master}#token=${facts.viewer}&filter=ledger-`);
  await shows(viewer.page, /Your permissions hide 12 nodes, 8 workloads, \d+ Services, \d+ pods/);
  await viewer.page.getByLabel("Filter").click();
  await viewer.page
    .getByRole("option", { name: /Pod in payments/ })
    .first()
    .click();
  await button(viewer.page, "Logs").waitFor();
  await button(viewer.page, "Its namespace").click();
  await shows(viewer.page.locator(".change"), "spec.minReadySeconds");
  assert.equal(await viewer.page.getByRole("button", { name: /^(Shell|Restore)/ }).count(), 0);
  assert.doesNotMatch(await viewer.page.locator("body").innerText(), /shop|carol/);
  await button(viewer.page, "Objects").click();
  await viewer.page.getByRole("table").getByRole("button", { name: "ledger" }).waitFor();
  const picker = viewer.page.getByLabel("Namespace", { exact: true });
  assert.deepEqual(await picker.locator("option").allInnerTexts(), ["All namespaces", "payments", "Other…"]);
  await picker.selectOption("Other…");
  await picker.fill("search");
  await picker.press("Enter");
  await viewer.page.waitForURL(/ns:search/);
  await viewer.close();

  begin("on a phone, Undo previews the plan, applies it, and reports the end of the incident");
  await page.setViewportSize({ width: 390, height: 800 });
  await page.getByRole("button", { name: /^Incidents/ }).click();
  await button(page.locator(".incident").filter({ hasText: "Deployment web" }), "Undo…").click();
  const dialog = page.getByRole("dialog");
  await shows(dialog.locator(".where"), "shop");
  await shows(dialog.locator(".new"), "registry.example/web:1");
  assert.match(await dialog.locator("code").last().innerText(), /^logship past undo --revision \d+.* --kubeconfig \//);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the page fits");
  await button(dialog, "Undo").click();
  await shows(dialog, "The incident has ended.");
  await close();
} finally {
  await browser.close();
}
