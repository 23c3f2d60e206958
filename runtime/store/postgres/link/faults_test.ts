import assert from "node:assert/strict";
import { LockFault } from "../../../fault.ts";
import { faultOf } from "./faults.ts";

const sent = (code: string, severity = "ERROR") =>
  Object.assign(new Error("no"), { code, severity, detail: "Failing row contains (payload)" });

Deno.test("a write that the server didn't clearly refuse is a timeout (postgres.PF1)", () => {
  const unclear = [
    new Error("Connection terminated unexpectedly"),
    Object.assign(new Error("read ECONNRESET"), { code: "ECONNRESET" }),
    sent("57P01", "FATAL"),
    sent("57P02", "ВАЖНО"),
    // PgBouncer, when it has lost the server.
    sent("08P01"),
    sent("53100", "PANIC"),
  ];
  for (const error of unclear) {
    assert.equal(faultOf("apply", error, true).code, "timeout");
    assert.notEqual(faultOf("load", error).code, "timeout");
  }
});

Deno.test("a refused write has the code of its reason, and none of its data (postgres.PF2)", () => {
  const codes = {
    "53100": "full",
    "25006": "read-only",
    "55P03": "unavailable",
    "40P01": "unavailable",
    "57014": "unavailable",
    "42501": "mismatch",
    "54000": "corrupt",
  };
  for (const [state, code] of Object.entries(codes)) {
    const fault = faultOf("apply", sent(state), true);
    assert.equal(fault.code, code);
    assert.doesNotMatch(Deno.inspect(fault), /payload/);
  }
});

Deno.test("a wait for a lock is told from a broken link, and says where to look", () => {
  const fault = faultOf("apply", sent("55P03"), true);
  assert.ok(fault instanceof LockFault);
  assert.match(fault.message, /another transaction holds a lock.*pg_stat_activity/);
});
