/**
 * The thread that sends a worker's heartbeats, so that a handler which blocks the event loop keeps its job.
 *
 * A blocked main thread can't read the answer to its poll, and jobs in that answer would wait until their lease ends.
 * So this thread gives that poll up, and the node hands the jobs to another worker.
 * @module
 */
import { parentPort, workerData } from "node:worker_threads";
import { Connection } from "./connection.ts";
import type { FromThread, ThreadData, ToThread } from "./heartbeats.ts";

/** How much longer than the interval a heartbeat may take, ms. */
const SLACK_MS = 2_000;

const { endpoint, intervalMs, openPoll } = workerData as ThreadData;
const connection = new Connection(endpoint);
const held = new Set<string>();
let finishedPoll = 0;
/** The latest poll whose answer was lost, until a node has been told; 0: none. */
let lostPoll = 0;
let state: "stopping" | "stopped" | undefined;
/** The main thread hasn't answered the latest ping. */
let pinged = false;

const post = (message: FromThread) => parentPort!.postMessage(message);

async function beat(): Promise<void> {
  const heartbeat = { held: [...held], finishedPoll, state };
  try {
    const fields = `,"heartbeat":${JSON.stringify(heartbeat)}`;
    const { stop } = await connection.send(fields, intervalMs + SLACK_MS).answer;
    if (heartbeat.finishedPoll >= lostPoll) lostPoll = 0;
    if (stop.length > 0) post({ kind: "stop", orders: stop });
  } catch (error) {
    post({ kind: "failed", problem: (error as Error).message });
  }
}

function giveUpPoll(): void {
  const next = BigInt(finishedPoll + 1);
  if (Atomics.compareExchange(openPoll, 0, next, 0n) === next) lostPoll = ++finishedPoll;
}

const timer = setInterval(() => {
  const isBlocked = pinged;
  if (isBlocked) giveUpPoll();
  else post({ kind: "ping" });
  pinged = true;
  if (held.size > 0 || lostPoll > 0 || isBlocked) void beat();
}, intervalMs);

parentPort!.on("message", (message: ToThread) => {
  switch (message.kind) {
    case "pong":
      pinged = false;
      return;
    case "held":
      for (const token of message.added) held.add(token);
      for (const token of message.removed) held.delete(token);
      finishedPoll = Math.max(finishedPoll, message.finishedPoll);
      if (!message.lost) return;
      lostPoll = finishedPoll;
      return void beat();
    case "stopping":
      state = "stopping";
      return void beat();
    case "stopped":
      state = "stopped";
      clearInterval(timer);
      return void beat().then(() => {
        connection.close();
        post({ kind: "done" });
      });
  }
});
post({ kind: "ready" });
