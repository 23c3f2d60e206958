import assert from "node:assert/strict";
import { withGuardedStandIns } from "./hidden_values.ts";

const read = (answer: unknown) => {
  const text = JSON.stringify(answer);
  return withGuardedStandIns(JSON.parse(text), text) as Record<string, Record<string, unknown>>;
};
const error = { message: "(message hidden)", code: 7 };

Deno.test("a payload with the words of a stand-in is read as it is", () => {
  assert.equal(read({ id: "a", payload: error })["payload"]!["code"], 7);
  assert.equal(
    read({ id: "a", payload: { valuesHidden: true, payload: 1 } })["payload"]!["result"],
    undefined,
  );
});

Deno.test("the hidden fields of an observer's answer throw", () => {
  const job = read({ id: "a", error, valuesHidden: true });
  assert.throws(() => job["error"]!["code"], { status: 403 });
});
