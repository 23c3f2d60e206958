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
  | { readonly kind: "child" }
  | { readonly kind: "dismiss" }
  /** The same request with `resumeFlow`. */
  | { readonly kind: "resume" }
  /** A retry of the same job with these options. `isTold`: the text says that keys will be new. */
  | { readonly kind: "options"; readonly body: RetryBody; readonly isTold: boolean };

/** Undefined: it names nothing to do now. */
export function adviceOf(text: string): Advice | undefined {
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
    [/retry that child|Re(?:pair|try each of) those jobs/, () => ({ kind: "child" })],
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
