import assert from "node:assert/strict";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { wrappersOf, WrapperWatch } from "./wrappers.ts";

const NODE = "/usr/bin/deno run --allow-net --v8-flags=--expose-gc main.ts --id a";
const names = (listing: string) => wrappersOf(listing, 50).map(({ pid, name }) => [pid, name]);

Deno.test("wrappersOf() finds `npx … task node` up to npx, whatever started it", () => {
  const inside = `
   10     1 npm run dev
   11    10 sh -c npx -y deno@2.9.10 task node
   20    11 npm exec deno@2.9.10 task node --id a`;
  const all = [[40, "deno task"], [30, "npx"], [20, "npx"]];
  assert.deepEqual(
    names(`${inside}
   30    20 sh -c 'deno' task node --id a
   40    30 deno task node --id a
   50    40 ${NODE}`),
    all,
  );
  // A shell that runs its last program in its own place is no longer there.
  assert.deepEqual(
    names(`${inside}
   40    20 deno task node --id a
   50    40 ${NODE}`),
    [[40, "deno task"], [20, "npx"]],
  );
  // Packages whose installation could not put Deno in place of npm's program.
  assert.deepEqual(
    names(`${inside}
   30    20 sh -c 'deno' task node --id a
   39    30 node /srv/.npm/_npx/7a/node_modules/.bin/deno task node --id a
   40    39 /srv/.npm/_npx/7a/node_modules/deno/deno task node --id a
   50    40 ${NODE}`),
    [[40, "deno task"], [39, "deno task"], ...all.slice(1)],
  );
});

Deno.test("wrappersOf() finds npx above `orrery`, and above the node that it became", () => {
  const npx = `
   20     1 npm exec orrery node --id a
   30    20 sh -c 'orrery' node --id a`;
  assert.deepEqual(names(`${npx}\n   50    30 ${NODE}`), [[30, "npx"], [20, "npx"]]);
  const launcher = "node /srv/shop/node_modules/.bin/orrery node --id a";
  assert.deepEqual(
    names(`${npx}\n   40    30 ${launcher}\n   50    40 ${NODE}`),
    [[40, "orrery"], [30, "npx"], [20, "npx"]],
  );
  assert.deepEqual(names(`   40     1 ${launcher}\n   50    40 ${NODE}`), [[40, "orrery"]]);
});

Deno.test("wrappersOf() leaves out shells, terminals and services (node.W1)", () => {
  const task = `
   40    30 deno --quiet task node
   50    40 ${NODE}`;
  for (
    const above of [
      "-bash",
      "bash start.sh",
      "sh -c deno task node & sleep 5",
      "script -c deno task node",
      "/sbin/init",
    ]
  ) assert.deepEqual(names(`   30     1 ${above}${task}`), [[40, "deno task"]], above);
  // Without a name after `exec`, npx runs a line, which may put the node into the background and end.
  assert.deepEqual(names(`   20     1 npm exec\n   30    20 sh -c deno task node &${task}`), [
    [40, "deno task"],
  ]);
  assert.deepEqual(names(`   30     1 sh -c nohup deno run main.ts &\n   50    30 ${NODE}`), []);
  assert.deepEqual(names(`   50     1 ${NODE}`), []);
  assert.deepEqual(names(""), []);
});

/** A watch over a node under npx; `kill` ends a process as the kernel does: its children go to process 1. */
function setup() {
  const clock = new VirtualClock();
  const sent: [string, boolean][] = [];
  const parents = new Map([[20, 10], [30, 20], [40, 30], [50, 40]]);
  const commands: Readonly<Record<number, string>> = {
    20: "npm exec deno@2.9.10 task node",
    30: "sh -c 'deno' task node",
    40: "deno task node",
    50: NODE,
  };
  const watch = new WrapperWatch({
    clock,
    processes: {
      list: () =>
        Promise.resolve(
          [...parents].map(([pid, parent]) => `${pid} ${parent} ${commands[pid]}`).join("\n"),
        ),
      exists: (pid) => parents.has(pid),
    },
    pid: 50,
    ended: ({ name }, { hungUp }) => sent.push([name, hungUp]),
  });
  const kill = (pid: number) => {
    parents.delete(pid);
    for (const [child, parent] of parents) if (parent === pid) parents.set(child, 1);
  };
  return { clock, sent, watch, kill };
}

Deno.test("WrapperWatch reports wrappers that end together once, and goes on with the others", async () => {
  const { clock, sent, watch, kill } = setup();
  const over = watch.watch();
  await clock.pass(5_000);
  assert.deepEqual(sent, []);
  kill(30);
  kill(20);
  await clock.pass(1_000);
  assert.deepEqual(sent, [["npx", false]]);
  kill(40);
  await clock.pass(1_000);
  assert.deepEqual(sent, [["npx", false], ["deno task", false]]);
  await over;
});

Deno.test("WrapperWatch reports whether the end came with a SIGHUP (node.W2)", async () => {
  const { clock, sent, watch, kill } = setup();
  void watch.watch();
  await clock.pass(1_000);
  watch.hangUp(); // A reload, with which nobody ended.
  await clock.pass(1_000);
  kill(20);
  await clock.pass(1_000);
  kill(40);
  watch.hangUp();
  await clock.pass(1_000);
  assert.deepEqual(sent, [["npx", false], ["deno task", true]]);
});
