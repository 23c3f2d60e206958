/**
 * LegacyCron: cron texts of schedules stored without a `reading`, which fire as they always did.
 *
 * Intuition: croner parses the text and steps from match to match; it assumes that the wall clock is UTC, because zones
 * and their changes are handled elsewhere (zoned.ts).
 *
 * Unlike today (cron.ts), `?` is `*` in every field, a day that begins with `*` and is more than that counts as given,
 * and of two given days either matches.
 *
 * Cost: 2 to 10 µs per time for what comes daily or oftener, up to 0.1 ms for `L`, `W` and `#`; some ms where nothing
 * ever matches (`0 0 30 2 *`, used for "never"): it ends after 400 years.
 * @module
 */
import { CronDate, CronPattern } from "./deps.ts";
import { InvalidRuleError, type RuleTimes } from "../occurrence.ts";
import { quoted } from "./dialects.ts";

/** Minutes ahead of UTC of the clock that croner assumes. */
const CRONER_OFFSET = 0;

/** The local times that `text` names, whole seconds, up to the year 3000. Throws InvalidRuleError. */
export function legacyCronTimes(text: string): RuleTimes {
  const pattern = compile(text);
  return {
    after(afterMs) {
      const date = new CronDate(new Date(afterMs), CRONER_OFFSET);
      return date.increment(pattern, { domAndDow: false }, false)?.getTime() ?? null;
    },
  };
}

function compile(text: string): CronPattern {
  try {
    const pattern = new CronPattern(text, undefined, { mode: "5-or-6-parts" });
    // One flag for each of 10,000 years, 80 KB: not needed when the text has no field for years.
    pattern.year = [];
    return pattern;
  } catch {
    throw new InvalidRuleError(
      "cron",
      `"${quoted(text)}" is not a valid cron expression for reading 1`,
    );
  }
}
