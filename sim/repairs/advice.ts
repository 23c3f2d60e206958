/**
 * Advice: what a person makes of the text of a refusal or a warning. They take the first way that it names.
 * @module
 */

export interface RetryBody {
  readonly fromStart?: true;
  readonly fromStep?: string;
  readonly onlyFailed?: true;
  readonly rerunId?: string;
  readonly resumeFlow?: true;
}

export type Advice =
  /** A plain retry of another job, or of this one's parent or failed child. */
  | { readonly kind: "job"; readonly id: string }
  | { readonly kind: "parent" }
  /** `repairs`: with a repair of its failed fan-out, if it has one. */
  | { readonly kind: "child"; readonly repairs: boolean }
  | { readonly kind: "dismiss" }
  /** A rerun of that job, or else of this one. Which one depends on whether `reaction` has undone something. */
  | {
    readonly kind: "compensation";
    readonly id: string | undefined;
    readonly reaction: string;
    readonly failed: string;
  }
  /** The same request with `resumeFlow`. */
  | { readonly kind: "resume" }
  /** A retry of the same job with these options. `isTold`: the text says that keys will be new. */
  | { readonly kind: "options"; readonly body: RetryBody; readonly isTold: boolean };

const COMPENSATION =
  /If "([^"]+)" undid nothing, retry (?:the job (\S+)|it) with --from-step "([^"]+)"/;

/** Undefined: it names nothing to do now. */
export function adviceOf(text: string): Advice | undefined {
  const [, reaction, id, failed] = COMPENSATION.exec(text) ?? [];
  if (reaction !== undefined) return { kind: "compensation", id, reaction, failed: failed! };
  const isTold = /new idempotency key/.test(text);
  const withOptions = (body: RetryBody): Advice => ({ kind: "options", body, isTold });
  const ways: [RegExp, (match: string) => Advice][] = [
    [/[Rr]etry the job (?!with\b)([^\s,]+)/, (id) => ({ kind: "job", id })],
    [/[Rr]etry (?:the|its) parent/, () => ({ kind: "parent" })],
    [
      /(?:fromStep:?|--from-step) "([^"]+)"/,
      (fromStep) =>
        withOptions({ fromStep, ...text.includes("onlyFailed") && { onlyFailed: true } }),
    ],
    [/retry that child|Retry each of those jobs/, () => ({ kind: "child", repairs: false })],
    [/Repair those jobs/, () => ({ kind: "child", repairs: isTold })],
    [/dismiss its failure/, () => ({ kind: "dismiss" })],
    [/resumeFlow/, () => ({ kind: "resume" })],
    [/(?<!completed; use )fromStart/, () => withOptions({ fromStart: true })],
  ];
  const found = ways.flatMap(([pattern, make]) => {
    const match = pattern.exec(text);
    return match === null ? [] : [{ at: match.index, advice: make(match[1]!) }];
  });
  return found.sort((one, other) => one.at - other.at)[0]?.advice;
}
