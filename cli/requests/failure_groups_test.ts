import assert from "node:assert/strict";
import { groupTable } from "./failure_groups.ts";

Deno.test("an empty inbox still tells of the jobs that a deadline has cancelled", () => {
  const empty = { failures: [], unlisted: 0 };
  assert.doesNotMatch(groupTable(empty), /cancelAfter/);
  assert.match(
    groupTable({ ...empty, pastDeadline: 3 }),
    /3 cancelled by sla.cancelAfter: see orrery list --state cancelled \(with the scope read, add --search JobDeadlineExceeded\)/,
  );
});
