import assert from "node:assert/strict";
import { test } from "node:test";
import { runsOf } from "./blame.ts";
import { extentOf, joinOutages, lanesOf, type Outage } from "./causes.ts";
import { endingOf } from "./channels.ts";
import { flatten, podNews } from "./fields.ts";
import { addText, mostLines, showLines } from "./lines.ts";

test("whole objects become single values", () => {
  const fields = flatten([{ path: "metadata", new: { annotations: { "a.b/c": "1" }, finalizers: ["x"], labels: {} } }]);
  assert.deepEqual(fields, [
    { path: 'metadata.annotations["a.b/c"]', new: "1" },
    { path: "metadata.finalizers", new: ["x"] },
    { path: "metadata.labels", new: {} },
  ]);
});

test("a pod's report is told in words", () => {
  const state = { terminated: { exitCode: 137, reason: "OOMKilled" } };
  const fields = flatten([
    { path: "status.containerStatuses", new: [{ name: "web", restartCount: 0, state }] },
    { path: "status.conditions[type=Ready].status", old: "True", new: "False" },
    { path: "status.containerStatuses[name=side].state.running", old: { startedAt: "then" } },
  ]);
  assert.deepEqual(podNews(fields), ["web ended with 137 (OOMKilled)", "not ready"]);
});

test("a log comes in any pieces, and only its end is kept", () => {
  const lines = ["one\r\n\x1b[3", "1mtw", "o\x1b[0m\n", "three\u202e"].reduce(addText, []);
  assert.equal(showLines(lines, ""), "one\ntwo\nthree\\u202e");
  assert.equal(showLines(lines, "TW"), "two");
  assert.equal(addText(lines, "x\n".repeat(3 * mostLines)).length, mostLines + 1);
});

test("the end of a shell is a sentence", () => {
  const failed = { status: "Failure", message: "m", details: { causes: [{ reason: "ExitCode", message: "3" }] } };
  assert.deepEqual(['{"status":"Success"}', JSON.stringify(failed), '{"message":"no sh"}', "{"].map(endingOf), [
    "The shell has ended.",
    "The shell has ended with code 3.",
    "no sh",
    "{",
  ]);
});

test("neighbouring lines of one change have their author once", () => {
  const changes = ["carol", "alice"].map((who, i) => ({ revision: 9 - i, time: "", who }));
  const lines = [1, 1, 0, 1].map((change, i) => ({ text: `l${i}`, change }));
  const runs = runsOf({ object: { resource: "pods", name: "p" }, changes, lines });
  assert.deepEqual(
    runs.map((r) => [r.change.who, r.text, r.newest]),
    [
      ["alice", "l0\nl1", false],
      ["carol", "l2", true],
      ["alice", "l3", false],
    ],
  );
});

test("a whole outage counts more than a longer partial one, and one that goes on reaches the end", () => {
  const from = { revision: 1, time: new Date(500).toISOString() };
  const outage = (name: string, seconds: number, partial: boolean): Outage => ({
    name,
    seconds,
    partial,
    text: "",
    from,
    to: null,
  });
  assert.deepEqual(
    lanesOf([outage("a", 30, true), outage("b", 10, false), outage("a", 30, true)]).map((l) => l.name),
    ["b", "a"],
  );
  assert.deepEqual(extentOf(outage("a", 1, true), 0, 1000), [0.5, 1]);
});

test("an outage that two answers have is there once, and only the newer one says what goes on", () => {
  const at = (revision: number) => ({ revision, time: "" });
  const outage = (name: string): Outage => ({ name, seconds: 1, partial: false, text: "", from: at(1), to: null });
  const joined = joinOutages({ outages: [outage("a")], searchedFrom: at(5) }, { outages: [outage("a"), outage("b")] });
  assert.deepEqual(joined.outages, [{ ...outage("b"), to: at(5) }, outage("a")]);
  assert.equal(joined.searchedFrom, undefined);
});
