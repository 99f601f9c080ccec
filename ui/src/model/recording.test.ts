import assert from "node:assert/strict";
import { test } from "node:test";
import { showActor } from "./change.ts";
import { gapsAt, gapsBetween, showGap } from "./recording.ts";

test("the time before the start and the gaps are missing", () => {
  const recording = {
    listedMs: 10,
    gaps: [
      { fromMs: 20, toMs: 30 },
      { fromMs: 50, reason: "offline" },
    ],
  };
  assert.deepEqual(
    [9, 10, 25, 40, 60].map((time) => gapsAt(recording, time).length),
    [1, 0, 1, 0, 1],
  );
  assert.equal(gapsBetween(recording, 15, 40).length, 1);
  assert.deepEqual(
    gapsAt(recording).map((gap) => showGap(gap, String)),
    ["Not recorded since 50: offline."],
  );
  assert.deepEqual(gapsAt(undefined), []);
});

test("an author says how well it is known", () => {
  assert.equal(showActor({ who: "carol", caller: { attribution: "exact" } }), "carol");
  assert.equal(showActor({ who: "carol", caller: { attribution: "only-candidate" } }), "carol (only candidate)");
  assert.equal(
    showActor({ who: "program:helm", caller: { observed: "after-gap" } }),
    "someone using helm (seen after a gap)",
  );
});
