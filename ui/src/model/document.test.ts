import assert from "node:assert/strict";
import { test } from "node:test";
import { compare, type Doc, objectChanges } from "./document.ts";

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
