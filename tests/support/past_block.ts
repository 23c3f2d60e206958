/**
 * PastBlock: the retry that a refusal names for a `catch` or `finally` block that has undone nothing.
 * @module
 */

/** Undefined: it is another refusal. `id` is absent if the way is a retry of the same job. */
export function wayPastBlockOf(refusal = "") {
  const way = /retry (?:the job (\S+)|it) with --from-step (".*?") --only-failed\. Otherwise/;
  const [, id, step] = way.exec(refusal) ?? [];
  if (step === undefined) return undefined;
  return { id, body: { fromStep: JSON.parse(step) as string, onlyFailed: true } };
}
