import assert from "node:assert/strict";
import { actorId } from "../runtime/ids.ts";
import { handlerWarnings, WARNED_HANDLERS_MAX } from "./handler_warnings.ts";

Deno.test("an event is logged for a bounded number of handlers, and its last line says so", () => {
  const lines: string[] = [];
  const warn = handlerWarnings((_, message) => void lines.push(message));
  const tell = (event: string, handler: string) =>
    warn({ kind: "warn", event, handler, text: event }, actorId("job"));
  for (let at = 0; at < 2 * WARNED_HANDLERS_MAX; at++) tell("one", `handler-${at}`);
  assert.equal(lines.length, WARNED_HANDLERS_MAX);
  assert.match(lines.at(-1)!, /other jobs of any handler/);
  tell("other", "handler-0");
  assert.match(lines.at(-1)!, /^other\. .* this handler's other jobs$/);
});
