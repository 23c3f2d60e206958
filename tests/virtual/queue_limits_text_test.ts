/** What `orrery queues` and `orrery queue` say of limits, for every combination of them. */
import assert from "node:assert/strict";
import { execute } from "../../cli/execute.ts";
import { fakeWorld } from "../../cli/testing/fake_world.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";

/** Each with the flags that set it, and its words. The namespace's slots come with the queue's name. */
const LIMITS = [
  ["--concurrency 7", "at most 7 at once"],
  ["--rate 70/minute", "70/minute"],
  ["--key-concurrency 3", "at most 3 at once"],
  ["--key-rate 30/minute", "30/minute"],
  ["--for-key acme --concurrency 2", "own limits for 1 key"],
  ["--for-key acme --rate 20/minute", "own limits for 1 key"],
  ["", "namespace shop: at most 9 at once"],
] as const;

function start() {
  const config = { namespaces: { shop: { slots: 9 }, other: { storageMiB: 1 } } };
  const time = new TimeKeeper(makeWorld({ handlers: [], config, startMs: 0 }), {
    patienceMs: 20_000,
  });
  return async (line: string) => {
    const { world, printed, complaints } = fakeWorld({
      fetch: (input, init) => time.fetch(new Request(input, init)),
    });
    assert.equal(await execute(line.split(" "), world, { version: "1" }), 0, complaints.join());
    return printed.join("\n");
  };
}

Deno.test("a queue's text names each limit, and denies none (cli.QL1)", async () => {
  const orrery = start();
  for (let bits = 1; bits < 2 ** LIMITS.length; bits++) {
    const set = LIMITS.filter((_, at) => bits >> at & 1);
    const name = `${set.includes(LIMITS[6]) ? "shop" : "other"}.q${bits}`;
    await orrery(`queue ${name} --weight 2`);
    for (const [flags] of set) if (flags !== "") await orrery(`queue ${name} ${flags}`);
    const row = (await orrery("queues")).split("\n").find((one) => one.startsWith(`${name} `))!;
    const [head, each, own] = (await orrery(`queue ${name}`)).split("\n");
    for (const [flags, words] of set) {
      assert.ok(row.includes(words), row);
      // A single queue has lines of their own for its keys.
      if (flags.includes("--for-key")) assert.match(own!, /^key acme .*(most 2 at|20\/minute)/);
      else assert.ok((flags.includes("--key-") ? each : head)!.includes(words), `${head}\n${each}`);
    }
    const isForAll = ([flags]: typeof set[number]) => !flags.includes("--for-key");
    const lines = [[row, set], [head, set], [each, set.filter(isForAll)], [own, set]] as const;
    for (const [line, applying] of lines) {
      for (const [flags] of applying) {
        assert.doesNotMatch(line!, flags.includes("rate") ? /no rate limit/ : /any number/);
      }
    }
  }
});

Deno.test("an ordered queue runs one job of each key, also of a key with its own limit", async () => {
  const orrery = start();
  assert.match(await orrery("queue a"), /^a {2}open {2}any number at once, no rate limit\n/);
  await orrery("queue a --ordered true");
  const text = await orrery("queue a --for-key acme --rate 5/minute");
  assert.match(text, /^key acme {2}in order, at most 1 at once, 5\/minute$/m);
  assert.match(
    await orrery("queues"),
    /each key: in order, at most 1 at once; own limits for 1 key/,
  );
});
