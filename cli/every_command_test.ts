/**
 * Every command of the command line that names a thing or lists some, run by a team about its own things, another team's
 * and none: what is another's is neither shown, changed nor told to exist. A new command is run, too: with the name of a
 * thing, or with what is said here.
 * @module
 */
import assert from "node:assert/strict";
import { jobOf, teams, unlike } from "../gateway/auth/testing/teams.ts";
import { flushPromises } from "../gateway/testing/setup.ts";
import { EXIT } from "./command.ts";
import { COMMANDS } from "./commands.ts";
import { execute } from "./execute.ts";
import { fakeWorld } from "./testing/fake_world.ts";

/** Arguments about the things called `id`, in the queue `queue`. */
type ArgumentsOf = (id: string, queue: string) => readonly string[];

const inQueue: ArgumentsOf = (_, queue) => ["--queue", queue];
const inNamespace: ArgumentsOf = (_, queue) => ["mail", "--namespace", queue];
const FILE = "things.json";

/** What commands take that need more than a name, or another one than those of jobs, schedules and flows. */
const ARGUMENTS: Readonly<Record<string, ArgumentsOf>> = {
  "submit": (id, queue) => ["mail", "--id", id, "--queue", queue],
  "update": (id) => [id, "--priority", "9"],
  "complete": (id) => [id, "--result", "null"],
  "signal": (id) => [id, "approval"],
  "drop-signals": (id) => [id, "approval"],
  "unique get": (id, queue) => [id, "--queue", queue],
  "unique cancel": (id, queue) => [id, "--queue", queue],
  "cancel-all": inQueue,
  "retry-all": inQueue,
  "run-all": inQueue,
  "dismiss-all": inQueue,
  "purge-all": inQueue,
  "history": inQueue,
  "backlog": inQueue,
  "import": () => [FILE],
  "cooldown": (_, queue) => [queue, "--for", "1m"],
  "queue": (_, queue) => [queue, "--pause"],
  "handler pause": inNamespace,
  "handler resume": inNamespace,
  "tenant pause": inNamespace,
  "tenant limit": (_, queue) => ["mail", "--namespace", queue, "--concurrency", "2"],
  "tenant resume": inNamespace,
  "schedule create": (id, queue) => ["mail", "--id", id, "--queue", queue, "--every", "1h"],
  "schedule preview": () => ["--every", "1h"],
  "schedule backfill": (id) => [id, "2025-12-31T00:00:00Z", "2025-12-31T02:00:00Z"],
  "apply": () => [FILE],
  "calendar put": (id) => [id, "2027-12-25"],
  "flow create": (id, queue) => [JSON.stringify({ jobs: [{ job: jobOf(queue) }] }), "--id", id],
  "search": () => ["secret"],
  "rule put": (id) => [id, "{}"],
  "channel put": (id) => [id, "{}"],
  "alert silence": (id) => [id, "--for", "2h"],
  "webhook create": (id) => [id, "https://receiver.example/in", "--states", "failed"],
  "webhook put": (id) => [id, "https://receiver.example/in"],
  "webhook replay": (id) => [id, "--sequence", "1"],
  "key add": (id) => [id, "--scopes", "read"],
  "key change": (id) => [id, "--scopes", "read"],
};
/** They make what they name: an id that another team has is told to be taken. */
const MAKES = ["submit", "import", "apply", "schedule create", "flow create"];
/** They ask no node, or measure one with jobs of their own. */
const ELSEWHERE = [
  "key create",
  "keygen",
  "completion",
  "bench",
  "init",
  "dev",
  "node",
  "doctor",
  "copy-store",
  "prepare-store",
  "replay",
  "restore",
  "vacuum",
];

const ends = (name: string) => Number(/cancel|complete|purge|delete/.test(name));
/** What ends things comes last: whoever follows a job hears of all that was done to it. */
const NAMES = Object.keys(COMMANDS).filter((name) => !ELSEWHERE.includes(name))
  .toSorted((one, other) => ends(one) - ends(other));

/** Runs a command with blue's key; all that it says, and its exit code. */
async function run(
  { fetch, jobs }: Awaited<ReturnType<typeof teams>>,
  name: string,
  [id, queue]: readonly [id: string, queue: string],
): Promise<{ readonly code: number; readonly said: string }> {
  // An import refuses the id of a different job.
  const thing = { id: id === "blue-one" ? "blue-new" : id, ...jobOf(queue) };
  const ofFile = name === "apply" ? [{ id, every: "2h", job: jobOf(queue) }] : thing;
  const { world, printed, complaints } = fakeWorld({
    files: { [FILE]: JSON.stringify(ofFile) },
    env: (variable) => variable === "ORRERY_KEY" ? "blue" : undefined,
    fetch: (url, init) => {
      const { method, headers, body } = new Request(url, init);
      const { pathname, search } = new URL(String(url));
      return fetch(null, `${method} ${pathname}${search}`, {
        headers: Object.fromEntries(headers),
        ...(body !== null && { body }),
      });
    },
  });
  const takesName = COMMANDS[name]?.takes !== undefined;
  const more = ARGUMENTS[name]?.(id, queue) ?? (takesName ? [id] : []);
  const done = execute([...name.split(" "), ...more], world, { version: "1" });
  // Whoever follows a job hears of its end.
  const isOver = await Promise.race([
    done.then(() => true),
    flushPromises().then(flushPromises).then(() => false),
  ]);
  if (!isOver && id === "blue-one") jobs.change(id, { state: "completed" });
  return { code: await done, said: [...printed, ...complaints].join("\n") };
}

Deno.test("every command keeps what is another team's: unseen, unchanged, and like none at all", async () => {
  const both = await teams();
  assert.ok(NAMES.length > 45, `only ${NAMES.length} commands`);
  for (const name of NAMES) {
    const before = await both.ofRed();
    for (const queue of ["blue", "red"]) {
      const other = await run(both, name, ["red-one", queue]);
      assert.doesNotMatch(other.said, /red secret/, name);
      assert.equal(await both.ofRed(), before, name);
      if (MAKES.includes(name) || ARGUMENTS[name] === inQueue) continue;
      const none = await run(both, name, ["none-one", queue === "red" ? "none" : queue]);
      assert.deepEqual([other.code, unlike(other.said)], [none.code, unlike(none.said)], name);
    }
  }
});

Deno.test("every command that is open to teams works for a team's own things", async () => {
  const both = await teams();
  const forAll: string[] = [];
  for (const name of NAMES) {
    await both.furnish("blue");
    const { code, said } = await run(both, name, ["blue-one", "blue"]);
    if (said.includes("a key that is not restricted to namespaces")) forAll.push(name);
    else if (!said.startsWith("409") && !/^(calendar|failure |dismiss|worker )/.test(name)) {
      assert.equal(code, EXIT.done, `${name}: ${said} (does it need arguments in ARGUMENTS?)`);
    }
  }
  assert.ok(forAll.includes("nodes") && !forAll.includes("get"), forAll.join());
});
