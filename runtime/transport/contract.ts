/**
 * The contract suite of the transport port: one or more tests per invariant (transport.T1 to transport.T6) and per
 * method. Every driver must pass it unchanged.
 *
 *     transportContract("memory", () => new MemoryTransportFixture());
 * @module
 */
import { askContract } from "./testing/ask_contract.ts";
import { boundsContract } from "./testing/bounds_contract.ts";
import { lifeContract } from "./testing/life_contract.ts";
import type { TransportFixture } from "./testing/transport_fixture.ts";

/** Registers one test: `what` it shows, and its body, with a new fixture. */
export type Check = (what: string, body: (fixture: TransportFixture) => Promise<void>) => void;

/** Registers the suite for the transports of the fixtures that `set` returns. */
export function transportContract(name: string, set: () => TransportFixture): void {
  const check: Check = (what, body) => {
    Deno.test(`${name}: ${what}`, async () => {
      const fixture = set();
      try {
        await body(fixture);
      } finally {
        await fixture.close();
      }
    });
  };
  askContract(check);
  boundsContract(check);
  lifeContract(check);
}
