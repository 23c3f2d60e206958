/**
 * Breaks: what this version lacks of the previous release's surface on purpose. docs/upgrades.md has users' steps.
 * @module
 */
import assert from "node:assert/strict";
import { PREVIOUS_RELEASE } from "../../runtime/version_order.ts";
import { readKept } from "./kept.ts";
import { lost, type Shape } from "./shape.ts";

const INTENDED: Readonly<Record<string, readonly RegExp[]>> = {
  routes: [
    // A purge cancels its dependents, and starts none.
    / › cancelDependents: is gone$/,
    /^POST \/job\/\{id\}\/purge › .*starts: is gone$/,
    // Counts refuse the filters that they warned of.
    /^GET \/jobs\/counts › .*warnings: is gone$/,
    // A trigger refuses the overlap that it warned of.
    /^POST \/schedule\/\{id\}\/trigger › .*warnings: is gone$/,
    // Nothing is refused because of an older node, which was these routes' only conflict.
    / › needsVersion: /,
    /^(DELETE \/job\/\{id\}\/signal\/\{name\}|POST \/queues\/(pause|resume)) › 409: is gone$/,
    / › (submitChanged: is gone$|effect: was "submitted-changed")/,
  ],
  graph: [
    /^BulkError › needsVersion: is gone$/,
    /^Triggered › warnings: is gone$/,
    / › \((submitChanged|cancelDependents)\): is gone$/,
  ],
  commands: [/ › \(--(submit-changed|cancel-dependents|keep-time)\): is gone$/],
  start: [/^deno task test:(all-releases|released): is gone$/],
  configuration: [
    / › (keepRequireTls|dropRemovedRetry|freshIdempotencyKeys|strictSignalKeys): is gone$/,
    / › (progressResetsPostponements|stepsRestartTimeout): is gone$/,
    /^\(cluster.json\) › (inherit|schedules › flowDeadlinesFromFire): is gone$/,
    / › defaults: was "0\.[89]"/,
    / › strictStorage: is gone$/,
    / › store › (replicas: is gone|durability › =: was "local", is "auto")$/,
    // Without these fields, a password needs TLS.
    / › (channels › \* › requireTls|connections › \* › tls) › =: is gone$/,
    / › connections › \* › tls: was , is nothing \| null \| object$/,
    / › handlers › dropLateResults: was boolean/,
    / › handlers › strict(: was boolean| › =: was false)/,
    / › perKey › inherit › =: was false, is true$/,
    / › pauseUndeclared( › =)?: was "never"/,
  ],
  imports: [
    / › stepsRestartTimeout: is gone$/,
    / › cancels?Dependents: is gone$/,
    /^node.ts › .* › purge › .* › starts: is gone$/,
    / › replacedAtMs: is gone$/,
    / › keeps?Time: is gone$/,
    / › JobCounts › type › warnings: is gone$/,
    / › needsVersion: /,
    / › defaults: was "0\.[89]"/,
    / › (submits?Changed: is gone$|effect: was "submitted-changed")/,
    // The inner types of a node, which had the removed settings and the state of older nodes.
    /^node.ts › .* › config › (guessesProgress|inherit): is gone$/,
    /^node.ts › .* › dropLateResults: is gone$/,
    /^node.ts › .* › forgivenPostponements: is gone$/,
    /^node.ts › .* › (hasOlderNodes|lacksMaxFailures|isStrictByDefault|keyedWaits): is gone$/,
    / › Schedules › type › trigger › .*warnings: is gone$/,
    // Those that only fed warnings.
    /^node.ts › .* › (laterTags?|mixed|placeWarning|listWarnings|beside|undo › step|job › step|isAhead): is gone$/,
  ],
  names: [
    // It told of fields in a query that were ignored.
    /^headers › warning: is gone$/,
    /^log › (config\.deferred|declaration\.(deadline-ignored|key-not-required)): is gone$/,
    /^log › (job\.key-(blocked|unordered)|job\.signals-unread|worker\.defaults): is gone$/,
    /^log › (declaration\.mixed-collect|(flow|schedule)\.late|queue\.weight-limited): is gone$/,
    /^log › job\.(limit-passed|completed-late|deadline-exceeded|items-expired|key-freed|overtaken): is gone$/,
    /^log › job\.place-(among-keys|lapsed|lost): is gone$/,
  ],
  go: [
    /^WorkerOptions › (No)?StepsRestartTimeout: is gone$/,
    /^RetryOptions › (SubmitChanged|KeepTime): is gone$/,
  ],
  python: [
    / › purge › \(cancel_dependents\): is gone$/,
    / › retry › \((submit_changed|keep_time)\): is gone$/,
    /^\w*(Task|Handler) › strict: is gone$/,
    / › \((progress_resets_postponements|steps_restart_timeout|exit_when_refused|reserve_step_keywords|on_commit)\): is gone$/,
    / › \((fresh_idempotency_keys|inherit_concurrency_key|inherit_retry|strict_signal_keys)\): is gone$/,
  ],
};

/** Fails for each break in this kind of surface that isn't listed, and for each listed one that doesn't occur. */
export async function assertOnlyIntendedBreaks(kind: string, now: Shape): Promise<void> {
  const intended = INTENDED[kind] ?? [];
  const lines = lost(await readKept(PREVIOUS_RELEASE, kind), now);
  assert.deepEqual(lines.filter((line) => !intended.some((one) => one.test(line))), []);
  for (const one of intended) assert.ok(lines.some((line) => one.test(line)), `needless: ${one}`);
}
