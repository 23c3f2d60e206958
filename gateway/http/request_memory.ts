/**
 * RequestMemory: what one request holds of the node's memory budget, in the name of its key.
 *
 * Invariants: http.RM1. A small request with a small answer claims nothing, so it never waits: that covers ordinary
 * jobs, heartbeats and probes. http.RM2. A body is claimed before it is read, and a page before it is fetched.
 * http.RM3. Nothing is held while a client does nothing, beyond a time limit (body.ts, paced_answer.ts).
 * @module
 */
import {
  type Claim,
  type ClaimKind,
  type MemoryBudget,
  SMALL_BYTES,
} from "../../runtime/memory/budget.ts";
import { MEMORY_WAIT_MS } from "../limits.ts";
import { Problem } from "./problem.ts";

export const NO_MEMORY = new Problem(
  "overloaded",
  "the node has no memory free for this request, or the key has used up its share; nothing was " +
    "accepted. Send fewer large requests at once, or raise node.memoryBudgetMiB",
);

/** The kinds of claims for a route's bodies and for its answers. */
export interface MemoryKinds {
  readonly body: ClaimKind;
  readonly answer: ClaimKind;
}

const USUAL: MemoryKinds = { body: "bodies", answer: "answers" };

/** One per request. */
export class RequestMemory {
  #body: Claim | undefined;
  #values: Claim | undefined;
  #answer: Claim | undefined;

  constructor(
    private readonly budget: MemoryBudget,
    private readonly key: string,
    private readonly kinds: MemoryKinds = USUAL,
  ) {}

  /** For the body, and for what is made of it. */
  get body(): Claim {
    return this.#body ??= this.budget.claim(this.key, this.kinds.body);
  }

  /** For the answer, and for what it is made of. */
  get answer(): Claim {
    return this.#answer ??= this.budget.claim(this.key, this.kinds.answer);
  }

  /** Waits for room for a body; false: none came in time (http.RM1). */
  roomForBody(bytes: number): boolean | Promise<boolean> {
    return bytes <= SMALL_BYTES || this.body.wait(bytes, MEMORY_WAIT_MS);
  }

  /** The same for what is made of it, where that is much more. */
  roomForValues(bytes: number): boolean | Promise<boolean> {
    this.#values ??= this.budget.claim(this.key, "values");
    return this.#values.wait(bytes, MEMORY_WAIT_MS);
  }

  /** The same for an answer. */
  roomForAnswer(bytes: number, waitMs = MEMORY_WAIT_MS): boolean | Promise<boolean> {
    return bytes <= SMALL_BYTES || this.answer.wait(bytes, waitMs);
  }

  /** Hands the answer's claim to whoever sends it: `release` no longer ends it. */
  takeAnswer(): Claim {
    const { answer } = this;
    this.#answer = undefined;
    return answer;
  }

  release(): void {
    this.#body?.release();
    this.#values?.release();
    this.#answer?.release();
  }
}
