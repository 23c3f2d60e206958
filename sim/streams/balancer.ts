/**
 * Balancer: carries each HTTP request to a random node. Requests get lost or come late, and answers get lost.
 * @module
 */
import type { Gateway } from "../../gateway/gateway.ts";
import type { Random } from "../world/random.ts";
import type { VirtualTime } from "../world/virtual_time.ts";
import type { WholeNode } from "./whole_node.ts";

/** How long after its sender has given up a request may still arrive, ms. */
export const LATE_MS_MAX = 3_000;

/** Stands between a node's port and its gateway. */
export type Relay = (request: Request, fetch: Gateway["fetch"]) => ReturnType<Gateway["fetch"]>;

export interface Connection {
  readonly status: number;
  /** The next piece of the body; undefined at its end, or when the connection has broken or is silent for too long. */
  read(): Promise<Uint8Array | undefined>;
  close(): void;
}

export interface BalancerOptions {
  readonly time: VirtualTime;
  readonly random: Random;
  readonly nodes: () => readonly WholeNode[];
  readonly loss: () => number;
  readonly relay: Relay;
}

export class Balancer {
  constructor(private readonly options: BalancerOptions) {}

  /** Undefined: no answer has come, whether or not the request had its effect. */
  async post<Body>(
    path: string,
    body: string,
    patienceMs: number,
    headers?: Record<string, string>,
  ): Promise<Body | undefined> {
    const answer = await this.ask<Body>(path, body, patienceMs, headers);
    return answer !== undefined && answer.status < 300 ? answer.body : undefined;
  }

  /** Like `post`, but with refusals. Without a body, it is a GET. */
  async ask<Body>(
    path: string,
    body: string | undefined,
    patienceMs: number,
    headers?: Record<string, string>,
  ): Promise<{ readonly status: number; readonly body: Body } | undefined> {
    const init = body === undefined
      ? {}
      : { method: "POST", body, headers: { "content-type": "application/json", ...headers } };
    const connection = await this.open(path, init, patienceMs);
    if (connection === undefined) return undefined;
    const decoder = new TextDecoder();
    let text = "";
    for (let piece; (piece = await connection.read());) {
      text += decoder.decode(piece, { stream: true });
    }
    connection.close();
    const { status } = connection;
    if ([400, 422, 500].includes(status)) throw new Error(`${path}: ${text}`);
    try {
      return { status, body: JSON.parse(text) };
    } catch {
      return undefined; // The connection broke in the middle.
    }
  }

  /** `patienceMs` is the longest silence. */
  async open(path: string, init: RequestInit, patienceMs: number): Promise<Connection | undefined> {
    const { time, random, nodes, loss, relay } = this.options;
    const sleep = (ms: number) => new Promise<void>((resolve) => time.after(ms, resolve));
    await sleep(random.int(1, 3));
    const node = random.pick(nodes());
    const { gateway, life, connections } = node;
    if (gateway === undefined || life.dead || random.chance(loss() / 3)) return undefined;
    const aborter = new AbortController();
    const send = async () => {
      await life.turn();
      const request = new Request(`http://localhost${path}`, { ...init, signal: aborter.signal });
      return await relay(request, gateway.fetch);
    };
    if (init.method === "POST" && random.chance(loss() / 3)) {
      time.after(random.int(1, LATE_MS_MAX), async () => void await (await send()).text());
      return undefined;
    }
    let body: ReadableStreamDefaultReader<Uint8Array> | undefined = undefined;
    let giveUp = () => {};
    let isClosed = false;
    const close = () => {
      if (isClosed) return;
      isClosed = true;
      connections.delete(close);
      giveUp();
      life.enter(() => {
        aborter.abort();
        void body?.cancel().catch(() => {});
      });
    };
    /** What the node does, unless the connection ends first. */
    const receive = <Value>(act: () => Promise<Value>) =>
      new Promise<Value | undefined>((resolve, reject) => {
        if (isClosed) return resolve(undefined);
        const timer = time.after(patienceMs, close);
        giveUp = () => resolve(undefined);
        life.turn().then(act).then(resolve, reject).finally(timer.cancel);
      });
    connections.add(close);
    const response = await receive(send);
    body = response?.body?.getReader();
    await sleep(random.int(1, 3));
    if (response === undefined || random.chance(loss() / 3)) return void close();
    const read = async () => (await body?.read().catch(() => undefined))?.value;
    return { status: response.status, read: () => receive(read), close };
  }
}
