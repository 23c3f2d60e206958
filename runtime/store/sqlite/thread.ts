/**
 * The thread that SQLite's blocking calls run in. It imports little besides the engine, because every import slows the
 * start of every node.
 * @module
 */
import { collectWhenIdle, exposedCollector } from "../../memory/idle_heap.ts";
import { systemClock } from "../../system/system_clock.ts";
import type { Request } from "./protocol.ts";
import { ThreadService } from "./thread_service.ts";

/** The part of a worker's global scope that is used here. */
interface WorkerScope {
  onmessage: ((event: MessageEvent<Request>) => void) | null;
  postMessage(message: unknown): void;
}

const scope = globalThis as unknown as WorkerScope;
const service = new ThreadService();
collectWhenIdle(systemClock, { worked: () => service.applied, collect: exposedCollector() });
scope.onmessage = (event) => scope.postMessage(service.answer(event.data));
