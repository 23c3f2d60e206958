import { NO_CODE } from "../catalog/handler_code.ts";
import { NO_PERMISSIONS } from "../catalog/permissions.ts";
import { Pool, type PoolParts } from "./pool.ts";

Deno.test("Pool.close() resolves for every caller", async () => {
  const clock = { wallMs: () => 0, monotonicMs: () => 0, after: () => ({ cancel() {} }) };
  const pool = new Pool({
    clock,
    log() {},
    sandboxes: 1,
    dedicatedSandboxes: 1,
    vacancy() {},
    secrets: [],
    heapMiB: 64,
    reports: {} as PoolParts["reports"],
    project: { dir: "/there/is/no/such/folder", options: [] }, // No process can be started there.
  });
  const profile = { id: "p", permissions: NO_PERMISSIONS, modules: [], code: NO_CODE };
  void pool.prepare([profile], { fresh: true });
  await Promise.all([pool.close(), pool.close()]);
});
