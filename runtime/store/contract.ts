/**
 * The contract suite of the store port: one or more tests per invariant (store.S1 to store.S7) and per method. Every
 * driver, the memory store included, must pass it unchanged.
 *
 *     storeContract("sqlite", (birth) => openStore(`sqlite:${path()}`, birth, options));
 * @module
 */
import type { Store, StoreParameters } from "./port.ts";
import { dueContract } from "./testing/due_contract.ts";
import { keyedContract } from "./testing/keyed_contract.ts";
import { journalContract } from "./testing/journal_contract.ts";
import { ownershipContract } from "./testing/ownership_contract.ts";
import { searchContract } from "./testing/search_contract.ts";
import { sizeContract } from "./testing/size_contract.ts";
import { sweepContract } from "./testing/sweep_contract.ts";
import { writeContract } from "./testing/write_contract.ts";
import { SHARDS } from "./testing/fixtures.ts";

/** Registers one test: `what` it shows, and its body, with a new and empty store. */
export type Check = (what: string, body: (store: Store) => Promise<void>) => void;

/** Registers the suite for the stores that `open` returns: each call a new and empty one. */
export function storeContract(
  name: string,
  open: (parameters: StoreParameters) => Promise<Store>,
): void {
  const check: Check = (what, body) => {
    Deno.test(`${name}: ${what}`, async () => {
      const store = await open({ shards: SHARDS });
      try {
        await body(store);
      } finally {
        await store.close();
      }
    });
  };
  writeContract(check);
  journalContract(check);
  searchContract(check);
  sizeContract(check);
  dueContract(check);
  keyedContract(check);
  sweepContract(check);
  ownershipContract(check);
}
