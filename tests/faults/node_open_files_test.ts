/** A node whose clients use up its file descriptors. */
import assert from "node:assert/strict";
import { eventually } from "../support/eventually.ts";
import type { NodeProcess } from "../support/node_process.ts";
import { Workspace } from "../support/workspace.ts";

const FILES_MAX = 128;
const QUERY = JSON.stringify({ query: "{__typename}" });
const through = ["sh", "-c", `ulimit -n ${FILES_MAX} && exec "$@"`, "sh"];

/** The status line of the answer; "": the connection was closed. */
async function ask(connection: Deno.Conn, request: string, body = ""): Promise<string> {
  const headers =
    `host: localhost\r\ncontent-type: application/json\r\ncontent-length: ${body.length}`;
  const buffer = new Uint8Array(16_384);
  await connection.write(
    new TextEncoder().encode(`${request} HTTP/1.1\r\n${headers}\r\n\r\n${body}`),
  );
  const count = await connection.read(buffer) ?? 0;
  return new TextDecoder().decode(buffer.subarray(0, count)).split("\r\n")[0]!;
}

/** Opens connections until one isn't served, and returns the first. */
async function exhaust(node: NodeProcess, held: DisposableStack): Promise<Deno.Conn> {
  const address = { hostname: "127.0.0.1", port: Number(new URL(node.url).port) };
  const served: Deno.Conn[] = [];
  while (served.length < FILES_MAX) {
    const connection = held.use(await Deno.connect(address).catch(() => null));
    if (!connection || !await ask(connection, "HEAD /healthz").catch(() => "")) return served[0]!;
    served.push(connection);
  }
  assert.fail("the node has no limit of open files");
}

Deno.test("a node without file descriptors keeps its connections, and takes new ones later", async () => {
  await using workspace = await Workspace.create({ handlers: ["ledger"] });
  const { node, client } = await workspace.serve({ through });
  for (const id of ["first", "second"]) {
    using held = new DisposableStack();
    const open = await exhaust(node, held);
    await node.line(({ message }) => /ulimit -n/.test(`${message}`), { what: "a warning" });
    assert.match(await ask(open, "POST /job", JSON.stringify({ id, name: "ledger" })), / 202 /);
    held.dispose();
    await eventually(async () => {
      node.assertAlive();
      const port = Number(new URL(node.url).port);
      using fresh = await Deno.connect({ hostname: "127.0.0.1", port }).catch(() => null);
      if (!fresh || !await ask(fresh, "HEAD /healthz").catch(() => "")) return undefined;
      const job = await client.get<{ state: string }>(`/job/${id}`).catch(() => null);
      return job?.body.state === "completed" || undefined;
    }, { what: `a new connection, and the end of job ${id}` });
  }
  using held = new DisposableStack();
  await exhaust(node, held);
  assert.equal((await node.end()).code, 0, node.texts.join("\n"));
});

Deno.test("a node survives loading more of its code without file descriptors", {
  ignore: Deno.build.os !== "linux",
}, async () => {
  await using workspace = await Workspace.create();
  // With a cold cache, the start itself would have used Deno's parser.
  await (await workspace.start()).end();
  const node = await workspace.start();
  using open = await Deno.connect({ hostname: "127.0.0.1", port: Number(new URL(node.url).port) });
  await ask(open, "HEAD /healthz");
  const limitTo = async (files: number) => {
    const args = [`--pid=${node.pid}`, `--nofile=${files}:`];
    assert.ok((await new Deno.Command("prlimit", { args }).output()).success);
  };
  await limitTo(8);
  assert.match(await ask(open, "HEAD /metrics"), /^HTTP/);
  assert.match(await ask(open, "POST /graphql", QUERY), /^HTTP/);
  await limitTo(FILES_MAX);
  using fresh = await Deno.connect({ ...open.remoteAddr, transport: "tcp" });
  assert.match(await ask(fresh, "HEAD /metrics"), / 200 /);
  assert.match(await ask(fresh, "POST /graphql", QUERY), / 200 /);
});
