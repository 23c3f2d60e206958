import assert from "node:assert/strict";
import { parseJson } from "../../../gateway/http/json_body.ts";
import { Problem } from "../../../gateway/http/problem.ts";
import { Pacer } from "../../../runtime/pacer.ts";
import { SlowClock } from "../../../runtime/testing/slow_clock.ts";
import { fingerprintsOf, isSameRequest, prepareFingerprints } from "./fingerprint.ts";

const ID = "9007199254740993";
/** What the release before kept of requests whose payload is `{"id":9007199254740993}`, or `…992`. */
const ROUNDED = "669ab715bc273b160d7f693a49941ed5b28fd71b3cdfbdf05e66a8148b14f25b";

/** The request with this payload, as the gateway reads it. */
function requestOf(payload: string): unknown {
  const body = parseJson(`{"name":"mail","payload":${payload}}`, 9);
  return body instanceof Problem ? assert.fail(body.detail) : body.value;
}

/** Whether a request with the payload `again` finds the job that is marked `kept`. */
function isFound(kept: string, again: string): boolean {
  const { exact, rounded } = fingerprintsOf(requestOf(again));
  return isSameRequest(kept, { exact, rounded });
}

Deno.test("requests are the same by their values: every digit counts, spelling and order do not", () => {
  const kept = (payload: string) => fingerprintsOf(requestOf(payload)).exact;
  assert.ok(isFound(kept(`{"id":${ID},"n":1.0}`), `{"n":1,"id":${ID}.0}`));
  for (const other of ["9007199254740992", "9007199254740994", "1e400", "null"]) {
    assert.ok(!isFound(kept(`{"id":${ID}}`), `{"id":${other}}`), other);
    assert.ok(!isFound(kept(`{"id":${other}}`), `{"id":${ID}}`), other);
  }
  assert.ok(!isFound(kept('{"n":0.1000000000000000055}'), '{"n":0.1}'));
});

Deno.test("a request whose numbers were rounded when it was accepted is known again", () => {
  assert.ok(isFound(ROUNDED, `{"id":${ID}}`));
  assert.ok(!isFound(ROUNDED, `{"id":${ID.replace("3", "8")}}`));
  // Of {"rate":3.14159265358979323846}.
  const decimal = "903d5605ba59a049f40fa0046cc0ff020035afd8a604b15c41a4d6925b6972b5";
  assert.ok(isFound(decimal, '{"rate":3.14159265358979323846}'));
  assert.ok(!isFound(decimal, '{"rate":3.14159265358979423846}'));
});

Deno.test("a request has the same fingerprints when they were prepared", async () => {
  for (const last of ["1.0", "12345678901234567890", "1e400"]) {
    const payload = `[${'{"b":1.50,"a":2},'.repeat(5_000)}${last}]`;
    const request = requestOf(payload);
    const preparing = prepareFingerprints([request], new Pacer(new SlowClock()));
    assert.ok(preparing instanceof Promise);
    await preparing;
    assert.deepEqual(fingerprintsOf(request), fingerprintsOf(requestOf(payload)));
  }
});
