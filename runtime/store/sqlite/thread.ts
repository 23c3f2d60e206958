/**
 * The thread that SQLite's blocking calls run in. It imports little besides the engine, because every import slows the
 * start of every node.
 * @module
 */
import { exposedHeap } from "../../memory/heap_driver.ts";
import { collectWhenIdle } from "../../memory/idle_heap.ts";
import { systemClock } from "../../system/system_clock.ts";
import { expose } from "./deps.ts";
import { ThreadService } from "./thread_service.ts";

const service = new ThreadService();
collectWhenIdle(systemClock, { worked: () => service.applied, heap: exposedHeap() });
expose(service.call);
