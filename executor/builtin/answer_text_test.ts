import assert from "node:assert/strict";
import { brotliCompressSync, deflateSync, gzipSync } from "node:zlib";
import { readText } from "./answer_text.ts";

const TEXT = "Grüße für 5 €";
const utf8 = new TextEncoder().encode(TEXT);
/** In ISO-8859-1 and related encodings. */
const western = Uint8Array.from(TEXT, (one) => one === "€" ? 0x80 : one.charCodeAt(0));

async function read(
  body: Uint8Array,
  { type = "", coding = "", bytesMax = 1_000, truncated = false } = {},
): Promise<string> {
  const headers = { "content-type": type, "content-encoding": coding };
  const answer = await readText({ status: 200, headers, body, truncated }, { bytesMax });
  return answer.text + (answer.truncated ? "…" : "");
}

Deno.test("readText() uses the declared encoding", async () => {
  const utf16 = new Uint8Array([
    0xff,
    0xfe,
    ...Array.from(TEXT).flatMap((one) => {
      const unit = one.charCodeAt(0);
      return [unit & 255, unit >> 8];
    }),
  ]);
  const cases: [Uint8Array, string, string?][] = [
    [utf8, ""],
    [utf8, "application/json"],
    [utf8, "text/html; charset=UTF-8"],
    [utf8, "text/html; charset=no-such-thing"],
    [western, "text/html; charset=ISO-8859-1"],
    [western, 'text/plain;charset="windows-1252"'],
    [western, "text/plain", "Gr\uFFFD\uFFFDe f\uFFFDr 5 \uFFFD"],
    [Uint8Array.of(0x93, 0xfa, 0x96, 0x7b), "text/plain; charset=Shift_JIS", "日本"],
    [utf16, "text/csv"],
    [new Uint8Array([0xef, 0xbb, 0xbf, ...utf8]), "text/csv; charset=latin1"],
  ];
  for (const [body, type, text = TEXT] of cases) {
    assert.equal(await read(body, { type }), text, type);
  }
});

Deno.test("readText() decompresses bodies that were compressed without being asked, within its bound (builtin.HT1, builtin.HT2)", async () => {
  for (
    const [coding, pack] of [
      ...[["gzip", gzipSync], ["x-gzip", gzipSync], ["GZIP", gzipSync], ["deflate", deflateSync]],
      ["br", brotliCompressSync],
    ] as const
  ) {
    assert.equal(await read(pack(utf8), { coding }), TEXT, coding);
    const large = pack(new Uint8Array(1_000_000).fill(97));
    assert.equal(await read(large, { coding, bytesMax: 10 }), `${"a".repeat(10)}…`, coding);
  }
  assert.equal(await read(gzipSync(deflateSync(utf8)), { coding: "deflate, gzip" }), TEXT);
  assert.equal(await read(utf8, { coding: "gzip" }), TEXT, "it is not packed after all");
  assert.equal(await read(utf8, { coding: "identity" }), TEXT);
  const cut = gzipSync(new TextEncoder().encode("abc ".repeat(10_000))).subarray(0, 60);
  assert.match(await read(cut, { coding: "gzip", truncated: true }), /^abc abc .*…$/);
});
