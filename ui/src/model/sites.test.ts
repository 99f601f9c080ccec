import assert from "node:assert/strict";
import { test } from "node:test";
import { type SiteMaster, summarizeSites } from "./sites.ts";

const up = { answers: true, serves: true, sameBranch: true };
const leader: SiteMaster = { ...up, site: "east", apiAddress: "a:1", role: "leader" };

function follower(fields: Partial<SiteMaster>): SiteMaster {
  return { ...up, site: "west", apiAddress: "b:1", role: "follower", ...fields };
}

function summary(...followers: SiteMaster[]) {
  return summarizeSites({ leading: "east", masters: [leader, ...followers] }).map((s) => [s.text, s.hasProblem]);
}

test("a cluster with one site has no summary, even after its followers were removed", () => {
  assert.deepEqual(summarizeSites({}), []);
  assert.deepEqual(summary(), []);
});

test("a site is as far behind as its best follower", () => {
  assert.deepEqual(summary(follower({ lagSeconds: 0.25 }), follower({ lagSeconds: 40 })), [
    ["leads", false],
    ["follows, 0.3 s behind", false],
  ]);
  assert.deepEqual(summary(follower({ lagSeconds: 130 }))[1], ["follows, 2 min behind", true]);
});

test("followers that are down or on another branch are problems", () => {
  const down = follower({ answers: false, serves: false, lagSeconds: 3 });
  assert.deepEqual(summary(down, follower({ lagSeconds: 0 }))[1], [
    "follows, 0.0 s behind, 1 of 2 masters ready",
    true,
  ]);
  assert.deepEqual(summary(follower({ sameBranch: false, lagSeconds: 0 }))[1], ["follows, 0 of 1 masters ready", true]);
  assert.equal(
    summarizeSites({ leading: "east", masters: [leader, down] })[1]?.details,
    "b:1: follower, down, 3.0 s behind",
  );
});

test("a site that was promoted as well does not follow", () => {
  const masters = [leader, follower({ role: "leader", sameBranch: false })];
  const rival = summarizeSites({ leading: "east", rival: "west", masters })[1];
  assert.deepEqual([rival?.text, rival?.hasProblem], ["was promoted as well, 0 of 1 masters ready", true]);
});
