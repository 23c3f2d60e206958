import assert from "node:assert/strict";
import { jobEntry, rowOf, scheduleEntry } from "./pg_boss_entries.ts";

const CONTEXT = { idPrefix: "", nowMs: Date.UTC(2027, 0), levels: new Map(), queues: new Map() };

Deno.test("jobEntry() keeps the retention of pg-boss 9, and notes its onComplete", () => {
  const read = (keepuntil: string) => {
    const fields = { name: "a", id: "1", state: "created", startafter: "2026-12-01T00:00:00Z" };
    const entry = jobEntry(rowOf({ fields: { ...fields, keepuntil, on_complete: true } }), CONTEXT);
    return entry.kind === "job" ? `${entry.job["expires"]} ${entry.notes}` : JSON.stringify(entry);
  };
  assert.match(read("2027-01-02T00:00:00+00:00"), /^2027-01-02T00:00:00.000Z onComplete is not/);
  assert.match(read("infinity"), /^undefined/);
  assert.match(read("2026-12-15T00:00:00+00:00"), /"skipped".*keep_until/);
});

Deno.test("scheduleEntry() lets the jobs of a schedule expire after its retention", () => {
  const row = rowOf({ fields: { name: "a", cron: "0 2 * * *", options: { retentionHours: 2 } } });
  const entry = scheduleEntry(row, CONTEXT);
  assert.equal("job" in entry && entry.job["expires"], "7200s");
});
