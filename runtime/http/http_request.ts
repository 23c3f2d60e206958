/**
 * HttpRequest: one HTTP exchange on a connection whose address was checked, with a bounded answer.
 *
 * Invariant: builtin.U2. At most `bodyBytesMax` of the answer are read.
 * Not here: addresses and proxies (connection.ts), redirects and the meaning of a status (http.ts).
 * @module
 */
import type { IncomingMessage } from "node:http";
import { builtinModule } from "../builtin_module_driver.ts";
import {
  type Connection,
  type ConnectionRules,
  openConnection,
  proxyRefusal,
} from "./connection.ts";

/** One request; redirects are followed by the caller. */
export interface Exchange {
  readonly url: URL;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | null;
}

export interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  /** The body was longer than the part that was read (builtin.U2). */
  readonly truncated: boolean;
}

/** The bounds of an exchange. */
export interface ExchangeRules extends ConnectionRules {
  readonly bodyBytesMax: number;
}

/** Performs `exchange`; rejects as {@link openConnection} does, or with the signal's reason. */
export async function performExchange(exchange: Exchange, rules: ExchangeRules): Promise<Answer> {
  const { signal, bodyBytesMax } = rules;
  let connection: Connection | undefined;
  try {
    signal.throwIfAborted();
    connection = await openConnection(exchange.url, rules);
    signal.throwIfAborted();
    const answer = await send(exchange, connection, { signal, bodyBytesMax });
    if (connection.forwarder && answer.status === 407) {
      throw proxyRefusal(connection.forwarder, 407);
    }
    return answer;
  } catch (error) {
    throw signal.aborted ? signal.reason : error;
  } finally {
    connection?.socket.destroy();
  }
}

function send(
  { url, method, headers, body }: Exchange,
  { socket, forwarder }: Connection,
  { signal, bodyBytesMax }: Pick<ExchangeRules, "signal" | "bodyBytesMax">,
): Promise<Answer> {
  const bytes = body === null ? undefined : new TextEncoder().encode(body);
  const request = builtinModule("node:http").request({
    // With a connection and without an agent, the platform opens none of its own (builtin.U1).
    createConnection: () => socket,
    path: (forwarder ? url.origin : "") + url.pathname + url.search,
    method,
    headers: {
      ...headers,
      host: url.host,
      connection: "close",
      // The platform would leave it out for DELETE and OPTIONS.
      ...(bytes && { "content-length": String(bytes.length) }),
      ...(forwarder?.authorization && { "proxy-authorization": forwarder.authorization }),
    },
  });
  const stop = () => request.destroy(signal.reason);
  signal.addEventListener("abort", stop, { once: true });
  return new Promise<Answer>((resolve, reject) => {
    request.on("error", reject);
    request.on("response", (response) => readAnswer(response, bodyBytesMax).then(resolve, reject));
    request.end(bytes);
  }).finally(() => {
    signal.removeEventListener("abort", stop);
    request.destroy();
  });
}

async function readAnswer(response: IncomingMessage, bytesMax: number): Promise<Answer> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  let truncated = false;
  for await (const chunk of response as AsyncIterable<Uint8Array>) {
    const room = bytesMax - length;
    chunks.push(chunk.subarray(0, room));
    length += Math.min(room, chunk.length);
    truncated = chunk.length > room;
    if (truncated) break;
  }
  const body = builtinModule("node:buffer").Buffer.concat(chunks);
  const headers = Object.fromEntries(
    Object.entries(response.headers).map(([name, value]) => [name, [value].flat().join(", ")]),
  );
  return { status: response.statusCode ?? 0, headers, body, truncated };
}
