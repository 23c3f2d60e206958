/**
 * The thread that sends the heartbeats of a process's workers, so that a handler which blocks the event loop keeps its job.
 *
 * A blocked main thread can't read the answer to its poll, and jobs in that answer would wait until their lease ends.
 * So this thread gives that poll up, and the node hands the jobs to another worker.
 * @module
 */
import { parentPort } from "node:worker_threads";
import { aged, type BegunList } from "./begun_list.ts";
import { CLOCK } from "./clock.ts";
import { Connection } from "./connection.ts";
import type { FromThread, Start, ToThread } from "./heartbeats.ts";
import { giveUpPoll, hasTransfer, readHoldings } from "./holdings.ts";
import { SlowLink } from "./slow_link.ts";

/** How much longer than the interval a heartbeat may take, ms. */
const SLACK_MS = 2_000;
/** The reports in one heartbeat, which must stay small. The others go with the next ones. */
const REPORTS_CHARS_MAX = 128 * 1024;
const REPORTS_MAX = 1_000;

/** Sends the heartbeats of one worker. */
class Sender {
  readonly #start: Start;
  readonly #connection: Connection;
  readonly #slowLink: SlowLink;
  #timer: ReturnType<typeof setTimeout>;
  /** Polls whose answers were lost, and how many of them a node has been told of. */
  readonly #lostPolls = { all: 0, told: 0 };
  /** By their tokens, until a node has them. */
  readonly #begun = new Map<string, BegunList>();
  #state: "stopping" | "stopped" | undefined;
  #isPaused = false;
  /** The main thread hasn't answered the latest ping. */
  #isPinged = false;
  /** Addresses that were left since the latest tick. */
  #moves = 0;

  constructor(start: Start) {
    this.#start = start;
    this.#connection = new Connection(start.endpoint, (turn) => this.#moved(turn));
    this.#slowLink = new SlowLink(this.#connection);
    this.#connection.digest = start.digest;
    // Workers that start together would otherwise send their heartbeats in bursts.
    this.#timer = setTimeout(() => this.#tick(), Math.random() * start.intervalMs);
    this.#post({ kind: "ready" });
  }

  receive(message: Exclude<ToThread, Start>): void {
    const { kind } = message;
    if (kind === "begun") return message.lists.forEach((list) => this.#begun.set(list.token, list));
    if (kind === "pong") return void (this.#isPinged = false);
    if (kind === "stopped") return void this.#stop();
    if (kind === "changed") {
      this.#isPaused = message.isPaused;
      this.#connection.declare(message.declaration);
    } else if (kind === "lost") this.#lostPolls.all++;
    else this.#state = kind;
    void this.#beat({ isNeeded: true });
  }

  #tick(): void {
    this.#timer = setTimeout(() => this.#tick(), this.#start.intervalMs);
    this.#moves = 0;
    const isBlocked = this.#isPinged;
    if (!isBlocked) this.#post({ kind: "ping" });
    else if (giveUpPoll(this.#start.holdings)) this.#lostPolls.all++;
    this.#isPinged = true;
    // A paused worker has no poll to show that it is there.
    void this.#beat({ isNeeded: isBlocked || this.#isPaused });
  }

  /** The leases have been running meanwhile, so each other address, or a new connection, is tried at once. */
  #moved(turn: number): void {
    this.#post({ kind: "silent", turn });
    if (++this.#moves < Math.max(2, this.#connection.addresses)) {
      void this.#beat({ isNeeded: false });
    }
  }

  async #stop(): Promise<void> {
    this.#state = "stopped";
    clearTimeout(this.#timer);
    await this.#beat({ isNeeded: true });
    this.#post({ kind: "done" });
    this.#connection.close();
  }

  /** An idle worker sends none. If it has another address to go to, it checks that its node still answers. */
  async #beat({ isNeeded }: { readonly isNeeded: boolean }): Promise<void> {
    const { holdings, endpoint, intervalMs } = this.#start;
    const { all, told } = this.#lostPolls;
    const isReceiving = hasTransfer(holdings);
    const heartbeat = { ...readHoldings(holdings), state: this.#state };
    const isIdle = !isNeeded && !isReceiving && heartbeat.held.length === 0 && told === all;
    const lists = this.#listsOf(heartbeat.held);
    if (isIdle && endpoint.urls.length === 1) return;
    try {
      const fields = isIdle ? "" : `,"heartbeat":${JSON.stringify(heartbeat)}`;
      const reports = lists.length === 0 ? "" : `,"reports":[${lists.map(({ text }) => text)}]`;
      const [{ turn }, sentAtMs] = [this.#connection, CLOCK.monotonicMs()];
      const { stop, verdicts, waitedMs } = await this.#connection.send(
        fields + reports,
        intervalMs + SLACK_MS,
      ).answer;
      if (endpoint.urls.length > 1 && this.#state === undefined) {
        this.#slowLink.note(turn, CLOCK.monotonicMs() - sentAtMs - waitedMs);
      }
      lists.forEach(({ list }, at) => {
        const isTold = verdicts[at]?.verdict !== "retry" && this.#begun.get(list.token) === list;
        if (isTold) this.#begun.delete(list.token);
      });
      this.#lostPolls.told = Math.max(this.#lostPolls.told, all);
      if (stop.length > 0) this.#post({ kind: "stop", orders: stop });
    } catch (error) {
      this.#post({ kind: "failed", problem: (error as Error).message });
    }
  }

  /** The lists for the next heartbeat, with their reports. Those of ended attempts are dropped. */
  #listsOf(held: readonly string[]): { list: BegunList; text: string }[] {
    if (this.#begun.size === 0) return [];
    const tokens = new Set(held);
    const taken = [];
    let chars = 0;
    for (const [token, list] of this.#begun) {
      if (!tokens.has(token)) this.#begun.delete(token);
      else if (chars < REPORTS_CHARS_MAX && taken.length < REPORTS_MAX) {
        const text = JSON.stringify({ token, seq: list.seq, kind: "begun", steps: aged(list) });
        chars += text.length;
        taken.push({ list, text });
      }
    }
    return taken;
  }

  #post(message: FromThread): void {
    parentPort!.postMessage([this.#start.endpoint.id, message]);
  }
}

const senders = new Map<string, Sender>();

parentPort!.on("message", ([id, message]: [string, ToThread]) => {
  if (message.kind === "start") senders.set(id, new Sender(message));
  else senders.get(id)?.receive(message);
  if (message.kind === "stopped") senders.delete(id);
});
