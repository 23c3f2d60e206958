import assert from "node:assert/strict";
import type { WorkerInfo } from "../../dispatch/workers/protocol.ts";
import { WorkerRegistry } from "../../dispatch/workers/registry_driver.ts";
import { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { ANONYMOUS_FULL_ACCESS, type Principal } from "../../services/access/permissions.ts";
import type { Problem } from "../http/problem.ts";
import { DeclarationReader } from "./work_request.ts";

Deno.test("a digest holds only for its worker, and for its key with the same rights", () => {
  const registry = new WorkerRegistry(new VirtualClock(), new Nodes("a" as InstanceId));
  const reader = new DeclarationReader(registry, () => true);
  const key: Principal = { ...ANONYMOUS_FULL_ACCESS, name: "billing" };
  const worker = reader.read({ id: "one", handlers: [{ name: "greet" }] }, key) as WorkerInfo;
  registry.requestBegan(worker);
  const sent = { id: "one", declaration: registry.digestOf(worker) };
  assert.equal(reader.read(sent, { ...key }), worker);
  assert.equal(reader.read(sent, key), worker);

  const refusals = [
    reader.read({ ...sent, id: "two" }, key),
    reader.read(sent, { ...key, name: "shop" }),
    reader.read(sent, { ...key, namespaces: ["shop"] }),
    reader.read(sent, { ...key, limits: { handlers: ["wave"], queue: null, waitingMax: null } }),
  ];
  for (const refusal of refusals) assert.equal((refusal as Problem).kind, "unknown-declaration");
  assert.equal((reader.read({ ...sent, queues: ["shop"] }, key) as Problem).kind, "invalid");
});

Deno.test("a worker of a library from before the previous release is refused, also by its digest", () => {
  const registry = new WorkerRegistry(new VirtualClock(), new Nodes("a" as InstanceId));
  const reader = new DeclarationReader(registry, () => true);
  const read = (sent: unknown) => reader.read(sent, ANONYMOUS_FULL_ACCESS);
  const declared = (sdk: string) => read({ id: "one", sdk, handlers: [{ name: "greet" }] });
  assert.equal((declared("orrery-js/0.9.0 orrery-bullmq") as Problem).kind, "old-library");
  assert.equal((declared("my-worker/0.1.0") as WorkerInfo).id, "one");

  // A node of the previous release has admitted it.
  const old = { ...declared("orrery-js/0.10.0") as WorkerInfo, sdk: "orrery-js/0.9.0" };
  registry.requestBegan(old);
  const refusal = read({ id: "one", declaration: registry.digestOf(old) });
  assert.equal((refusal as Problem).kind, "old-library");
});

Deno.test("a key that is limited to some handlers can't name another in onFailure", () => {
  const reader = new DeclarationReader(undefined, () => true);
  const limits = { handlers: ["greet", "notify"], queue: null, waitingMax: null };
  const naming = (onFailure: string) =>
    reader.read({ id: "one", handlers: [{ name: "greet", onFailure }] }, {
      ...ANONYMOUS_FULL_ACCESS,
      limits,
    });
  assert.equal((naming("notify") as WorkerInfo).id, "one");
  assert.equal((naming("refund") as Problem).kind, "forbidden");
});

Deno.test("a worker with onFailure waits until no node is left that would ignore it", () => {
  let isUpgraded = false;
  const reader = new DeclarationReader(undefined, () => isUpgraded);
  const read = (handler: object) =>
    reader.read({ id: "one", handlers: [{ name: "greet", ...handler }] }, ANONYMOUS_FULL_ACCESS);
  assert.equal((read({}) as WorkerInfo).id, "one");
  assert.equal((read({ onFailure: "notify" }) as Problem).status, 503);
  isUpgraded = true;
  assert.equal((read({ onFailure: "notify" }) as WorkerInfo).id, "one");
});
