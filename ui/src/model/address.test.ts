import assert from "node:assert/strict";
import { test } from "node:test";
import { type Address, moveOn, readAddress, writeAddress } from "./address.ts";
import { spanBetween, zoomed } from "./time.ts";

const plain = readAddress("");
const pod = { kind: "Pod", ns: "shop", name: "web-1" };

test("a link shows the same again, and has only what `logship ui` takes", () => {
  const address: Address = {
    view: "services",
    filter: 'user:"Zoë <O\'Neil>" #~!',
    moment: { time: 1e12, revision: 7 },
    span: { ms: 60_000, until: 1e12 + 5 },
    selected: {
      kind: "Role",
      ns: "shop",
      name: "a:b",
      type: { api: "apis/rbac.authorization.k8s.io/v1", resource: "roles" },
    },
    panel: "manifest",
  };
  assert.deepEqual(readAddress(writeAddress(address)), address);
  assert.match(writeAddress(address), /^#[\w%&=+*.:/-]+$/);
  assert.equal(writeAddress(plain), "");
});

test("no link opens a shell, or has a token, or names another path", () => {
  assert.equal(readAddress("#object=Pod/shop/web-1&show=shell").panel, undefined);
  assert.doesNotMatch(writeAddress({ ...readAddress("#token=secret"), selected: pod, panel: "shell" }), /shell|secret/);
  assert.deepEqual(readAddress("#object=Pod/shop/web-1&of=apis/../v1/x").selected, pod);
  assert.deepEqual(readAddress("#at=soon&from=2&to=1&view=x&show=logs&object=Pod&revision=1e99"), plain);
});

test("a panel stays with its object, and a shell with the present", () => {
  const shell = moveOn(plain, { selected: pod, panel: "shell" });
  assert.equal(moveOn(shell, { filter: "x" }).panel, "shell");
  assert.equal(moveOn(shell, { selected: { ...pod, name: "web-2" } }).panel, undefined);
  assert.equal(moveOn(shell, { moment: { time: 1 } }).panel, undefined);
  assert.equal(moveOn({ ...shell, panel: "manifest" }, { moment: { time: 1 } }).panel, "manifest");
});

test("dragging goes either way, and zooming never into the future", () => {
  const t = { since: 100_000, until: 200_000 };
  assert.deepEqual(spanBetween(t, 0.5, 0.25), { ms: 25_000, until: 150_000 });
  assert.equal(spanBetween(t, 0.5, 0.5001).ms, 1000);
  assert.deepEqual(zoomed(t, 0.1, 120_000, 200_000), { ms: 10_000, until: 125_000 });
  assert.deepEqual(zoomed(t, 3, undefined, 210_000), { ms: 300_000, until: 210_000 });
});
