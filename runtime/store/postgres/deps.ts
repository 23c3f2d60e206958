/**
 * The client of PostgreSQL. The package has no types, so these describe what is used of it.
 * @module
 */
import type { Socket } from "node:net";
import { Client as UntypedClient } from "pg";

/** An error or a warning that the server sent. */
export interface ServerMessage {
  readonly message: string;
  /** The SQLSTATE. */
  readonly code?: string;
  readonly severity?: string;
  /** The function of the server's source code that sent it. Unlike the message, it is never translated. */
  readonly routine?: string;
}

/** One connection. */
export interface PgClient {
  /** The process id that the server, or a pooler, announced. */
  readonly processID: number;
  readonly connection: {
    /** The socket, which TLS replaces with its own. */
    readonly stream: Socket;
    on(event: "authenticationSASL", listener: (offer: { mechanisms: string[] }) => void): unknown;
    on(event: "authenticationCleartextPassword", listener: () => void): unknown;
  };
  connect(): Promise<unknown>;
  query(
    query: {
      name?: string | undefined;
      text: string;
      values: readonly unknown[];
      rowMode: "array";
    },
  ): Promise<{ readonly rows?: unknown[][] }>;
  on(event: "error", listener: (error: Error) => void): unknown;
  on(event: "notice", listener: (notice: ServerMessage) => void): unknown;
  end(): Promise<void>;
}

export const Client: new (options: object) => PgClient = UntypedClient;
