/**
 * CollectedItems: senders add items to the lists of 200 keys, and repeat requests through other nodes, while a node is
 * killed. Only what senders were told and what handlers got is judged.
 * @module
 */
import assert from "node:assert/strict";
import type { BulkView, Client } from "../support/client.ts";
import type { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import type { Workspace } from "../support/workspace.ts";

const KEYS = 200;
const SENDERS = 10;
/** The lists of every other key run in an ordered queue. */
const ORDERED = "ordered";
const SIZES = [7, 20, 100];

/** Its key, and its number in that key. */
type Item = readonly [key: number, number: number];

export interface Site {
  /** It has the handler `list`. */
  readonly workspace: Workspace;
  /** One for each node. The first one works again after the kill. */
  readonly clients: readonly Client[];
  kill(): Promise<unknown>;
}

const sizeOf = (key: number) => SIZES[key % SIZES.length]!;

function requestOf([key, number]: Item) {
  return {
    // As our clients name a job that they may have to repeat.
    id: String(key * 1e6 + number).padStart(26, "0"),
    name: "list",
    payload: [key, number],
    queue: key % 2 === 0 ? ORDERED : "default",
    concurrencyKey: `tenant-${key % 40}`,
    collect: {
      key: `key-${Math.floor(key / 40)}`,
      wait: key % 5 === 0 ? 0 : "3s",
      size: sizeOf(key),
    },
    retention: { completed: key % 4 < 2 ? 0 : "1h" },
    retry: { attempts: 20, backoff: "fixed", base: 50 },
  };
}

class Senders {
  /** The job that was named for each item. */
  readonly jobs = new Map<string, string>();
  repetitions = 0;

  constructor(private readonly clients: readonly Client[]) {}

  /** Some requests are sent twice at once, and some again after their answer, as if that was lost. */
  async send(items: readonly Item[], turn: number): Promise<void> {
    const echo = turn % 4 === 0 && this.#untilAccepted(items, turn + 1);
    await Promise.all([this.#untilAccepted(items, turn), echo]);
    if (turn % 7 === 0) await this.#untilAccepted(items, turn + 2);
    this.repetitions += Number(turn % 4 === 0) + Number(turn % 7 === 0);
  }

  async #untilAccepted(items: readonly Item[], node: number): Promise<void> {
    let answer: BulkView | undefined;
    await eventually(async () => {
      const client = this.clients[node++ % this.clients.length]!;
      answer = (await client.bulk(items.map(requestOf)).catch(() => undefined))?.body;
      for (const { index, id } of answer?.jobs ?? []) {
        const item = String(items[index]);
        assert.equal(id, this.jobs.get(item) ?? id, `two jobs were named for the item ${item}`);
        this.jobs.set(item, id);
      }
      assert.deepEqual(answer?.errors?.filter(({ status }) => status < 500) ?? [], []);
      if (answer?.jobs?.length === items.length) return true;
      this.repetitions++;
    }, { what: () => `accepted items: ${JSON.stringify(answer?.errors?.[0] ?? answer)}` });
  }
}

/** Sends `count` items, a multiple of 1,000, and prints what came of them. */
export async function collectThroughKill(site: Site, count: number): Promise<void> {
  const { clients, workspace } = site;
  await clients[0]!.send(`/queue/${ORDERED}`, {
    method: "PUT",
    json: { perKey: { ordered: true } },
  });
  for (const client of clients) await client.get(`/queue/${ORDERED}`);
  const senders = new Senders(clients);
  // Short runs have smaller requests, so that there are as many before and after the kill.
  const step = count >= 10_000 ? 5 : 1;
  const waves = count / KEYS / step;
  const killed = Promise.withResolvers<unknown>();
  await Promise.all(Array.from({ length: SENDERS }, async (_, sender) => {
    for (let wave = 0; wave < waves; wave++) {
      if (wave === waves - 1) await killed.promise;
      const items = Array.from({ length: KEYS / SENDERS * step }, (_, at): Item => [
        at % (KEYS / SENDERS) * SENDERS + sender,
        wave * step + Math.floor(at / (KEYS / SENDERS)),
      ]);
      const sent = senders.send(items, sender + wave);
      if (sender === 0 && wave === Math.floor(waves / 2)) killed.resolve(site.kill());
      await sent;
    }
  }));
  assert.equal(senders.jobs.size, count);

  let states: Readonly<Record<string, number>> = {};
  await eventually(async () => {
    states = (await clients[0]!.counts()).states;
    return Object.entries(states).every(([state, jobs]) => state === "completed" || jobs === 0) &&
        new Set((await workspace.ledger()).map((line) => line.split(" ")[0])).size >=
          new Set(senders.jobs.values()).size || undefined;
  }, { what: () => `the end of all lists: ${JSON.stringify(states)}`, everyMs: 500 });
  const lines = await workspace.ledger();
  const lists = assertReceived(lines, senders.jobs);
  console.log(
    `${count} items in ${lists} lists, none lost or doubled; ` +
      `${senders.repetitions} requests and ${lines.length - lists} attempts were repeated`,
  );
}

/** Returns the number of lists. */
function assertReceived(lines: readonly string[], named: ReadonlyMap<string, string>): number {
  const lists = new Map<string, string>();
  const received = new Map<string, string>();
  /** The number of the item that each ordered key must get next. */
  const next = new Map<number, number>();
  for (const line of lines) {
    const [id, text] = line.split(" ") as [string, string];
    assert.equal(text, lists.get(id) ?? text, `two attempts of ${id} got different lists`);
    if (lists.has(id)) continue;
    lists.set(id, text);
    const list = JSON.parse(text) as Item[];
    const [key, first] = list[0]!;
    assert.ok(list.length <= sizeOf(key), `${id} has ${list.length} items`);
    assert.deepEqual(list, list.map((_, at) => [key, first + at]));
    if (key % 2 === 0) assert.equal(first, next.get(key) ?? 0, `the order of the key ${key}`);
    next.set(key, first + list.length);
    for (const item of list.map(String)) {
      assert.equal(received.get(item), undefined, `${item} is also in ${id}`);
      received.set(item, id);
    }
  }
  assert.deepEqual([...named].filter(([item, id]) => received.get(item) !== id).slice(0, 5), []);
  return lists.size;
}

/** The last node of the rig is the one to be killed. */
export async function siteOf(
  rig: Pick<ClusterRig, "nodes" | "workspace" | "untilBalanced">,
): Promise<Site> {
  await rig.untilBalanced();
  return {
    workspace: rig.workspace,
    clients: rig.nodes.map(({ client }) => client),
    kill: () => rig.nodes.at(-1)!.process.end("SIGKILL"),
  };
}
