import assert from "node:assert/strict";
import { actorId } from "../../../runtime/ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import { OutboxDriver } from "../../outbox/outbox_driver.ts";
import { draftOfJob, encodeJob, JOB_KIND, newJob } from "../codec.ts";
import type { JobMessage } from "../messages.ts";
import { type JobSpec, SPEC_DEFAULTS } from "../spec.ts";
import type { JobState } from "../state.ts";
import { ChildNewsDriver, type ChildNewsOptions } from "./outbox_driver.ts";
import { NO_WAITS } from "./state.ts";
import { NO_QUOTAS } from "../testing/wiring.ts";

const PARENT = actorId("order");
const CHILD = actorId("order/~call-1");

/** The kinds of the messages that the child gets when its parent's retry is told, and the parent is like this by then, and `later` after it. */
async function messagesOfRetry(
  patch: Partial<JobState>,
  { detached, later }: { detached?: true; later?: Partial<JobState> } = {},
): Promise<string[]> {
  const spec: JobSpec = { ...SPEC_DEFAULTS, name: "main", runAtMs: 0 };
  const call = { kind: "call", name: "render", turn: 1, sinceMs: 0, round: 0 } as const;
  const waits = { ...NO_WAITS, begun: 1, open: [{ ...call, child: CHILD, detached }] };
  const kinds: string[] = [];
  const parent = () => {
    const job = { ...newJob(spec, 0), waits, ...patch, ...(kinds.length > 0 && later) };
    return { ...draftOfJob(spec, { id: PARENT, nowMs: 0 }), ...encodeJob(job) } as Snapshot;
  };
  const told = Promise.withResolvers<void>();
  const system: ChildNewsOptions["system"] = {
    create: () => assert.fail("nothing is created"),
    readAll: () => assert.fail("no list of children is checked"),
    journal: () => assert.fail("no journal is read"),
    read: (id) => Promise.resolve(id === PARENT ? parent() : undefined),
    router: {
      send(to, { message }, settle) {
        if (to.kind === JOB_KIND) kinds.push((message as JobMessage).kind);
        const outcome = { kind: "handled", reply: { kind: "done" } } as const;
        settle(outcome);
      },
    },
  };
  const driver = new OutboxDriver(
    new ChildNewsDriver({
      system,
      quotas: NO_QUOTAS,
      passOnSignals: () => Promise.resolve(),
      settleLateJob: () => Promise.resolve(),
      listRetry: () => Promise.resolve(),
      followUp: () => Promise.resolve(),
      endLeftovers: () => Promise.resolve(),
      tellKey() {},
      nowMs: () => 0,
    })
      .route,
    {
      clock: { after: () => assert.fail("no timer is needed") },
      admission: { begin: () => true, end: () => told.resolve() },
      system,
    },
  );
  const content = { retry: { parent: PARENT, children: [CHILD] } };
  driver.perform({ kind: "tell", content, atMs: 0 }, { id: actorId("entry") });
  await told.promise;
  return kinds;
}

Deno.test("a retry that reaches a child after its parent has ended again is dropped or undone", async () => {
  const cancelled = { state: "cancelled", finishedAtMs: 5 } as const;
  assert.deepEqual(await messagesOfRetry({}), ["retry"]);
  assert.deepEqual(await messagesOfRetry(cancelled), []);
  assert.deepEqual(await messagesOfRetry({}, { later: cancelled }), ["retry", "cancel"]);
  assert.deepEqual(await messagesOfRetry(cancelled, { detached: true }), ["retry"]);
});

Deno.test("a retry leaves no child running for a parent that has continued as new", async () => {
  const continued = { run: 2, waits: NO_WAITS };
  assert.deepEqual(await messagesOfRetry(continued), []);
  assert.deepEqual(await messagesOfRetry({}, { later: continued }), ["retry", "cancel"]);
});
