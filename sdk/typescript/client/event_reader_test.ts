import assert from "node:assert/strict";
import { createParser } from "../../../dashboard/deps.ts";
import { eventReader } from "./event_reader.ts";

const LINES = [
  ...["", "data", "data:", "data:a", "data:  b: c ", "data: \u2028ü", "database: x", " data: x"],
  ...["event: job", "event:", "id: 7", "id", "id: a\0b", ": alive", "retry: 5"],
];

Deno.test("eventReader() finds the events that eventsource-parser finds, wherever the text is cut", () => {
  for (const end of ["\n", "\r\n", "\r"]) {
    for (const lines of LINES.flatMap((a) => LINES.map((b) => [a, b]))) {
      const text = [...lines, "data: 1", "", ...lines, "", "data: unfinished"].join(end);
      const expected: unknown[] = [];
      createParser({ onEvent: (event) => expected.push(event) }).feed(text);
      for (const size of [1, 2, 7, text.length]) {
        const found: unknown[] = [];
        const read = eventReader((event) => found.push(event));
        for (let at = 0; at < text.length; at += size) {
          read(text.slice(at, at + size));
          read("");
        }
        assert.deepEqual(found, expected, JSON.stringify({ text, size }));
      }
    }
  }
});
