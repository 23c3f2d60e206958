import assert from "node:assert/strict";
import { TextError, textOf, TextReader, trimmed } from "./text.ts";

const TEXT = '{"customer": "Jürgen Müller €"}\r\n';
const UTF8 = new TextEncoder().encode(TEXT);

function utf16(text: string, littleEndian: boolean): Uint8Array {
  const bytes = new DataView(new ArrayBuffer(text.length * 2));
  for (let at = 0; at < text.length; at++) {
    bytes.setUint16(at * 2, text.charCodeAt(at), littleEndian);
  }
  return new Uint8Array(bytes.buffer);
}

const SAVED: Readonly<Record<string, Uint8Array>> = {
  "UTF-8": UTF8,
  "UTF-8 with a mark": new Uint8Array([0xef, 0xbb, 0xbf, ...UTF8]),
  "UTF-16 LE with a mark": utf16(`\uFEFF${TEXT}`, true),
  "UTF-16 BE with a mark": utf16(`\uFEFF${TEXT}`, false),
};

Deno.test("textOf() reads UTF-8, and UTF-16 with a mark", () => {
  for (const [name, bytes] of Object.entries(SAVED)) assert.equal(textOf(bytes), TEXT, name);
  assert.equal(textOf(new Uint8Array(0)), "");
  assert.equal(textOf(new Uint8Array([0x37])), "7");
  assert.equal(textOf(new TextEncoder().encode("saved as \uFFFD")), "saved as \uFFFD");
});

Deno.test("TextReader reads the same text from pieces of any size", () => {
  for (const [name, bytes] of Object.entries(SAVED)) {
    for (const size of [2, 3, 7]) {
      const reader = new TextReader();
      let text = "";
      for (let at = 0; at < bytes.length; at += size) {
        text += reader.push(bytes.subarray(at, at + size));
      }
      assert.equal(text + reader.end(), TEXT, `${name} by ${size}`);
    }
  }
});

Deno.test("textOf() refuses all else, and says how to save it (runtime.E1)", () => {
  const cases: Record<string, Iterable<number>> = {
    "Latin-1": Uint8Array.from('{"a": "Jürgen"}', (char) => char.charCodeAt(0)),
    "UTF-8 that was cut": UTF8.subarray(0, 16),
    "UTF-16 that was cut": [0xff, 0xfe, 0x7b, 0, 0x7d],
    "UTF-16 without a mark": utf16("{}", true),
    "UTF-32": [0xff, 0xfe, 0, 0, 0x7b, 0, 0, 0],
    "gzip": [0x1f, 0x8b, 8, 0],
  };
  for (const [name, bytes] of Object.entries(cases)) {
    assert.throws(
      () => textOf(Uint8Array.from(bytes)),
      (error) => error instanceof TextError && /^is not UTF-8 text: save it/.test(error.message),
      name,
    );
  }
});

Deno.test("trimmed() removes invisible characters, and no part of an emoji", () => {
  assert.equal(trimmed("\uFEFF\u200b a\u00a0b\u200b\r\n\0"), "a\u00a0b");
  const england = "\u{1F3F4}\u{E0067}\u{E0062}\u{E0065}\u{E006E}\u{E0067}\u{E007F}";
  for (const whole of ["", "\u2764\uFE0F", england]) assert.equal(trimmed(whole), whole);
  assert.equal(trimmed(" \u200b"), "");
});
