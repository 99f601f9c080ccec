import assert from "node:assert/strict";
import { test } from "node:test";
import { findRoutines, joinMarks, type Mark, marksByActor, placeDots } from "./activity.ts";

const program = "system:serviceaccount:shop:operator";

function mark(second: number, who: string, more: Partial<Mark> = {}): Mark {
  const time = new Date(second * 1000).toISOString();
  return {
    revision: second,
    time,
    who,
    resource: "configmaps",
    namespace: "shop",
    name: "a",
    changes: 1,
    objects: 1,
    ...more,
  };
}

test("answers are joined by step, and nothing is lost but what is too old", () => {
  const joined = joinMarks(
    [mark(1, "bob"), mark(11, "bob"), mark(12, "bob", { name: "b" }), mark(13, "ann")],
    10_000,
    5000,
  );
  assert.deepEqual(
    joined.map((m) => [m.who, m.name, m.changes, m.objects]),
    [
      ["ann", "a", 1, 1],
      ["bob", "b", 2, 2],
    ],
  );
});

test("routine is who changes the same objects again and again, not who changes many", () => {
  const keys = (...marks: Mark[]): string[] => findRoutines(marks).map((r) => r.key);
  const often = (who: string, n: number): Mark[] => Array.from({ length: n }, (_, i) => mark(i, who));
  assert.deepEqual(keys(...often(program, 10), ...often("carol", 15)), [`configmaps/shop/${program}`]);
  assert.deepEqual(keys(...often("deployer", 40)), ["configmaps/shop/deployer"]);
  assert.deepEqual(keys(mark(1, program, { changes: 500, objects: 500 })), []);
  assert.deepEqual(keys(...often(program, 50).map((m, i) => ({ ...m, name: `n${i}` }))), []);
  assert.deepEqual(keys(mark(1, program, { changes: 99, caller: { user: "mallory" } })), []);
});

test("every mark within the time has a dot", () => {
  const marks = Array.from({ length: 5000 }, (_, i) => mark(5000 - i, "bob"));
  const dots = placeDots(marks, 1000_000, 4999_000, 100);
  assert.equal(dots.length, 101);
  assert.equal(dots.flatMap((d) => d.marks).length, 4001);
});

test("suspects have the first lanes, and the rest share the last one", () => {
  const marks = ["ann", "bob", "ann", "cy", "dee"].map((who, i) => mark(9 - i, who));
  const rows = marksByActor(marks, [{ who: "dee" }, { who: "gone" }], 3);
  assert.deepEqual(
    rows.map(([actor, own]) => [actor, own.length]),
    [
      ["dee", 1],
      ["ann", 2],
      ["2 others", 2],
    ],
  );
});
