import assert from "node:assert/strict";
import {
  REDIS_REPLICA_GRACE_MS as GRACE_MS,
  REDIS_REPLICA_LAG_MS as LAG_MS,
} from "../../../limits.ts";
import { InSyncReplicas, replicationOf } from "./in_sync_replicas.ts";

function setup() {
  const inSync = new InSyncReplicas();
  return (atMs: number, offset: number, replicas: Record<string, number>, id = "one") => {
    inSync.update(
      { isPrimary: true, id, offset, replicas: new Map(Object.entries(replicas)) },
      atMs,
    );
    return [inSync.awaited.join(), inSync.silent];
  };
}

Deno.test("replicationOf() reads the online replicas, and none from a server that doesn't tell", () => {
  const { replicas, offset } = replicationOf([
    "role:master",
    "slave0:ip=::1,port=1,state=online,offset=7,lag=0",
    "slave1:ip=b,port=2,state=wait_bgsave,offset=0,lag=0",
    "master_repl_offset:9",
  ].join("\r\n"));
  assert.deepEqual([[...replicas], offset], [[["::1 1", 7]], 9]);
  assert.deepEqual(replicationOf("# replication\r\n"), {
    isPrimary: true,
    id: "",
    offset: 0,
    replicas: new Map(),
  });
});

Deno.test("a replica that has left is awaited from when that is noticed, however late", () => {
  const look = setup();
  assert.deepEqual(look(0, 5, { a: 5, b: 5 }), ["a,b", 0]);
  assert.deepEqual(look(60_000, 9, { b: 9 }), ["b,a", 0]);
  assert.deepEqual(look(60_000 + GRACE_MS - 1, 9, { b: 9 }), ["b,a", 0]);
  assert.deepEqual(look(60_000 + GRACE_MS, 9, { b: 9 }), ["b", 0]);
});

Deno.test("a frozen replica is awaited for a while, and again when it has caught up", () => {
  const look = setup();
  look(0, 9, { a: 5 });
  assert.deepEqual(look(LAG_MS, 20, { a: 5 }), ["a", 0]);
  assert.deepEqual(look(LAG_MS + GRACE_MS, 30, { a: 5 }), ["", 1]);
  assert.deepEqual(look(LAG_MS + GRACE_MS + 1, 31, { a: 30 }), ["a", 0]);
});

Deno.test("a replica that still loads its copy isn't awaited", () => {
  const look = setup();
  look(0, 9, {});
  assert.deepEqual(look(LAG_MS, 20, { a: 0 }), ["", 0]);
});

Deno.test("a new primary doesn't wait for the replicas of the old one", () => {
  const look = setup();
  look(0, 9, { a: 9 });
  assert.deepEqual(look(1, 9, {}, "other"), ["", 0]);
});
