/**
 * PlainPassword: keeps a password from a PostgreSQL on another machine that asks for it in clear text, without TLS.
 *
 * Intuition: SCRAM and MD5 don't send the password, so `prefer` stays the default, as in libpq. But whoever can make a
 * connection go without TLS can also ask for the password itself.
 * @module
 */
import type { Socket } from "node:net";
import { isLoopback } from "./transport/address.ts";

export const PLAIN_PASSWORD = "the server asks for the password in clear text, and the " +
  "connection has no TLS: use sslmode=verify-full in the URL, or sslmode=disable if the network " +
  "is trusted";

/** What is used of a client's connection. */
interface LoginConnection {
  readonly stream: Socket;
  on(message: "authenticationCleartextPassword", listener: () => void): unknown;
}

/** For a connection without TLS whose user has chosen no `sslmode`. Call it before connecting. */
export function refusePlainPassword(
  connection: LoginConnection,
  host: string,
  refused: () => void,
): void {
  if (host.startsWith("/") || isLoopback(host)) return;
  // This listener comes before the client's own, which then has nowhere to write.
  connection.on("authenticationCleartextPassword", () => {
    refused();
    connection.stream.destroy();
  });
}
