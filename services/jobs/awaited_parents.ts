/**
 * AwaitedParents: keeps an amendment with `awaitParents` from closing a circle of jobs that would wait for each other.
 *
 * Intuition: a circle is possible only where the flows' dependencies form one, through jobs that are still free to run.
 * Those jobs could be amended at the same time. So each gets a new version, if it is still as it was read, and the job is
 * amended only in its own new version. Of two amendments that race, at least one so has to look again. The versions are
 * made in the order of the ids, so usually only one does.
 * @module
 */
import { HAS_CHANGED } from "../../actors/job/commands/amend.ts";
import type { OnBehalfOf } from "../../actors/job/messages.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import { mustPark } from "../../actors/job/upfront.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { circlesThrough } from "../flows/crossed_flows.ts";
import { named } from "../flows/taken_ids.ts";
import { readEach } from "./read_each.ts";
import type { CommandOutcome } from "./requests.ts";

const TRIES_MAX = 20;

type System = Pick<ActorSystem, "read" | "readAll">;

interface Request {
  readonly id: ActorId;
  readonly onBehalfOf?: OnBehalfOf | undefined;
  /** Sends the amendment. */
  readonly amend: (ifVersion?: number) => Promise<CommandOutcome>;
  /** Sends one that changes nothing but the version. */
  readonly touch: (id: ActorId, ifVersion: number) => Promise<CommandOutcome>;
}

/** Rejects with `Fault`. */
export async function amendOutsideCircles(
  system: System,
  request: Request,
): Promise<CommandOutcome> {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const outcome = await tryAmend(system, request);
    if (outcome !== undefined) return outcome;
  }
  return { kind: "busy" };
}

/** Undefined: a job has changed since it was read. */
async function tryAmend(
  system: System,
  { id, onBehalfOf = {}, amend, touch }: Request,
): Promise<CommandOutcome | undefined> {
  const job = ownJob(await system.read(id), onBehalfOf);
  if (job === undefined || job.finishedAtMs !== null || mustPark(job)) return await amend();
  const { closed, free } = await circlesThrough(system, id);
  if (closed !== undefined) {
    const names: string[] = [];
    for await (const one of readEach(system, closed)) {
      names.push(ownJob(one, onBehalfOf) ? one.id : "one in another namespace");
    }
    const why = `through the dependencies of their flows, the jobs ${named(names)} would wait ` +
      "for each other: remove one of those dependencies first";
    return { kind: "refused", state: job.state, why };
  }
  let ifVersion: number | undefined;
  for (const one of free.toSorted((left, right) => left.id < right.id ? -1 : 1)) {
    const touched = await touch(one.id, one.version);
    if (!("record" in touched)) return undefined;
    if (one.id === id) ifVersion = touched.record.version;
  }
  const outcome = await amend(ifVersion);
  return outcome.kind === "refused" && outcome.why === HAS_CHANGED ? undefined : outcome;
}
