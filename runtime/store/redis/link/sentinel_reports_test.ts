import assert from "node:assert/strict";
import { SentinelReports } from "./sentinel_reports.ts";

function replica(changes: Record<string, string> = {}): string[] {
  return Object.entries({
    "ip": "r",
    "port": "2",
    "runid": "x",
    "flags": "slave",
    "last-ok-ping-reply": "900",
    "master-link-status": "ok",
    "master-host": "p",
    "master-port": "1",
    "slave-priority": "100",
    ...changes,
  }).flat();
}

const promotable = (reports: SentinelReports) => reports.promotable((one) => one === "p 1");

Deno.test("promotable() counts the replicas that a Sentinel could promote, or is promoting", () => {
  for (
    const [replicas, count] of [
      [[replica(), replica({ runid: "y" })], 2],
      [[replica(), replica({ ip: "alias" })], 1],
      [[replica({ flags: "slave,disconnected,promoted" })], 1],
      [[replica({ flags: "slave,disconnected" })], 0],
      [[replica({ flags: "s_down,slave" })], 0],
      [[replica({ "last-ok-ping-reply": "5001" })], 0],
      [[replica({ "slave-priority": "0" })], 0],
      [[replica({ "master-link-status": "err" })], 0],
      [[replica({ "master-host": "old", "flags": "slave,promoted" })], 0],
    ] as const
  ) {
    const reports = new SentinelReports(1);
    reports.heard(0, replicas);
    assert.equal(promotable(reports), count, `${replicas}`);
  }
});

Deno.test("a silent Sentinel's report holds only while most are silent (redis.RC5)", () => {
  const reports = new SentinelReports(3);
  reports.heard(0, [replica()]);
  for (const at of [1, 2]) reports.heard(at, [replica({ flags: "s_down,slave" })]);
  assert.equal(promotable(reports), 1);
  reports.missed(0);
  assert.equal(promotable(reports), 0);
  reports.missed(1);
  assert.equal(promotable(reports), 1);
});

Deno.test("a replica is barred only if every Sentinel that knows it has priority 0 for it", () => {
  const reports = new SentinelReports(2);
  assert.equal(reports.isBarred("r 2"), false);
  reports.heard(0, [replica({ "slave-priority": "0" })]);
  assert.equal(reports.isBarred("r 2"), true);
  reports.heard(1, [replica()]);
  assert.equal(reports.isBarred("r 2"), false);
});
