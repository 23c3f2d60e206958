import assert from "node:assert/strict";
import { jobIn, NOW_MS } from "../testing/samples.ts";
import { NO_WAITS, type StepUndo } from "./state.ts";
import { afterUndo } from "./undo.ts";

Deno.test("a retry keeps the cursors of unfinished steps, unless steps were undone", () => {
  const cursors = [{ name: "import", turn: 1, value: "500" }];
  const cursorsAfterRetry = (undos?: StepUndo[]) => {
    const job = jobIn("failed", { waits: { ...NO_WAITS, cursors, undos } });
    return { ...job, ...afterUndo(job, NOW_MS) }.waits?.cursors;
  };
  const undo: StepUndo = { name: "create", turn: 1, try: 1, check: 0, line: 1, state: "completed" };
  assert.deepEqual(cursorsAfterRetry(), cursors);
  assert.equal(cursorsAfterRetry([undo]), undefined);
});
