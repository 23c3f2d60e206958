import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import type { Redis } from "../../../deps.ts";
import { parseRedisUrl } from "./address.ts";
import { clientFor, connectAll } from "./connection.ts";

Deno.test("clientFor() handles the rejection that a cluster's client leaves unhandled while a slot moves", async () => {
  const cluster = clientFor(parseRedisUrl("redis-cluster://127.0.0.1:7000"));
  const primary = { asking: () => Promise.reject(new Error("Connection is closed.")) };
  cluster.emit("+node", primary);
  const answer = primary.asking();
  // An unhandled rejection ends the process, and this test, in the next turn.
  await new Promise((resume) => setTimeout(resume));
  await assert.rejects(answer, /closed/);
});

Deno.test("clientFor() obeys all that one server's URL may say", () => {
  const obeyed = {
    "redis://me:p%40ss@h:1/2/": { username: "me", password: "p@ss", port: 1, db: 2, tls: false },
    "redis://h?db=3&port=2&username=me&password=p@ss": { db: 3, port: 2, password: "p@ss" },
    "redis://h/3?db=3&family=6&connectionName=a": { db: 3, family: 6, connectionName: "a" },
    "redis://localhost?path=/run/redis.sock": { path: "/run/redis.sock" },
    "redis://h?tls=false": { tls: false },
    "rediss://h?ssl=true&tls=true": { tls: true },
    "rediss://h?tls=RedisCloudFixed": { tls: true },
  };
  for (const [url, expected] of Object.entries(obeyed)) {
    const { options } = clientFor(parseRedisUrl(url)) as Redis;
    assert.partialDeepStrictEqual({ ...options, tls: Boolean(options.tls) }, expected, url);
  }
});

Deno.test("a client is ready when Redis has loaded, however long Redis had said that it takes", async () => {
  let asked = 0;
  const server = createServer((socket) => {
    socket.on("error", () => {}).on("data", (data) => {
      for (const [, command] of String(data).matchAll(/\*\d+\r\n\$\d+\r\n(\w+)/g)) {
        const isInfo = /^info$/i.test(command!);
        const text = isInfo && asked++ === 0 ? "loading:1\r\nloading_eta_seconds:3600" : "OK";
        socket.write(`$${text.length}\r\n${text}\r\n`);
      }
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const client = clientFor(parseRedisUrl(`redis://127.0.0.1:${port}`));
  try {
    await connectAll([client]);
    assert.equal(asked, 2);
  } finally {
    client.disconnect();
    server.close();
  }
});
