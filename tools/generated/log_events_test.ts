/** The list of log events is complete, and has no event that a node never logs. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { LOG_EVENTS } from "../../node/log_events.ts";
import { readSourceFiles } from "../rules/source_files.ts";

/** Code that doesn't run in a node, types of packages, whose `event` is a listener's, and the list itself. */
const NOT_LOGGING = /^(bench|cli|examples|sdk|sim|tests|tools)\/|(_test|deps|\/log_events)\.ts$/;
/** The ready line has a form and a section of its own. The other is a line of the audit file. */
const WITHOUT_ACTION = ["node.ready", "audit.dropped"];
/** An event that a template, a constant or a condition names. */
const COMPUTED = /\bevent: (`|[A-Z_]{2,}\b|[^,;{}()\n]* \? ")/;

const SOURCES = readSourceFiles(fileURLToPath(new URL("../..", import.meta.url)))
  .filter(({ path }) => !NOT_LOGGING.test(path));

Deno.test("node/log_events.ts lists every event that a node logs, once, and no other", () => {
  const logged = SOURCES.flatMap(({ text }) => text.match(/(?<=\bevent: ")[^"]+/g) ?? [])
    .filter((event) => !WITHOUT_ACTION.includes(event));
  const listed = Object.values(LOG_EVENTS).flatMap(Object.keys);
  assert.deepEqual(listed.sort(), [...new Set(logged)].sort());
});

Deno.test("code names each log event in a literal of its own, so that it can be found", () => {
  const computing = SOURCES.filter(({ text }) => COMPUTED.test(text)).map(({ path }) => path);
  assert.deepEqual(computing, []);
});
