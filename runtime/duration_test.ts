import assert from "node:assert/strict";
import { DURATION_MS_MAX, parseDuration, writtenDuration } from "./duration.ts";

Deno.test("parseDuration() reads numbers as milliseconds", () => {
  assert.equal(parseDuration(0), 0);
  assert.equal(parseDuration(250), 250);
  assert.equal(parseDuration(DURATION_MS_MAX), DURATION_MS_MAX);
});

Deno.test("parseDuration() reads text with a unit", () => {
  const cases: [string, number][] = [
    ["250ms", 250],
    ["30s", 30_000],
    ["5m", 300_000],
    ["2h", 7_200_000],
    ["7d", 604_800_000],
    ["1.5h", 5_400_000],
    ["0.0004s", 0],
    ["0s", 0],
    ["2w", 1_209_600_000],
    ["1h30m", 5_400_000],
    ["1d 12h", 129_600_000],
    ["90 min", 5_400_000],
    ["1 hour, 30 minutes", 5_400_000],
    ["1m30s250ms", 90_250],
    ["10 secs", 10_000],
    [" 5s\n", 5_000],
  ];
  for (const [text, ms] of cases) assert.equal(parseDuration(text), ms, text);
});

Deno.test("parseDuration() reads ISO 8601", () => {
  const cases: [string, number][] = [
    ["PT30S", 30_000],
    ["PT0.25S", 250],
    ["PT5M", 300_000],
    ["PT2H30M", 9_000_000],
    ["P7D", 604_800_000],
    ["P1DT12H", 129_600_000],
    ["P2W", 1_209_600_000],
    ["PT1.5H", 5_400_000],
  ];
  for (const [text, ms] of cases) assert.equal(parseDuration(text), ms, text);
});

Deno.test("parseDuration() refuses what is no duration", () => {
  const cases: unknown[] = [
    ...["", "5", "-5s", "s", "5S", "5M", "1e3s", "5y", "P", "PT", "P1DT", "P1Y", "P1M", "PT-5S"],
    ...["30m1h", "1h1h", "1h 30", "1,5h", "5 months", "NaNs", "9".repeat(100) + "s", "٣s"],
    ...[-1, 1.5, NaN, Infinity, null, undefined, true, {}, [], ["5s"], 5n],
  ];
  for (const value of cases) assert.equal(parseDuration(value), undefined, String(value));
});

Deno.test("parseDuration() refuses durations beyond its maximum", () => {
  assert.equal(parseDuration(DURATION_MS_MAX + 1), undefined);
  assert.equal(parseDuration("3654d"), undefined);
  assert.equal(parseDuration("P999999999W"), undefined);
});

Deno.test("writtenDuration() writes a span as people do", () => {
  for (const text of ["30ms", "1s500ms", "1m30s", "10m", "1d1h", "7d", "30d"]) {
    assert.equal(writtenDuration(parseDuration(text)!), text);
  }
});
