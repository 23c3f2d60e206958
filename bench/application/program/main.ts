/**
 * The application: `node main.mjs SIDE ADDRESS`. It answers the benchmark's requests, as a producer or as a worker.
 *
 * @module
 */
import process from "node:process";
import { serveRequests } from "../../harness/process.ts";
import {
  prepareRow,
  type RowRound,
  type RowSide,
  serveRows,
} from "../../width/program/requests.ts";
import { agenda } from "./agenda.ts";
import { beeQueue } from "./bee_queue.ts";
import { bullmq, orreryBullmq } from "./bullmq.ts";
import {
  addAll,
  type CaseName,
  CASES,
  fill,
  PAYLOAD,
  startLags,
  type Timed,
  untilCompleted,
} from "./cases.ts";
import { type EventRound, handleEvents, prepareEvents, untilHandled } from "./events.ts";
import { prepareRound, type Shape, startWorkers, takeWaits } from "./fleet.ts";
import { graphileWorker } from "./graphile_worker.ts";
import { type OptionRound, prepareOption } from "./job_options.ts";
import { orrery } from "./orrery.ts";
import { pgBoss } from "./pg_boss.ts";
import type { Producer, Route, Side } from "./side.ts";
import { emitAnswers, readAnswers, type StreamRound } from "./streams.ts";

const SIDES = {
  orrery,
  bullmq,
  "orrery-bullmq": orreryBullmq,
  "bee-queue": beeQueue,
  "graphile-worker": graphileWorker,
  "pg-boss": pgBoss,
  agenda,
} satisfies Record<string, Side>;

export type SideName = keyof typeof SIDES;

const [side, address] = process.argv.slice(2) as [SideName, string];
let producer: Promise<Producer> | undefined;
let timed: Timed | undefined;
let stopWorker: (() => Promise<unknown>) | undefined;

const queue = () => producer ??= SIDES[side].connect(address);

const REQUESTS = {
  work: async () => void (stopWorker = await SIDES[side].work(address)),
  rest: async () => void await stopWorker?.(),
  setPaused: async (paused: boolean) => void await (await queue()).setPaused!(paused),
  prepare: async (name: CaseName, jobs: number) =>
    void (timed = await CASES[name](await queue(), jobs)),
  prepareOption: async (round: OptionRound) =>
    void ([timed, stopWorker] = await prepareOption(address, round)),
  prepareEvents: async (round: EventRound) => void (timed = await prepareEvents(address, round)),
  handleEvents: (side: EventRound["side"]) => handleEvents(side, address),
  untilHandled,
  emitAnswers: () => emitAnswers(address),
  readAnswers: (round: StreamRound) => readAnswers(address, round),
  serveRows: (side: RowSide) => serveRows(side, address),
  prepareRow: async (round: RowRound) => void (timed = await prepareRow(address, round)),
  run: () => timed!(),
  fill: async (jobs: number, queues: number) => fill(await queue(), jobs, queues),
  untilCompleted: async (jobs: number, everyMs: number) =>
    untilCompleted(await queue(), jobs, everyMs),
  startLags: async (jobs: number, inMs: number, overMs: number) =>
    startLags(await queue(), jobs, inMs, overMs),
  join: (shape: Shape, part: number) => startWorkers(SIDES[side], { address, shape, part }),
  prepareRound: async (shape: Shape) => void (timed = await prepareRound(await queue(), shape)),
  waits: () => Promise.resolve(takeWaits()),
  submit: async (routes: readonly Route[]) =>
    addAll(await queue(), routes.length, (at) => ({ ...routes[at], payload: PAYLOAD })),
  completed: async () => (await queue()).completed(),
};

export type Requests = typeof REQUESTS;

await serveRequests((request) => {
  const [name, ...args] = request as [keyof Requests, ...unknown[]];
  return (REQUESTS[name] as (...args: unknown[]) => Promise<unknown>)(...args);
});
process.exit();
