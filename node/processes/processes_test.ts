import assert from "node:assert/strict";
import { givenPeer } from "../../config/peer.ts";
import { loadConfig } from "../../config/load.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { configOfProcess, nodesOf } from "./layout.ts";
import { mergeMetrics } from "./shared_port.ts";
import { ProcessSupervisor } from "./supervisor.ts";

const load = (flags: string) =>
  loadConfig({ args: flags.split(" "), env: {}, readFile: () => undefined });

function supervised({ started }: { started: boolean }) {
  const clock = new VirtualClock();
  const said: string[] = [];
  const ends = new Map<string, (how: { code: number; signal: null }) => void>();
  const supervisor = new ProcessSupervisor({
    clock,
    log: () => {},
    exit: (code) => said.push(`exit ${code}`),
    spawn: (id) => {
      said.push(`start ${id}`);
      return {
        ended: new Promise((resolve) => ends.set(id, resolve)),
        hasStarted: () => started,
        drain: () => said.push(`drain ${id}`),
        signal: () => {},
      };
    },
  });
  for (const id of ["a", "b"]) supervisor.start(id);
  said.length = 0;
  const end = (id: string, code: number) => Promise.resolve(ends.get(id)?.({ code, signal: null }));
  return { clock, supervisor, said, end };
}

Deno.test("a process that ends is started again, but not into a drain (node.PS1)", async () => {
  const { clock, supervisor, said, end } = supervised({ started: true });
  await end("a", 1);
  await clock.pass(1_000);
  await end("b", 1);
  supervisor.drain();
  await clock.pass(1_000);
  await end("a", 0);
  assert.deepEqual(said, ["start a", "drain a", "exit 0"]);
});

Deno.test("a process that refuses its first start ends all, with its code (node.PS2)", async () => {
  const { said, end } = supervised({ started: false });
  await end("a", 2);
  await end("b", 0);
  assert.deepEqual(said, ["drain b", "exit 2"]);
});

Deno.test("processes count their ports upwards, and join through the configured seeds", () => {
  const loaded = load(
    "--processes 2 --store redis://r --peer 127.0.0.1:7400 --advertise m:9400 --seeds n:7400",
  );
  assert.ok(loaded.kind === "config");
  const nodes = nodesOf(loaded.config.node, { count: 2, freePort: () => assert.fail() });
  const { node } = configOfProcess(loaded.config, { index: 1, httpPort: 80, nodes });
  assert.deepEqual(
    [node.id, node.http.port, givenPeer(node)?.port, node.advertise?.port, node.seeds],
    ["a-2", 80, 7401, 9401, [{ host: "n", port: 7400 }]],
  );
});

Deno.test("several processes need Redis, and a number or auto", () => {
  assert.match(JSON.stringify(load("--processes auto")), /--processes.*set --store redis/);
  assert.match(JSON.stringify(load("--processes all")), /must be auto, or a number from 1 to 64/);
});

Deno.test("the metrics of several processes are grouped by metric", () => {
  const [x, y] = ["x", "y"].map((name) => `# HELP ${name} h\n# TYPE ${name} gauge\n`);
  const text = `${x}x{q="a {b"} 1\n\n${y}y 2\n`;
  assert.equal(
    mergeMetrics(new Map([["a", text], ["b", text]])),
    `${x}x{process="a",q="a {b"} 1\nx{process="b",q="a {b"} 1\n` +
      `${y}y{process="a"} 2\ny{process="b"} 2\n`,
  );
});
