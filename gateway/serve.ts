/**
 * Serve: a gateway on a TCP port, and what answers there before it can.
 *
 * Intuition: a store may be away for minutes when a node starts. Whoever watches the node must be
 * able to tell that from a dead process, and whoever submits must get an answer that says "later".
 *
 * States of the front: waiting → open (`handOver`). Invariant: gateway.F1. While waiting, `/healthz` is 200 and
 * everything else is a 503 with `Retry-After`: nothing is accepted.
 *
 * Known limit: the platform's server answers malformed HTTP itself, with a bare 400.
 * @module
 */
import type { Clock } from "../runtime/clock.ts";
import type { KeyPair } from "../runtime/files/credentials_driver.ts";
import { ReopeningServer } from "../runtime/http/reopening_server_driver.ts";
import { StalledHeaders } from "../runtime/http/stalled_headers_driver.ts";
import type { Gateway } from "./gateway.ts";
import { nodeTimeHeader } from "./http/arrive_by.ts";
import type { Connection } from "./http/connection.ts";
import { Problem, problemResponse } from "./http/problem.ts";
import { responseOf } from "./http/reply.ts";
import { STOP_GRACE_MS } from "./limits.ts";

/** Where and how to listen. */
export interface ServeOptions {
  readonly host: string;
  /** 0 takes a free one. */
  readonly port: number;
  /** Share the port with other processes. */
  readonly reusePort?: boolean;
  /** Absent: HTTP. */
  readonly tls?: KeyPair | undefined;
  /** How long a stop waits for requests under way, ms. Beyond it they are cut. */
  readonly stopGraceMs?: number;
  /** Times the headers of requests. */
  readonly clock: Clock;
  /** Called while no connection can be accepted, as without file descriptors. */
  readonly onClosed: (error: Error) => void;
}

/** A gateway that listens. */
export interface ServedGateway {
  /** E.g. `http://127.0.0.1:8080`. */
  readonly url: string;
  readonly port: number;
  /** Shows new connections another certificate; null, or why the old one stays. Rejects when the port is lost. */
  renew(tls: KeyPair): Promise<string | null>;
  /** Refuses new work, ends streams, waits for requests under way, closes the port. Idempotent. */
  stop(): Promise<void>;
}

/** How often a port that is being closed is tried: for about a second. */
const LISTEN_TRIES_MAX = 45;
/** Host names under which a loopback address may be asked. */
const LOOPBACK_HOSTS: readonly string[] = ["localhost", "127.0.0.1", "[::1]"];

/**
 * The host names to serve for a listening address: loopback ones are guarded against DNS rebinding. `names` are others,
 * with their ports.
 */
export function servedHosts(
  host: string,
  names: readonly string[] = [],
): readonly string[] | undefined {
  const name = host.includes(":") ? `[${host}]` : host;
  return LOOPBACK_HOSTS.includes(name) || name.startsWith("127.")
    ? [...new Set([...LOOPBACK_HOSTS, name, ...names.map((one) => one.replace(/:\d+$/, ""))])]
    : undefined;
}

/** Listens. Throws an error that says what to do when the address cannot be had. */
export function serveGateway(
  gateway: Pick<Gateway, "fetch" | "stop">,
  options: ServeOptions,
): ServedGateway {
  let { tls } = options;
  const stalled = new StalledHeaders(options.clock);
  let server = listen(gateway, options, stalled);
  const { port } = server;
  const host = options.host.includes(":") ? `[${options.host}]` : options.host;
  /** Servers with earlier certificates, which finish their requests. */
  let earlier: Promise<unknown> = Promise.resolve();
  let stopped: Promise<void> | null = null;
  const stop = async (): Promise<void> => {
    const late = Promise.withResolvers<"late">();
    const cut = setTimeout(() => late.resolve("late"), options.stopGraceMs ?? STOP_GRACE_MS);
    if (await Promise.race([gateway.stop(), late.promise]) === "late") server.abort();
    // Aborting a server that shuts down throws, so a client that doesn't read is left behind.
    await Promise.race([Promise.all([server.shutdown(), earlier]), late.promise]);
    clearTimeout(cut);
    stalled.close();
  };
  // The platform can't change the certificate of a server, so another one takes over its port.
  const renew = async (next: KeyPair): Promise<string | null> => {
    earlier = Promise.all([earlier, server.shutdown()]);
    let refusal: string | null = null;
    for (let tries = 0; stopped === null; tries++) {
      try {
        const pair: KeyPair | undefined = refusal === null ? next : tls;
        server = listen(gateway, { ...options, port, tls: pair }, stalled);
        tls = pair;
        break;
      } catch (error) {
        if (tries === LISTEN_TRIES_MAX) throw error;
        const { cause } = error as Error;
        if (!(cause instanceof Deno.errors.AddrInUse)) refusal = String(cause);
        await new Promise((resume) => setTimeout(resume, tries));
      }
    }
    return refusal;
  };
  const url = `${tls === undefined ? "http" : "https"}://${host}:${port}`;
  return { url, port, renew, stop: () => stopped ??= stop() };
}

function listen(
  gateway: Pick<Gateway, "fetch">,
  { host, port, tls, reusePort = false, onClosed }: ServeOptions,
  stalled: StalledHeaders,
): ReopeningServer {
  const options = { hostname: host, reusePort, ...tls, onListen: stalled.watch.bind(stalled) };
  try {
    return new ReopeningServer({
      port,
      onClosed,
      serve: (at) =>
        Deno.serve({ ...options, ...at }, (request, connection) => {
          stalled.note(request, connection);
          return gateway.fetch(request, connection);
        }),
    });
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    const message =
      `cannot listen on ${host}:${port}: ${why}; use --http HOST:PORT to choose another address`;
    throw new Error(message, { cause: error });
  }
}

/** Stands where the gateway will be. */
export class StartupResponder implements Pick<Gateway, "fetch" | "stop"> {
  readonly #node: string;
  readonly #clock: Clock;
  #reason = "store: not open yet";
  #gateway: Pick<Gateway, "fetch" | "stop"> | null = null;

  /** `node`: the node's name, for `/healthz`. */
  constructor(node: string, clock: Clock) {
    this.#node = node;
    this.#clock = clock;
  }

  /** What is waited for now, as `/readyz` tells it. */
  setReason(reason: string): void {
    this.#reason = reason;
  }

  /** From now on `gateway` answers. */
  handOver(gateway: Pick<Gateway, "fetch" | "stop">): void {
    this.#gateway = gateway;
  }

  fetch(request: Request, connection?: Connection): Response | Promise<Response> {
    return this.#gateway === null
      ? this.#respond(request)
      : this.#gateway.fetch(request, connection);
  }

  stop(): Promise<void> {
    return this.#gateway === null ? Promise.resolve() : this.#gateway.stop();
  }

  #respond(request: Request): Response { // (gateway.F1)
    const path = new URL(request.url).pathname;
    if (path === "/healthz") return responseOf({ status: "alive", node: this.#node });
    const members = path === "/readyz" ? { ready: false, reasons: [this.#reason] } : {};
    const detail = `the node is starting (${this.#reason}); nothing was accepted`;
    const headers = nodeTimeHeader(this.#clock);
    return problemResponse(new Problem("not-ready", detail, { members, headers }), path);
  }
}
