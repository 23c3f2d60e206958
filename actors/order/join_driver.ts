/**
 * Join: tells an ordered key of stored jobs that are held for it, in their order. Only a job's first place counts, so
 * this may be repeated.
 * @module
 */
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Fault } from "../../runtime/fault.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { hasKey, type Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { UnreadableRecord } from "../../runtime/unreadable.ts";
import { isBlockedBy } from "../job/blockers.ts";
import { decodeJob } from "../job/codec.ts";
import { isTold } from "../outbox/outbox.ts";
import { draftOfOrderedKey, ORDERED_KEY_KIND, type OrderedKeyMessage } from "./behaviour.ts";
import { ORDER_OUTBOX } from "./outbox.ts";
import type { Place } from "./page.ts";
import { keyIdOf } from "./turns.ts";

/** How long a caller waits for a key whose node has died, and how often it asks, ms. */
const JOIN_MS_MAX = 8_000;
const JOIN_PAUSE_MS = 100;

interface Deps {
  readonly system: Pick<ActorSystem, "ref" | "create">;
  readonly clock: Pick<Clock, "after" | "wallMs">;
}

/** Rejects with `Fault` if the key can't be reached. */
export async function joinKey(
  { system, clock }: Deps,
  key: ActorId,
  join: readonly Place[],
): Promise<void> {
  if (join.length === 0) return;
  const ref = system.ref<OrderedKeyMessage, never>(ORDERED_KEY_KIND, key);
  for (const untilMs = clock.wallMs() + JOIN_MS_MAX; clock.wallMs() < untilMs;) {
    const asked = await ref.ask({ kind: "news", news: [{ join }] });
    const { kind } = asked;
    if (kind === "replied") return;
    if (kind === "crashed" && asked.unreadable) throw new UnreadableRecord(key, "an ordered key");
    // The message creates a missing key, unless the store refuses it.
    if (kind !== "missing") await delay(JOIN_PAUSE_MS, { clock });
    else await system.create({ ...draftOfOrderedKey(key, clock.wallMs()), needsRoom: false });
  }
  throw unreached();
}

/** Resolves when the places of this outbox entry are in their keys (order.RV2). Rejects with `Fault`. */
export async function awaitJoins(
  { system, clock }: Pick<Deps, "clock"> & { readonly system: Pick<ActorSystem, "read"> },
  entry: ActorId,
): Promise<void> {
  const untilMs = clock.wallMs() + JOIN_MS_MAX;
  for (let pauseMs = 2; !isTold(ORDER_OUTBOX, await system.read(entry)); pauseMs *= 2) {
    if (clock.wallMs() >= untilMs) throw unreached();
    await delay(Math.min(pauseMs, JOIN_PAUSE_MS), { clock });
  }
}

function unreached(): Fault {
  return new Fault("job.submit", "timeout", { message: "the ordered key could not be reached" });
}

/** Joins those of these jobs that are held, whatever their keys. */
export async function joinKeys(deps: Deps, jobs: readonly Snapshot[]): Promise<void> {
  const places = new Map<ActorId, Place[]>();
  for (const stored of jobs.filter(({ index }) => hasKey(index.lane))) {
    const job = decodeJob(stored);
    if (!isBlockedBy(job, "turn")) continue;
    const key = keyIdOf(job.spec);
    places.set(key, [...places.get(key) ?? [], [stored.id, job.turn!.ticket]]);
  }
  await Promise.all(Array.from(places, ([key, join]) =>
    joinKey(deps, key, join).catch((error) => {
      // Such a key must not hold back the jobs of other keys. Its own jobs still have their outbox entries.
      if (!(error instanceof UnreadableRecord)) throw error;
    })));
}
