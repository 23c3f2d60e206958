/**
 * SystemV: the zones such as `SystemV/EST5EDT`, which stored schedules may have. `Intl` knows them, and Temporal doesn't.
 *
 * Source: the file `systemv` of the tz database until 2020a, as ICU keeps it: the rule since 1976.
 * @module
 */

const HOUR_MS = 3_600_000;

/** The span that contains `atMs`; undefined for any other zone. */
export function systemVStretch(
  id: string,
  atMs: number,
): Record<"fromMs" | "toMs" | "offsetMs", number> | undefined {
  const [, hours, summer] = /^SystemV\/[A-Z]+(\d+)([A-Z]*)$/.exec(id) ?? [];
  if (hours === undefined) return undefined;
  const winterMs = -Number(hours) * HOUR_MS;
  if (!summer) return { fromMs: -Infinity, toMs: Infinity, offsetMs: winterMs };
  const year = new Date(atMs).getUTCFullYear();
  const offsets = [winterMs, winterMs + HOUR_MS];
  // At 02:00 on the last Sundays of April and October.
  const changes = [year - 1, year, year + 1].flatMap((year) =>
    [4, 10].map((month, half) => {
      const last = Temporal.PlainDate.from({ year, month, day: 31 });
      return Date.UTC(year, month - 1, last.day - last.dayOfWeek % 7, 2) - offsets[half]!;
    })
  );
  const next = changes.findIndex((changeMs) => changeMs > atMs);
  return { fromMs: changes[next - 1]!, toMs: changes[next]!, offsetMs: offsets[next % 2]! };
}
