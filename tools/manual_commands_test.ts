/** The manual's commands are those of the command line. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { planCommand } from "../cli/commands.ts";
import { START_COMMANDS } from "../cli/offline/start_commands.ts";
import { MANUAL_URL } from "../tests/support/manual_examples.ts";
import { commandsOf } from "../tests/support/manual_shell.ts";
import { readPages } from "./manual_links.ts";

/** A command at the start of a line of a code block, with its continued lines, up to a redirection or the next one. */
const EXAMPLE = /^(?: {4}|\$ )?(?:npx --no-install )?orrery ((?:'[^']*'|\\\n|[^\n;>|&])+)/gm;

const CALENDAR = `BEGIN:VCALENDAR
BEGIN:VEVENT
DTSTART;VALUE=DATE:20270106
LOCATION:Bayern
END:VEVENT
END:VCALENDAR
`;

/** The files that examples name. */
const readText = (path: string) => path.endsWith(".ics") ? CALENDAR : "{}";

Deno.test("the command line understands the commands in the manual's code blocks", () => {
  const examples = [...readPages(fileURLToPath(new URL("..", import.meta.url)))]
    .flatMap(([path, page]) => [...page.matchAll(EXAMPLE)].map(([, line = ""]) => ({ path, line })))
    // A node reads its own flags, and a worker's log lines begin like a command.
    .filter(({ line }) => !Object.hasOwn(START_COMMANDS, line.split(" ")[0]!))
    .filter(({ line }) => !line.startsWith("worker:"));
  assert.ok(examples.length > 40);
  assert.ok(examples.some(({ path }) => path.startsWith("docs/reference/")));
  const { now } = Date;
  try {
    // An example must work on any day, early and late.
    for (let hours = 0; hours < 7 * 24; hours += 8) {
      Date.now = () => new Date(2027, 1, 1, hours).getTime();
      const refused = examples.flatMap(({ path, line }) => {
        const plan = planCommand(commandsOf(line)[0]!, MANUAL_URL, readText);
        return plan.kind === "usage" && plan.problem !== null ? [`${path}: ${plan.problem}`] : [];
      });
      assert.deepEqual(refused, []);
    }
  } finally {
    Date.now = now;
  }
});
