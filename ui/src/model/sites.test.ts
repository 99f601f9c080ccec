import assert from "node:assert/strict";
import { test } from "node:test";
import { type SiteMaster, summarizeSites } from "./sites.ts";

const up = { answers: true, serves: true, sameBranch: true };
const leader: SiteMaster = { ...up, site: "east", apiAddress: "a:1", role: "leader" };

function standby(fields: Partial<SiteMaster>): SiteMaster {
  return { ...up, site: "west", apiAddress: "b:1", role: "follower", ...fields };
}

function summary(...standbys: SiteMaster[]) {
  return summarizeSites({ leading: "east", masters: [leader, ...standbys] }).map((s) => [s.text, s.hasProblem]);
}

test("a cluster with one site has no summary, even after its standby masters were removed", () => {
  assert.deepEqual(summarizeSites({}), []);
  assert.deepEqual(summary(), []);
});

test("a site is as far behind as its best standby master", () => {
  assert.deepEqual(summary(standby({ lagSeconds: 0.25 }), standby({ lagSeconds: 40 })), [
    ["leads", false],
    ["is a standby, 0.3 s behind", false],
  ]);
  assert.deepEqual(summary(standby({ lagSeconds: 130 }))[1], ["is a standby, 2 min behind", true]);
});

test("standby masters that are down or on another branch are problems", () => {
  const down = standby({ answers: false, serves: false, lagSeconds: 3 });
  assert.deepEqual(summary(down, standby({ lagSeconds: 0 }))[1], [
    "is a standby, 0.0 s behind, 1 of 2 masters ready",
    true,
  ]);
  assert.deepEqual(summary(standby({ sameBranch: false, lagSeconds: 0 }))[1], [
    "is a standby, 0 of 1 masters ready",
    true,
  ]);
  assert.equal(
    summarizeSites({ leading: "east", masters: [leader, down] })[1]?.details,
    "b:1: standby, down, 3.0 s behind",
  );
});

test("a site that was promoted as well does not follow", () => {
  const masters = [leader, standby({ role: "leader", sameBranch: false })];
  const rival = summarizeSites({ leading: "east", rival: "west", masters })[1];
  assert.deepEqual([rival?.text, rival?.hasProblem], ["was promoted as well, 0 of 1 masters ready", true]);
});
