/**
 * The clients of other schedulers' stores; each is loaded when its store is read.
 * @module
 */
import type { Socket } from "node:net";
import type { ConnectionOptions } from "node:tls";

export type { Redis } from "ioredis";

/** What is used of a connection to PostgreSQL; the package has no types. */
export interface Postgres {
  readonly host: string;
  readonly connection: {
    ssl: boolean | ConnectionOptions;
    readonly stream: Socket;
    on(event: "authenticationCleartextPassword", listener: () => void): unknown;
  };
  connect(): Promise<unknown>;
  query<Row>(text: string, values?: readonly unknown[]): Promise<{ readonly rows: Row[] }>;
  escapeIdentifier(name: string): string;
  on(event: "error", listener: () => void): unknown;
  end(): Promise<void>;
}

/** The client of Redis. */
export const redisClient = () => import("ioredis");
/** The client of PostgreSQL. */
export const postgresClient = (): Promise<{ Client: new (options: object) => Postgres }> =>
  import("pg");
