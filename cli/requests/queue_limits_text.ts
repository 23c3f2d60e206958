/**
 * QueueLimitsText: the limits of a queue in words.
 *
 * Invariant: cli.QL1. "Any number" and "no rate limit" are never said of jobs to which such a limit applies, be it that
 * of their queue, their key, their tenant or their namespace.
 * @module
 */

export interface RateAnswer {
  readonly limit: number;
  readonly per: string | number;
  readonly burst?: number;
}

interface LimitsAnswer {
  readonly concurrency: number | null;
  readonly rate: RateAnswer | null;
}

/** The part of a queue that is shown here. */
export interface QueueLimitsAnswer extends LimitsAnswer {
  readonly weight?: number;
  readonly perKey: LimitsAnswer & { readonly ordered?: boolean; readonly inherit?: boolean };
  readonly keys?: Readonly<Record<string, LimitsAnswer>>;
  readonly namespaceSlots?: Readonly<Record<string, number>>;
  readonly hasTenantLimits?: boolean;
}

/** Every limit on one line, but single keys only by their number. `hasKeyLines`: {@link keyLines} follow it. */
export function allLimitsText(queue: QueueLimitsAnswer, { hasKeyLines = false } = {}): string {
  const { keys = {}, namespaceSlots = {}, weight } = queue;
  const [each, count] = [keyLimits(queue), Object.keys(keys).length];
  const ofKeys = [
    ...isLimited(each) ? [`each key: ${orderText(queue)}${setText(each)}`] : [],
    ...count === 0 ? [] : [`own limits for ${count} ${count === 1 ? "key" : "keys"}`],
  ];
  const wider = [
    ...Object.entries(namespaceSlots)
      .map(([name, slots]) => `namespace ${name}: at most ${slots} at once`),
    ...queue.hasTenantLimits ? ["limits of tenants (orrery tenant limits)"] : [],
  ];
  const hasOthers = ofKeys.length + wider.length > 0;
  const own = hasOthers ? setText(queue) : wholeText(queue); // (cli.QL1)
  const text = [own, ...hasKeyLines ? [] : ofKeys, ...wider].filter((one) => one !== "")
    .join("; ") || "only the limits below";
  return weight === undefined ? text : `${text}; weight ${weight}`;
}

/** A line for each key in general, and one for each that has limits of its own. */
export function keyLines(queue: QueueLimitsAnswer): string[] {
  const { perKey, keys = {}, namespaceSlots } = queue;
  const hasWiderLimit = isLimited(queue) || namespaceSlots !== undefined || queue.hasTenantLimits;
  const text = (own?: LimitsAnswer) => {
    const limits = keyLimits(queue, own);
    const told = hasWiderLimit ? setText(limits) || "only the limits above" : wholeText(limits); // (cli.QL1)
    return `${orderText(queue)}${told}`;
  };
  return [
    `each key  ${text()}${perKey.inherit ? ", inherited by child jobs" : ""}`,
    ...Object.entries(keys).map(([key, own]) => `key ${key}  ${text(own)}`),
  ];
}

function keyLimits({ perKey }: QueueLimitsAnswer, own?: LimitsAnswer): LimitsAnswer {
  return {
    concurrency: perKey.ordered ? 1 : own?.concurrency ?? perKey.concurrency,
    rate: own?.rate ?? perKey.rate,
  };
}

function isLimited({ concurrency, rate }: LimitsAnswer): boolean {
  return concurrency !== null || rate !== null;
}

function orderText({ perKey }: QueueLimitsAnswer): string {
  return perKey.ordered ? "in order, " : "";
}

/** Only the limits that are set; empty if none is. */
export function setText({ concurrency, rate }: LimitsAnswer): string {
  return [
    ...concurrency === null ? [] : [`at most ${concurrency} at once`],
    ...rate === null ? [] : [rateText(rate)],
  ].join(", ");
}

/** Also those that aren't set. */
function wholeText({ concurrency, rate }: LimitsAnswer): string {
  const pace = rate === null ? "no rate limit" : rateText(rate);
  return `${concurrency === null ? "any number" : `at most ${concurrency}`} at once, ${pace}`;
}

export function rateText({ limit, per, burst }: RateAnswer): string {
  return `${limit}/${per}${burst === undefined ? "" : `, burst ${burst}`}`;
}
