/**
 * SignalShop: a node on a virtual clock whose carts get signals by their key.
 * @module
 */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { commandNode } from "./command_node.ts";

export type Json = Record<string, unknown>;

/** The fields of the answers that these tests read. `how` is the header `Deduplicated`. */
interface Answer extends Json {
  readonly code: number;
  readonly text: string;
  readonly how: string | null;
  readonly id: string;
  readonly detail: string;
  readonly warnings: string[];
  readonly waiting: { reason: string };
  readonly firstStartedAt: string;
  readonly finishedAt: string;
  readonly signals: Json & { unread: number; successor: string };
  readonly jobs: [{ id: string }];
  readonly outcomes: [{ id: string; status: number }];
  readonly errors?: { status: number }[];
}

/** Takes signals until a minute passes without one, and then needs ten seconds to end. */
export async function takeAll(ctx: HandlerContext): Promise<unknown[]> {
  const got = [];
  await ctx.step("open", () => null);
  for (let body; (body = await ctx.waitFor("add", { timeout: "1m" })) !== undefined;) {
    got.push(body);
  }
  await ctx.sleep("10s");
  return got;
}

export function signalShop(
  runs: Parameters<typeof commandNode>[0],
  config: Json = {},
  parts: Parameters<typeof commandNode>[2] = {},
) {
  const logged: Json[] = [];
  const node = commandNode(runs, config, {
    ...parts,
    log(level, message, fields) {
      assert.notEqual(level, "error", message);
      logged.push({ ...fields });
    },
  });
  async function ask(line: string, body?: object | string, headers: Json = {}): Promise<Answer> {
    const [method, path] = line.split(" ") as [string, string];
    const answer = await node.send(`http://localhost${path}`, {
      method,
      headers: { "content-type": "application/json", ...headers },
      body: typeof body === "object" ? JSON.stringify(body) : body ?? null,
    });
    const text = await answer.text();
    return {
      ...JSON.parse(text),
      text,
      code: answer.status,
      how: answer.headers.get("deduplicated"),
    };
  }
  const add = (body: unknown, options: Json = {}, headers: Json = {}) =>
    ask("POST /job", request(body, options), headers);
  return {
    ...node,
    logged,
    ask,
    add,
    /** Creates the key's job without a signal, so that it can have a delay. */
    delay: (delay: string, options: Json = {}) =>
      ask("POST /job", request(null, { ...options, signal: undefined, delay })),
    job: (id: string) => ask(`GET /job/${id}`),
    /** A job that has read 1, and to which 2 and 3 come during its last ten seconds. */
    async ending(options: Json = {}): Promise<string> {
      const { id } = await add(1, options);
      await node.pass("65s");
      for (const body of [2, 3]) assert.equal((await add(body, options)).id, id);
      return id;
    },
  };
}

export function request(body: unknown, options: Json = {}): Json {
  return { name: "cart", unique: { key: "k" }, signal: { name: "add", body }, ...options };
}
