import assert from "node:assert/strict";
import { fc } from "../testing/fast_check.ts";
import { Redactor } from "./redactor.ts";

function redactorOf(...secrets: string[]): Redactor {
  const redactor = new Redactor();
  for (const secret of secrets) redactor.add(secret);
  return redactor;
}

Deno.test("a secret is removed unchanged, and as written in JSON, URLs and base64", () => {
  const secret = 'pa"ss/wörd+1';
  const { clean } = ((redactor) => ({ clean: (text: string) => redactor.clean(text) }))(
    redactorOf(secret),
  );
  const base64 = new TextEncoder().encode(secret).toBase64();
  const forms = [secret, JSON.stringify({ secret }), encodeURIComponent(secret), base64];
  for (const form of forms) {
    const cleaned = clean(`<${form}>`);
    assert.match(cleaned, /\[secret\]/);
    assert.doesNotMatch(cleaned, /ss|rd|cGEic/);
  }
  assert.equal(clean("nothing of it: $& pa ss"), "nothing of it: $& pa ss");
});

Deno.test("a secret is removed from the base64 of a longer text", () => {
  for (const secret of ["hunter2hunter", "hunter2hunter2", "hunter2hunter23"]) {
    for (const before of ["", "Bearer ", "user:"]) {
      const cleaned = redactorOf(secret).clean(btoa(`${before}${secret}~`));
      assert.match(cleaned, /^.{0,10}\[secret\].{0,6}$/);
    }
  }
});

Deno.test("each line of a secret is removed, except very short ones", () => {
  const redactor = redactorOf("-----BEGIN KEY-----\r\nMIIEvQIBADANBg\r\nEnd=\r\n-----END KEY-----");
  assert.equal(redactor.clean("1: MIIEvQIBADANBg\n2: End=\n"), "1: [secret]\n2: End=\n");
});

Deno.test("a text in pieces is cleaned like the whole, wherever it was cut", async () => {
  const letters = (minLength: number, maxLength: number) =>
    fc.array(fc.constantFrom("a", "b", "\n"), { minLength, maxLength }).map((all) => all.join(""));
  const secrets = fc.array(letters(1, 12), { minLength: 1, maxLength: 3 });
  const texts = fc.array(letters(0, 12), { maxLength: 8 });
  await fc.assert(fc.property(secrets, texts, (known, pieces) => {
    const redactor = redactorOf(...known);
    const stream = redactor.pieces();
    const cleaned = pieces.map(stream.add).join("") + stream.end();
    assert.equal(cleaned, redactor.clean(pieces.join("")));
    for (const secret of known) assert.ok(!cleaned.includes(secret));
  }));
});

Deno.test("only a possible beginning of a secret is held back", () => {
  const stream = redactorOf("abcabd").pieces();
  const given = ["x", "abc", "abc", "abd", "ab", "\n"];
  assert.deepEqual(given.map(stream.add), ["x", "", "abc", "[secret]", "", "ab\n"]);
  assert.equal(stream.end(), "");
});

Deno.test("a text that was cut contains no part of a secret, wherever the cut was", () => {
  const secret = "0123456789";
  const redactor = redactorOf(secret);
  const whole = `${"x".repeat(30)}${secret}${"y".repeat(30)}`;
  for (let length = 0; length <= whole.length; length++) {
    const cleaned = redactor.cleanCut(whole.slice(0, length));
    assert.match(cleaned, /^x*(\[secret\]y*)?$/, `cut at ${length}`);
  }
  const end = "z".repeat(20);
  const lengthOf = (rest: string) => redactor.cleanCut(end + rest).length;
  assert.equal(lengthOf("0123"), lengthOf("zzzz"));
  assert.equal(redactorOf().cleanCut(end), end);
});

Deno.test("the pattern is built only to clean a text, and has the secrets that were added since", () => {
  const { escape } = RegExp;
  let escapes = 0;
  RegExp.escape = (text) => (escapes++, escape(text));
  try {
    const redactor = redactorOf("first-secret", "second-secret");
    assert.equal(escapes, 0);
    assert.equal(redactor.clean("first-secret, third"), "[secret], third");
    assert.ok(escapes > 0);
    redactor.add("third");
    assert.equal(redactor.clean("second-secret, third"), "[secret], [secret]");
  } finally {
    RegExp.escape = escape;
  }
});
