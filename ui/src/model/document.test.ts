import assert from "node:assert/strict";
import { test } from "node:test";
import { compare, type Doc, objectChanges, rebase } from "./document.ts";

const old: Doc = {
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "web", uid: "u1", resourceVersion: "7", managedFields: [], labels: { app: "web" } },
  spec: { template: { spec: { containers: [{ name: "side" }, { name: "web", image: "a:1" }] } } },
  status: { replicas: 3 },
};

test("differences are named by the item's key, and only those", () => {
  const now = structuredClone(old);
  (now.spec as Doc) = { template: { spec: { containers: [{ name: "web", image: "a:2" }, { name: "side" }] } } };
  assert.deepEqual(objectChanges(now, old), [
    { path: "spec.template.spec.containers[name=web].image", old: "a:2", new: "a:1" },
  ]);
  assert.deepEqual(compare({ a: [1, 2] }, { a: [1, 3], b: null }), [
    { path: "a", old: [1, 2], new: [1, 3] },
    { path: "b", old: undefined, new: null },
  ]);
  assert.deepEqual(compare(old, structuredClone(old)), []);
});

test("a write moves to the source's version only if nothing but the status has changed", () => {
  const metadata = { name: "web", uid: "u1", resourceVersion: "9", labels: { app: "web" } };
  const live: Doc = { ...old, metadata, status: { replicas: 1 } };
  const deletion: Doc = { kind: "DeleteOptions", preconditions: { uid: "u1", resourceVersion: "7" } };
  assert.deepEqual(rebase(deletion, old, live), { ...deletion, preconditions: { uid: "u1", resourceVersion: "9" } });
  assert.deepEqual(rebase({ ...old, spec: {} }, old, live).status, live.status);
  assert.throws(() => rebase(old, old, { ...live, unknown: 1 }));
  assert.throws(() => rebase(old, old, { ...live, metadata: { ...metadata, uid: "u2" } }));
});
