/**
 * KeyClients: submit jobs with shared keys, as the gateway does.
 * @module
 */
import { type JobSpec, RETRY_DEFAULT, SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import { sharedKeyHash } from "../../actors/unique/names_driver.ts";
import { submitOne } from "../../services/jobs/submit/lists.ts";
import { UnorderedSubmissions } from "../../services/jobs/submit/submission.ts";
import { BufferedFeed } from "../../services/events/buffered_feed.ts";
import { Fault } from "../../runtime/fault.ts";
import { IdMaker } from "../../runtime/ids.ts";
import type { Machine } from "../node/machine.ts";
import type { PlannedKeyed } from "../plans/keys.ts";
import type { Observe } from "../record/events.ts";
import type { Random } from "./random.ts";
import type { VirtualTime } from "./virtual_time.ts";
import { PLAIN_SUBMISSIONS, plainQueueCache } from "../../services/testing/wiring.ts";

export class KeyClients {
  readonly #ids: IdMaker;
  #submitted = 0;

  constructor(
    private readonly options: {
      /** The node for the next request. */
      readonly next: () => Machine;
      readonly time: Pick<VirtualTime, "nowMs">;
      readonly observe: Observe;
      readonly random: Random;
    },
  ) {
    const { random } = options;
    this.#ids = new IdMaker((count) =>
      Uint8Array.from({ length: count }, () => random.int(0, 255))
    );
  }

  /** Submits once; a lost request is not repeated. */
  submit({ gate, name, hasId }: PlannedKeyed): void {
    const { next, time, observe } = this.options;
    const { process, wall } = next();
    const sentAtMs = time.nowMs;
    const payload = String(++this.#submitted);
    process?.life.enter(async () => {
      const { system, clock } = process;
      const deps = {
        ...PLAIN_SUBMISSIONS,
        system,
        clock,
        ids: this.#ids,
        feed: new BufferedFeed({ boot: process.boot }),
        queues: plainQueueCache(),
      };
      try {
        const outcome = await submitOne(new UnorderedSubmissions(deps), {
          spec: specOf({ name, payload }, wall.nowMs()),
          naming: {
            kind: "gated",
            gate,
            ...(hasId && { id: `${sharedKeyHash(gate)}.${payload}` }),
          },
        });
        if (process.life.dead) return;
        const id = "record" in outcome ? outcome.record.id : null;
        observe({ kind: "keyed", gate, sentAtMs, payload, outcome: outcome.kind, job: id });
      } catch (error) {
        if (!(error instanceof Fault)) throw error;
      }
    });
  }
}

function specOf(
  { name, payload }: { readonly name: string; readonly payload: string },
  nowMs: number,
): JobSpec {
  return {
    ...SPEC_DEFAULTS,
    name,
    payload,
    runAtMs: nowMs,
    retry: { ...RETRY_DEFAULT, attempts: 2, baseMs: 100 },
  };
}
