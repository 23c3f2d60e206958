import assert from "node:assert/strict";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import { decodeJob, draftOfState, newJob } from "../codec.ts";
import type { JobMessage } from "../messages.ts";
import { NO_QUOTAS } from "../testing/wiring.ts";
import { SPEC_DEFAULTS } from "../spec.ts";
import type { JobState } from "../state.ts";
import { plainJobBehaviour } from "../testing/wiring.ts";
import { CHILD_OUTBOX } from "./outbox.ts";
import { ChildNewsDriver, type ChildNewsOptions } from "./outbox_driver.ts";
import { NO_WAITS } from "./state.ts";
import { isWindingDown } from "./winding_down.ts";

const PARENT = actorId("order");
const CHILD = actorId("order/~call-1");
const NOW_MS = 120_000;
const FAILED: JobState = {
  ...newJob({ ...SPEC_DEFAULTS, name: "main", runAtMs: 0, uniqueKey: "k" }, 0),
  state: "failed",
  finishedAtMs: 1,
  waits: NO_WAITS,
};
const UNDO = { name: "hold", turn: 1, try: 1, check: 0, line: 1, jobId: CHILD } as const;
const WAITS_FOR: Record<string, JobState> = {
  child: { ...FAILED, leftChildren: { ids: [CHILD], version: 1 } },
  undo: { ...FAILED, waits: { ...NO_WAITS, undos: [{ ...UNDO, state: "running" }] } },
};

for (const [what, job] of Object.entries(WAITS_FOR)) {
  Deno.test(`a deleted ${what} whose news never came holds no key (waits.WD3)`, async () => {
    let stored = draftOfState(job, PARENT) as Snapshot;
    const entries: string[] = [];
    const tell = (message: JobMessage) => {
      const context = { id: PARENT, nowMs: NOW_MS, nextVersion: 2, unique: "u" } as ReducerContext;
      const step = plainJobBehaviour().receive(decodeJob(stored), message, context);
      stored = draftOfState(step.state, PARENT) as Snapshot;
      const news = step.carries?.inserts?.filter(({ kind }) => kind === CHILD_OUTBOX.kind) ?? [];
      entries.push(...news.map(({ body }) => body));
      return step.reply;
    };
    const read = (id: ActorId) => Promise.resolve(id === PARENT ? stored : undefined);
    const system: ChildNewsOptions["system"] = {
      create: () => assert.fail("nothing is created"),
      journal: () => assert.fail("no journal is read"),
      read,
      readAll: (ids) => Promise.all(ids.map(read)),
      router: {
        send(_to, { message }, settle) {
          const outcome = { kind: "handled", reply: tell(message as JobMessage) } as const;
          settle(outcome);
        },
      },
    };
    const told: ActorId[] = [];
    const { route } = new ChildNewsDriver({
      system,
      quotas: NO_QUOTAS,
      passOnSignals: () => Promise.resolve(),
      settleLateJob: () => Promise.resolve(),
      listRetry: () => Promise.resolve(),
      followUp: () => Promise.resolve(),
      endLeftovers: () => Promise.resolve(),
      tellKey: (_key, jobId) => void told.push(jobId),
      nowMs: () => NOW_MS,
    });
    assert.ok("deliver" in route);
    // The key asks again and again.
    for (const _ of [1, 2]) tell({ kind: "observe", observer: actorId("u@unique") });
    assert.ok(isWindingDown(decodeJob(stored)));
    for (const body of entries) {
      for (const { to, item } of route.items(JSON.parse(body), { id: PARENT, atMs: NOW_MS })) {
        await route.deliver(to, [item]);
      }
    }
    assert.deepEqual([isWindingDown(decodeJob(stored)), told], [false, [PARENT]]);
  });
}
