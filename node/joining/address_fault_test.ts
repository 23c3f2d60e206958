import assert from "node:assert/strict";
import { watchAddress } from "./address_fault.ts";

const ALL_INTERFACES = { peer: { host: "0.0.0.0", port: 7400 } };

function setup(names: Readonly<Record<string, readonly string[]>> = {}) {
  const addresses = ["127.0.0.1", "10.0.0.3"];
  const resolve = (host: string) => Promise.resolve(names[host] ?? []);
  return { addresses, machine: { addresses: () => addresses, resolve } };
}

Deno.test("watchAddress() asks for a restart once the machine has lost the advertised address", () => {
  const { addresses, machine } = setup();
  const chosen = watchAddress("10.0.0.3:7400", ALL_INTERFACES, machine);
  const bound = watchAddress("web1:7400", { peer: { host: "10.0.0.3", port: 7400 } }, machine);
  const translated = watchAddress("203.0.113.7:7400", ALL_INTERFACES, machine);
  assert.deepEqual([chosen(), bound()], [undefined, undefined]);
  addresses[1] = "10.0.0.33";
  assert.match(chosen()!, /10\.0\.0\.3, which its machine has lost.*restart that node/);
  assert.match(bound()!, /restart that node, with the new address in node\.peer/);
  assert.equal(translated(), undefined);
});

Deno.test("watchAddress() tells of a name that stands for a loopback address", async () => {
  const { machine } = setup({ web1: ["127.0.1.1"], web2: ["10.0.0.3"] });
  const faults = ["web1", "localhost", "web2", "unknown"]
    .map((host) => watchAddress(`${host}:7400`, ALL_INTERFACES, machine));
  const onLoopback = watchAddress("127.0.0.1:7400", { peer: "auto" }, machine);
  await machine.resolve("web1");
  assert.match(faults[0]!()!, /advertises web1, .* loopback address: set node\.advertise/);
  assert.deepEqual(
    [...faults, onLoopback].map((fault) => fault() !== undefined),
    [true, true, false, false, false],
  );
});
