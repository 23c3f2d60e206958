/**
 * ThreadService: the thread's side of the protocol: opens the engine, answers requests with it, and replaces a broken
 * one.
 * @module
 */
import { Fault } from "../../fault.ts";
import type { FenceTable } from "../fence_table.ts";
import type { FoundPage, WriteOutcome } from "../port.ts";
import type { Snapshot } from "../../snapshot.ts";
import type { DatabaseOptions } from "./engine/database.ts";
import { Engine } from "./engine/engine.ts";
import {
  type EngineOp,
  type Flat,
  type Op,
  packError,
  packOutcomes,
  packSnapshots,
  type ThreadCall,
  unpackWrites,
} from "./protocol.ts";

/** Opens an engine; the second argument comes from the broken one that it replaces. */
export type OpenEngine = (options: DatabaseOptions, before?: FenceTable) => Engine;

export class ThreadService {
  readonly #openEngine: OpenEngine;
  #options: DatabaseOptions | undefined;
  #engine: Engine | undefined;
  #applied = 0;

  constructor(openEngine: OpenEngine = (options, before) => new Engine(options, before)) {
    this.#openEngine = openEngine;
  }

  /** Writes since the start. */
  get applied(): number {
    return this.#applied;
  }

  /** Runs one call; synchronous, may block on the disk. */
  readonly call: ThreadCall = (op, argument) => {
    try {
      return this.#serve(op, argument);
    } catch (error) {
      throw packError(error);
    }
  };

  #serve(op: Op, argument: unknown): unknown {
    if (op === "open") {
      this.#options = argument as DatabaseOptions;
      this.#engine = this.#openEngine(this.#options);
      return null;
    }
    if (op === "close") {
      this.#options = undefined;
      this.#engine?.close();
      return null;
    }
    const engine = this.#sound(op);
    if (op === "apply") {
      const outcomes = perform(engine, op, unpackWrites(argument as Flat)) as WriteOutcome[];
      this.#applied += outcomes.length;
      return packOutcomes(outcomes);
    }
    const value = perform(engine, op, argument);
    if (op === "load" || op === "loadIndex" || op === "loadSmall") {
      return packSnapshots(value as (Snapshot | undefined)[]);
    }
    if (op !== "find") return value;
    const { snapshots, cursor } = value as FoundPage;
    return { snapshots: packSnapshots(snapshots), cursor };
  }

  /** The engine, reopened if it broke: later reads see what a restart would see. */
  #sound(op: Op): Engine {
    const { ownership } = this.#engine ?? {};
    if (this.#options === undefined || ownership === undefined) {
      throw new Fault(`store.${op}`, "unavailable", { message: "the store is closed" });
    }
    if (this.#engine?.broken) {
      closeQuietly(this.#engine);
      this.#engine = this.#openEngine(this.#options, ownership);
    }
    return this.#engine as Engine;
  }
}

function perform(engine: Engine, op: EngineOp, argument: unknown): unknown {
  return (engine[op] as (argument: unknown) => unknown).call(engine, argument);
}

/** Closing a broken connection may fail, but its file is released nevertheless. */
function closeQuietly(engine: Engine): void {
  try {
    engine.close();
  } catch {
    // Nothing more can be done here: the next open reports the problem.
  }
}
