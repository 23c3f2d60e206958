/**
 * Parked jobs: due jobs whose handler is not loaded wait, without wake-ups, until it is.
 *
 * Invariant: dispatch.Z1. After the handlers were (re)loaded, every parked job of every loaded handler is notified.
 * @module
 */
import { findPages } from "../../runtime/actor/find_driver.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { STORE_RETRY_MAX_MS } from "../../runtime/limits.ts";
import type { FindQuery } from "../../runtime/store/port.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { JOB_KIND, label, LABEL_PARKED } from "../job/codec.ts";
import type { JobMessage } from "../job/messages.ts";

export interface UnparkOptions {
  readonly clock: Clock;
  readonly system: Pick<ActorSystem, "find">;
  readonly signal: (
    id: ActorId,
    message: JobMessage,
    settle: (settled: { readonly kind: string }) => void,
  ) => void;
}

/** Notifies the parked jobs of these handlers (dispatch.Z1); returns how many there were. */
export async function unpark(names: readonly string[], options: UnparkOptions): Promise<number> {
  const find = (query: FindQuery) => findWithRetries(query, options);
  let notified = 0;
  for (const name of names) {
    const labels = [LABEL_PARKED, label.name(name)];
    for await (const page of findPages({ find }, { kind: JOB_KIND, labels })) {
      await Promise.all(page.map(({ id }) => sendHandlerKnown(id, options)));
      notified += page.length;
    }
  }
  return notified;
}

/** Resolves when the job has handled the message: a node that is starting does not own it yet (dispatch.Z1). */
function sendHandlerKnown(id: ActorId, options: UnparkOptions): Promise<void> {
  return new Promise((notified) => {
    const attempt = () =>
      options.signal(id, { kind: "handler-known" }, ({ kind }) => {
        if (kind === "busy" || kind === "unknown") options.clock.after(STORE_RETRY_MAX_MS, attempt);
        else notified();
      });
    attempt();
  });
}

async function findWithRetries(query: FindQuery, options: UnparkOptions) {
  while (true) {
    try {
      return await options.system.find(query);
    } catch {
      await new Promise<void>((resume) => options.clock.after(STORE_RETRY_MAX_MS, resume));
    }
  }
}
