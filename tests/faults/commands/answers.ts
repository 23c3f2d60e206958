/**
 * Answers: sends a command, and checks that it does what its preview and its answer say, and nothing else.
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import type { Command } from "./commands.ts";
import { type Interval, itemsOf, type Promises } from "./promises.ts";
import { expect, heldUndosOf, isOpen, type Job, type Scene } from "./scene.ts";
import type { Fault, Json } from "./site.ts";

const REPLACES = /replaced|debounced|throttled/;

/** What the answers to a command say together. */
interface Told {
  /** Some request has had no clear answer. */
  isUnknown: boolean;
  asOf?: string | undefined;
  done: number;
  /** Those of `done` that a purge has refused to delete, with the reason that it has cancelled them. */
  kept: number;
  refused: number;
  undos: number;
  readonly starts: Set<string>;
  /** The job that a submission has replaced. */
  replaced?: string | undefined;
  readonly warnings: string[];
}

interface Effects {
  readonly starts?: readonly string[];
  readonly undos?: readonly { readonly count?: number }[];
}

interface Answer extends Effects {
  readonly id?: string;
  readonly done?: number;
  readonly refused?: number;
  readonly refusals?: readonly { readonly reason: string; readonly count: number }[];
  readonly warnings?: readonly string[];
  readonly preview?: Effects & { readonly total: number };
  readonly cursor?: string | null;
  readonly asOf?: string;
}

/** Returns whether the node has taken it. A command that meets a fault is sent again if its outcome is unknown. */
export async function apply(
  scene: Scene,
  promises: Promises,
  { command, fault }: { readonly command: Command; readonly fault?: Fault | undefined },
): Promise<boolean> {
  const { body, targets, may } = command;
  const preview = body?.ids ?? body?.all ? await dryRun(scene, command) : undefined;
  if (preview) await scene.site.pass(5);
  const askedMs = scene.site.nowMs;
  if (fault) scene.site.plan(fault);
  const told = await sendAll(
    scene,
    preview ? { ...command, body: { ...body, asOf: preview.asOf } } : command,
  );
  if (fault) await scene.site.heal();
  expect(fault || !told.isUnknown, "request", "a healthy node gave no answer");
  const isDone = told.done > 0 || told.isUnknown;
  if (isDone && (may?.includes("hurry") || command.delayMs)) {
    for (const { id } of targets) scene.times.delete(id);
  }
  const warnings = [...told.warnings, ...preview?.warnings ?? []].join();
  const isWarned = /without waiting for its parents/.test(warnings);
  const wouldWarn = fault && told.isUnknown && mayOverride(command);
  if (isDone && command.detaches || isWarned || wouldWarn) scene.hasParent = false;
  const interval = await promises.check(isDone || fault ? may : [], { replaced: told.replaced });
  if (told.done > 0 && command.delayMs) scene.times.set(targets[0]!.id, askedMs + command.delayMs);
  if (told.done > 0) checkFields(command, interval);
  if (told.done > 0 && command.item) {
    const isKept = scene.jobs.some((job) => itemsOf(job).includes(command.item!));
    expect(isKept, "items", `${command.item} is in no list`);
  }
  if (told.isUnknown) {
    const again = body?.all ? { ...command, targets: scene.jobs } : command;
    return await apply(scene, promises, { command: again });
  }
  const changed = changesOf(interval).filter((id) => !hasComeDue(id, interval, askedMs));
  // While a fault lasts, jobs also move on by themselves.
  if (fault) return true;
  expect(isDone || changed.length === 0, "refused", `the command has changed ${changed}`);
  if (may === undefined) {
    const moved = changesOf(interval, ({ state, runAt }) => ({ state, runAt }));
    expect(moved.length === 0, "side effect", `the command has moved ${moved}`);
  }
  if (preview) checkPreview(command, { preview, told }, interval);
  if (command.line.endsWith("/purge")) checkPurge(command, told, interval);
  return isDone;
}

/** Whether this job, or the one that made it, has started because its own time came after `sinceMs`. */
function hasComeDue(id: string, { before, starts }: Interval, sinceMs: number): boolean {
  return starts.some((start) => {
    const dueMs = Date.parse(before.get(start.id)?.runAt ?? "");
    return sinceMs <= dueMs && dueMs <= start.atMs && `${id}/`.startsWith(`${start.id}/`);
  });
}

function mayOverride({ line, body }: Command): boolean {
  return /^POST \/job\/.*\/(run|purge)$/.test(line) || body?.delay === 0;
}

async function dryRun(scene: Scene, command: Command): Promise<Told> {
  return await sendAll(scene, { ...command, body: { ...command.body, dryRun: true } });
}

