/**
 * Polls whose connections close. The platform's server treats them differently by how their bodies have arrived.
 * @module
 */
import assert from "node:assert/strict";
import { eventually, pause } from "../support/eventually.ts";
import { nodeSuite, type SuiteContext } from "../support/suite.ts";

const WAIT_MS = 20_000;
const ENCODER = new TextEncoder();

/** The pieces of a request, after its first headers. */
const WAYS: Record<string, (body: string) => string[]> = {
  whole: (body) => [`content-length: ${body.length}\r\n\r\n${body}`],
  split: (body) => [`content-length: ${body.length}\r\n\r\n`, body],
  gzip: (body) => [`accept-encoding: gzip, br\r\ncontent-length: ${body.length}\r\n\r\n`, body],
  expecting: (body) => [`expect: 100-continue\r\ncontent-length: ${body.length}\r\n\r\n`, body],
  large: (body) => [`content-length: 200000\r\n\r\n${body.padEnd(200_000)}`],
  chunked: (body) => [
    "transfer-encoding: chunked\r\n\r\n",
    `${body.length.toString(16)}\r\n${body}\r\n0\r\n\r\n`,
  ],
};

async function closes({ node, client }: SuiteContext, way: string, how: "close" | "closeWrite") {
  const name = `${way}-${how}`;
  const { url } = node();
  const worker = { id: name, leaseMs: 1_000, handlers: [{ name }] };
  const [first, ...rest] = WAYS[way]!(
    JSON.stringify({ worker, poll: { number: 1, free: 1, waitMs: WAIT_MS } }),
  );
  const isListed = async () => {
    const { workers } = await (await fetch(`${url}/workers`)).json();
    return workers.some(({ id }: { id: string }) => id === name);
  };
  const beganMs = performance.now();
  using socket = await Deno.connect({ hostname: "127.0.0.1", port: Number(new URL(url).port) });
  const head = "POST /work HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\n";
  for (const piece of [head + first, ...rest]) {
    for (let bytes = ENCODER.encode(piece); bytes.length > 0;) {
      bytes = bytes.subarray(await socket.write(bytes));
    }
    await pause(100);
  }
  await eventually(async () => await isListed() || undefined, { what: `the poll ${name}` });
  await socket[how]();
  // A worker is listed until a lease after its poll has ended.
  await eventually(async () => !await isListed() || undefined, {
    what: `the end of ${name}`,
  });
  assert.ok(performance.now() - beganMs < WAIT_MS, `the poll ${name} has waited to its end`);
  const { id } = await client.submit({ name, delivery: "at-most-once" });
  assert.equal((await client.job(id)).state, "pending");
}

nodeSuite("closed polls", {}, {
  "a waiting poll ends with its connection, however its body came": async (context) => {
    await Promise.all(
      Object.keys(WAYS).flatMap((way) =>
        (["close", "closeWrite"] as const).map((how) => closes(context, way, how))
      ),
    );
  },
});
