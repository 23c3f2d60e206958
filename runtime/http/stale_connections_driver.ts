/**
 * StaleConnections: keeps requests that can't be resent off connections that their server may have closed.
 *
 * Intuition: a close is only noticed while the event loop turns. So a timer watches the loop for some seconds after
 * each such request. When it has missed its beats, because a handler was computing or the watch had ended, a new period
 * begins, in which no older connection is used.
 * @module
 */

/** Handlers and their packages may replace the global ones. */
const { setTimeout } = globalThis;
const monotonicMs = performance.now.bind(performance);

const BEAT_MS = 50;
const GAP_MS_MAX = 150;
/** Less than the 5 s after which many servers close an idle connection. */
const WATCH_MS = 4_000;

/** The parts of an agent of `node:http` that are used here. */
export interface NodeAgent {
  readonly freeSockets?: Readonly<Record<string, readonly { destroy(): void }[]>>;
  addRequest(request: { readonly method: string }, ...rest: unknown[]): void;
}

interface Pool {
  readonly period: number;
  readonly client: Deno.HttpClient;
  /** Requests that may still follow a redirect. A response's body outlives its client. */
  users: number;
}

const watch = { period: 0, beatAtMs: -Infinity, untilMs: 0, isOn: false };
const guarded = new WeakSet<NodeAgent>();
let pool: Pool | undefined;

/** Lends a client for `fetch` that has only connections of this period. */
export async function withFreshClient(
  send: (client: Deno.HttpClient) => Promise<Response>,
): Promise<Response> {
  const period = currentPeriod();
  if (pool?.period !== period) {
    if (pool?.users === 0) pool.client.close();
    pool = { period, users: 0, client: Deno.createHttpClient({ poolIdleTimeout: WATCH_MS }) };
  }
  const used = pool;
  used.users++;
  try {
    return await send(used.client);
  } finally {
    if (--used.users === 0 && used !== pool) used.client.close();
  }
}

/** Makes `agent` close the idle sockets of earlier periods before a request that `needsFresh`. */
export function guardAgent(agent: NodeAgent, needsFresh: (method: string) => boolean): void {
  if (agent.freeSockets === undefined || guarded.has(agent)) return;
  guarded.add(agent);
  const { addRequest } = agent;
  let period = currentPeriod();
  agent.addRequest = (request, ...rest) => {
    if (needsFresh(request.method) && period !== currentPeriod()) {
      period = watch.period;
      for (const socket of Object.values(agent.freeSockets ?? {}).flat()) socket.destroy();
    }
    addRequest.call(agent, request, ...rest);
  };
}

function currentPeriod(): number {
  watch.untilMs = monotonicMs() + WATCH_MS;
  if (!watch.isOn) beat();
  else if (monotonicMs() - watch.beatAtMs > GAP_MS_MAX) noteTurn();
  return watch.period;
}

function beat(): void {
  noteTurn();
  watch.isOn = watch.beatAtMs < watch.untilMs;
  if (watch.isOn) Deno.unrefTimer(setTimeout(beat, BEAT_MS));
}

function noteTurn(): void {
  const nowMs = monotonicMs();
  if (nowMs - watch.beatAtMs > GAP_MS_MAX) watch.period++;
  watch.beatAtMs = nowMs;
}
