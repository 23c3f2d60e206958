/**
 * Warnings: values that may be meant differently. They are accepted, because nodes may have run with them.
 * @module
 */
import { covers } from "../actors/queue/namespaces.ts";
import { zoneCaution } from "../actors/schedule/recurrence/zone.ts";
import { RETENTION_UNIT, TIMEOUT_UNIT, unitWarnings } from "../runtime/duration.ts";
import { ruleWarnings } from "./alerts/rule_warnings.ts";
import type { Config } from "./schema.ts";

/** The warnings for `config`, which was parsed from `written`. */
export function warningsOf(
  config: Config,
  written: Readonly<Record<string, unknown>>,
): readonly string[] {
  const { alerts } = config;
  const { completed, failed } = (written["retention"] ?? {}) as Readonly<Record<string, unknown>>;
  const { timeout } = (written["handlers"] ?? {}) as Readonly<Record<string, unknown>>;
  return [
    ...unitWarnings("handlers.timeout", timeout, TIMEOUT_UNIT),
    ...unitWarnings("retention.completed", completed, RETENTION_UNIT),
    ...unitWarnings("retention.failed", failed, RETENTION_UNIT),
    ...alerts.rules.flatMap(({ silence }, rule) =>
      silence.flatMap((span, at) => {
        const caution = span.kind === "daily" ? zoneCaution(span.timezone) : null;
        return caution === null
          ? []
          : [`alerts.rules[${rule}].silence[${at}].timezone: ${caution}`];
      })
    ),
  ];
}

/** The settings of `config` that have no effect. */
export function notesOf(config: Config): readonly string[] {
  return [
    ...idleFields(config),
    ...narrowedObservers(config),
    ...config.alerts.rules.flatMap((rule, at) =>
      ruleWarnings(rule).map((text) => `alerts.rules[${at}].${text}`)
    ),
  ];
}

/** The fields that have no effect, because they need another one. */
function* idleFields({ handlers }: Config): Iterable<string> {
  if (handlers.inline.length > 0 && handlers.permissionsCap === null) {
    yield "handlers.inline has no effect without handlers.permissionsCap, so any handler may run " +
      "inline; set a cap, or remove the list";
  }
}

/** The groups whose members don't get all that `observe` gives to everybody, because they have `read`. */
function* narrowedObservers({ security: { oidc } }: Config): Iterable<string> {
  const everybody = oidc?.groups["*"];
  if (oidc === null || !everybody?.scopes.includes("observe")) return;
  for (const [name, { scopes, namespaces }] of Object.entries(oidc.groups)) {
    if (!scopes.includes("read") || namespaces === null) continue;
    if (everybody.namespaces?.every((one) => covers(namespaces, one))) continue;
    yield `the scope observe of the group * has no effect for members of ${name}, because they ` +
      `have the scope read; they see only the namespaces in which they have that scope`;
  }
}