async function sendAll(scene: Scene, { line, body }: Command): Promise<Told> {
  const told: Told = {
    isUnknown: false,
    done: 0,
    kept: 0,
    refused: 0,
    undos: 0,
    starts: new Set(),
    warnings: [],
  };
  for (let next: Json = {};;) {
    const { status, headers, body: json } = await scene.send(line, body && { ...body, ...next });
    const answer: Answer = json;
    const { starts = [], undos = [] } = { ...answer, ...answer.preview };
    told.isUnknown ||= status >= 500;
    const kept = (answer.refusals ?? []).filter(({ reason }) =>
      reason.includes("cancelled, but not deleted")
    )
      .reduce((sum, { count }) => sum + count, 0);
    told.kept += kept;
    told.done += kept + (answer.preview?.total ?? answer.done ?? Number(status < 300));
    told.refused += (answer.refused ?? 0) - kept;
    for (const { count = 0 } of undos) told.undos += count;
    for (const id of starts) told.starts.add(id);
    told.warnings.push(...answer.warnings ?? []);
    told.asOf ??= answer.asOf;
    if (REPLACES.test(headers?.get("deduplicated") ?? "")) told.replaced = answer.id;
    if (!answer.cursor) return told;
    next = { cursor: answer.cursor, asOf: answer.asOf };
    // The node acts on one batch before the next one arrives.
    if (!body?.dryRun) await scene.site.pass(100);
  }
}

/** The jobs that have come, gone or changed. A held job is left out, because it tries again by itself. */
function changesOf(
  { before, after }: Interval,
  partOf: (job: Job) => unknown = ({ waiting: _, version: __, ...rest }) => rest,
): string[] {
  return [...new Set([...before.keys(), ...after.keys()])].filter((id) => {
    const [old, job] = [before.get(id), after.get(id)];
    return !old || !job || !old.heldSince && !isDeepStrictEqual(partOf(old), partOf(job));
  });
}

function checkFields({ shows = {}, targets }: Command, { after }: Interval): void {
  for (const [field, value] of Object.entries(shows)) {
    const job = after.get(targets[0]!.id);
    expect(
      isDeepStrictEqual(job?.[field], value),
      "answer",
      `${field} is ${JSON.stringify(job?.[field])}`,
    );
  }
}

/** How many undos have become due: those that have begun or wait for their job's turn, less those that waited before. */
function newUndos({ before, after }: Interval): number {
  const held = (jobs: Interval["after"]) =>
    [...jobs.values()].reduce((sum, job) => sum + heldUndosOf(job), 0);
  const begun = [...after.values()].filter(({ id, payload }) =>
    payload.role === "refund" && !before.has(id)
  );
  return begun.length + held(after) - held(before);
}

function checkPreview(
  { line, targets }: Command,
  { preview, told }: Record<"preview" | "told", Told>,
  interval: Interval,
): void {
  const counts = ({ done, refused }: Told) => `${done} done and ${refused} refused`;
  // The manual says that counts leave out the jobs that have moved on since an earlier batch.
  const hasMovedOn = targets.length > 1 &&
    (interval.starts.length > 0 || targets.some((job) => job.submittedBy));
  expect(
    hasMovedOn || counts(preview) === counts(told),
    "preview",
    `the dry run said ${counts(preview)}, and the answer ${counts(told)}`,
  );
  if (!/cancel|purge/.test(line)) return;
  const undone = newUndos(interval);
  // A parent that gets the error of its child is named, but nobody knows whether it will fail.
  const hasBegun = interval.starts.some(({ payload }) => payload.role === "subject");
  expect(
    undone === preview.undos ||
      hasBegun && line.endsWith("cancel"),
    "undos",
    `the dry run named ${preview.undos} undos, and ${undone} became due`,
  );
  expect(
    isDeepStrictEqual(preview.starts, told.starts),
    "preview",
    "it has named other starts than the answer",
  );
}

function checkPurge(
  { body, targets }: Command,
  told: Told,
  { before, after, starts }: Interval,
): void {
  const gone = targets.filter(({ id }) => before.has(id) && !after.has(id));
  // A cancelled job stays for its undos, or for its ordinary flow.
  const kept = targets.filter(({ id }) =>
    isOpen(before.get(id)) &&
    (after.get(id)?.undos.length ||
      id.startsWith("f/") && after.get(id)?.state === "cancelled")
  );
  expect(
    gone.length >= told.done - told.kept && gone.length + kept.length >= told.done,
    "answer",
    `only ${gone.length} of ${told.done} are gone`,
  );
  for (const { id, state } of body?.queued ? targets.filter(isOpen) : []) {
    if (state === "running") continue;
    expect(!starts.some((one) => one.id === id), "selected", `the purge has started ${id}`);
  }
  for (const job of after.values()) {
    const isReleased = before.get(job.id)?.upfront?.waiting && !job.upfront?.waiting &&
      job.state !== "cancelled";
    expect(!isReleased, "unnamed", `the purge has released ${job.id}`);
  }
}
