import assert from "node:assert/strict";
import { Pacer } from "../../../runtime/pacer.ts";
import { VirtualClock } from "../../../runtime/testing/virtual_clock.ts";
import { Problem } from "../../http/problem.ts";
import { BULK_IN_FLIGHT_CHARS_MAX } from "../../limits.ts";
import { flushPromises } from "../../testing/setup.ts";
import { BulkRun } from "./bulk_run.ts";
import { CollectedResponse } from "./bulk_response.ts";

const REFUSED = new Problem("invalid", "no");
const FAULT = new Problem("unavailable", "away");

/** A run whose submissions end when the test says so. */
function setup(inFlightMax: number) {
  const told: string[] = [];
  const lists: (readonly unknown[])[] = [];
  const open = new Map<unknown, (fate: string | Problem) => void>();
  const run = new BulkRun({
    sender: {},
    inFlightMax,
    pacer: new Pacer(new VirtualClock()),
    read: (value) => value,
    submit: (values, tell) => {
      lists.push(values);
      values.forEach((value, at) => open.set(value, (fate) => tell(at, fate)));
    },
    report: {
      accepted: (index, id) => void told.push(`${index} ${id}`),
      rejected: (index, problem) => void told.push(`${index} ${problem.status}`),
    },
  });
  return {
    run,
    told,
    lists,
    end: (value: string, fate: string | Problem) => open.get(value)?.(fate),
  };
}

Deno.test("BulkRun makes the source wait while too many are under way (submit.K1)", async () => {
  const { run, told, end } = setup(2);
  assert.equal(run.add({ value: "a" }), undefined);
  const wait = run.add({ value: "b" });
  assert.ok(wait instanceof Promise);
  await flushPromises();
  end("b", "id-b");
  await wait;
  assert.deepEqual(told, ["1 id-b"]);
});

Deno.test("BulkRun reports every item once, with its index (submit.K2, submit.K3)", async () => {
  const { run, told, lists, end } = setup(10);
  for (const value of ["a", "b"]) run.add({ value });
  run.add(REFUSED);
  run.add({ value: "c" });
  const settled = run.settled();
  await flushPromises();
  assert.deepEqual(lists, [["a", "b", "c"]]);
  end("c", FAULT);
  end("b", "id-b");
  end("a", "id-a");
  await settled;
  assert.deepEqual(told, ["2 400", "3 503", "1 id-b", "0 id-a"]);
  assert.deepEqual([run.accepted, run.rejected, run.count], [2, 2, 4]);
});

Deno.test("CollectedResponse bounds its lists and keeps its counts", async () => {
  const answer = new CollectedResponse({ jobs: 2, errors: 1 });
  const run = new BulkRun<string>({
    sender: {},
    read: (value) => value === "bad" ? REFUSED : `id-${value}`,
    submit: (ids, tell) => ids.forEach((id, at) => tell(at, id)),
    report: answer,
    inFlightMax: 10,
    pacer: new Pacer(new VirtualClock()),
  });
  for (const value of ["a", "bad", "b", "bad", "c"]) run.add({ value });
  await run.settled();
  const response = answer.response(run, "cut");
  assert.ok(response instanceof Response);
  assert.deepEqual(await response.json(), {
    accepted: 3,
    rejected: 2,
    jobs: [{ index: 0, id: "id-a" }, { index: 2, id: "id-b" }],
    errors: [{ index: 1, status: 400, title: "The request is not valid", detail: "no" }],
    omitted: { jobs: 1, errors: 1 },
    incomplete: "cut",
  });
});

Deno.test("BulkRun makes the source wait while large jobs are under way (submit.K1)", async () => {
  const { run, end } = setup(1_000);
  const chars = BULK_IN_FLIGHT_CHARS_MAX / 2;
  assert.equal(run.add({ value: "a", chars }), undefined);
  const wait = run.add({ value: "b", chars });
  assert.ok(wait instanceof Promise);
  await flushPromises();
  end("a", "id-a");
  await wait;
});
