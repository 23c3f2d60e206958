import assert from "node:assert/strict";
import { apiKeyBehaviour } from "../../actors/api_key/behaviour.ts";
import { FakeSystem } from "../../gateway/testing/fake_system.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { KeyCache } from "./key_cache.ts";
import { Keys, type KeyServiceDeps } from "./key_service.ts";

Deno.test("the list of keys claims to know no uses while a gateway doesn't answer", async () => {
  const clock = new VirtualClock();
  const startMs = clock.wallMs();
  let answers = true;
  const ask = () =>
    answers ? Promise.resolve({ sinceMs: startMs, usedAtMs: [] }) : Promise.reject(new Error());
  const gateways = { others: () => [{ boot: "b" }], channel: () => ({ ask }) };
  const keys = new Keys({
    system: new FakeSystem(startMs).host(apiKeyBehaviour),
    clock,
    cache: new KeyCache({ clock, asked: false }),
    randomBytes: (count) => new Uint8Array(count),
    gateways: gateways as unknown as KeyServiceDeps["gateways"],
  });
  clock.advance(5_000);
  assert.equal((await keys.list()).usesSinceMs, startMs);
  answers = false;
  assert.equal((await keys.list()).usesSinceMs, startMs + 5_000);
});
