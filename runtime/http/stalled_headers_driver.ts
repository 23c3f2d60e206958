/**
 * StalledHeaders: closes the connections of an HTTP server that send nothing, or whose headers never end.
 *
 * Intuition: `Deno.serve` has no time limit for headers, and tells of a connection only with a request whose headers
 * are complete. So the system's list of connections is compared with the requests that have come. A connection owes
 * headers if it has never had a request, or if it speaks HTTP/1 and has sent something since its last answer.
 *
 * Invariant: a connection with a request under way is never closed. Requests are noted by their client's port alone,
 * because the system and Deno may spell an address differently; a port that two clients share can only spare one.
 * @module
 */
import type { Clock, Timer } from "../clock.ts";
import { AcceptedSockets } from "./accepted_sockets_driver.ts";

/** How long a connection may owe headers, ms. */
export const HEADERS_MS_MAX = 30_000;
/** It is closed up to this much later, ms. */
export const LOOK_EVERY_MS = 10_000;

/** The requests from one port. */
interface Client {
  underWay: number;
  /** A request has come since the last look. */
  isActive: boolean;
  /** A client of HTTP/2 sends frames between its requests, and they get no answer. */
  isHttp1: boolean;
  readonly onEnd: () => void;
}

/** Does nothing where {@link AcceptedSockets} can't be opened. */
export class StalledHeaders {
  #sockets: AcceptedSockets | undefined;
  #timer: Timer | undefined;
  readonly #clients = new Map<number, Client>();
  /** For how long each connection has been seen to owe headers, ms. */
  #owedMs = new Map<string, number>();

  constructor(private readonly clock: Pick<Clock, "after">) {}

  /** Begins to watch the server that listens at `address`, and those that take its place. */
  watch(address: Deno.NetAddr): void {
    if (this.#sockets !== undefined) return;
    this.#sockets = AcceptedSockets.open(address);
    if (this.#sockets !== undefined) this.#lookLater(this.#sockets);
  }

  /** Call it for every request, before it is handled. */
  note(request: Request, info: Deno.ServeHandlerInfo<Deno.NetAddr>): void {
    if (this.#sockets === undefined) return;
    const { port } = info.remoteAddr;
    const client = this.#clients.get(port) ?? this.#newClient(port);
    // HTTP/2 has `:authority` in its place. Once between two looks is enough.
    if (!client.isActive) client.isHttp1 = request.headers.has("host");
    client.isActive = true;
    client.underWay++;
    info.completed.then(client.onEnd, client.onEnd);
  }

  close(): void {
    this.#timer?.cancel();
    this.#sockets?.close();
    this.#sockets = undefined;
  }

  #newClient(port: number): Client {
    const client = { underWay: 0, isActive: false, isHttp1: false, onEnd: () => {} };
    client.onEnd = () => void client.underWay--;
    this.#clients.set(port, client);
    return client;
  }

  #lookLater(sockets: AcceptedSockets): void {
    this.#timer = this.clock.after(LOOK_EVERY_MS, () => {
      this.#look(sockets);
      this.#lookLater(sockets);
    });
  }

  #look(sockets: AcceptedSockets): void {
    const owedMs = new Map<string, number>();
    const ports = new Set<number>();
    for (const { descriptor, clientPort, hasClientSentLast } of sockets.list()) {
      ports.add(clientPort);
      const client = this.#clients.get(clientPort);
      const owesHeaders = client === undefined ||
        client.underWay === 0 && !client.isActive && client.isHttp1 && hasClientSentLast;
      if (!owesHeaders) continue;
      const name = `${descriptor} ${clientPort}`;
      const forMs = (this.#owedMs.get(name) ?? -LOOK_EVERY_MS) + LOOK_EVERY_MS;
      if (forMs >= HEADERS_MS_MAX) sockets.shutDown(descriptor);
      else owedMs.set(name, forMs);
    }
    this.#owedMs = owedMs;
    for (const [port, client] of this.#clients) {
      client.isActive = false;
      if (client.underWay === 0 && !ports.has(port)) this.#clients.delete(port);
    }
  }
}
