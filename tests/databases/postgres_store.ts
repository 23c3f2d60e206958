/**
 * Opens the store in PostgreSQL as the fixtures of the contract expect it.
 * @module
 */
import type { OpenRequest } from "../../runtime/store/open_request.ts";
import { PostgresStore } from "../../runtime/store/postgres/driver.ts";
import { SHARDS } from "../../runtime/store/testing/fixtures.ts";

export function openPostgres(url: string, more: Partial<OpenRequest> = {}): Promise<PostgresStore> {
  return PostgresStore.open({
    url,
    shards: SHARDS,
    clock: { wallMs: Date.now },
    durability: "local",
    credentials: {},
    groups: 1,
    warn: () => {},
    ...more,
  });
}
