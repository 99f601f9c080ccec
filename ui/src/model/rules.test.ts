import assert from "node:assert/strict";
import { test } from "node:test";
import { allows, allowsPath, type Rules } from "./rules.ts";

const rules: Rules = {
  resourceRules: [
    { verbs: ["get"], apiGroups: [""], resources: ["pods", "*/log"] },
    { verbs: ["*"], apiGroups: ["apps"], resources: ["*"], resourceNames: ["web"] },
  ],
  nonResourceRules: [
    { verbs: ["get"], nonResourceURLs: ["/logship/past/*", "/logship/at"] },
    { verbs: ["post"], nonResourceURLs: ["*"] },
  ],
};

test("rules are read as roles are", () => {
  const may = (verb: string, group: string, resource: string, name?: string): boolean =>
    allows(rules, { verb, group, resource, ...(name && { name }) });
  assert.deepEqual(
    [may("get", "", "pods"), may("get", "", "pods/log"), may("update", "apps", "deployments", "web")],
    [true, true, true],
  );
  assert.deepEqual(
    [may("get", "", "pods/exec"), may("list", "", "pods"), may("get", "x", "pods"), may("list", "apps", "deployments")],
    [false, false, false, false],
  );
  assert.deepEqual([allowsPath(rules, "/logship/past/why"), allowsPath(rules, "/logship/at/1")], [true, false]);
});

test("nothing is offered before the rules are known", () => {
  assert.equal(allows(undefined, { verb: "get", group: "", resource: "pods" }), false);
  assert.equal(allowsPath(undefined, "/"), false);
});
