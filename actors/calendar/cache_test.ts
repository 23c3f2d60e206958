import assert from "node:assert/strict";
import { draftOfCalendar } from "./behaviour.ts";
import { FakeSystem } from "../../gateway/testing/fake_system.ts";
import { CalendarCache, type CalendarUpdate } from "./cache.ts";

const UNHEARD = { missing: () => {}, reread: () => {} };

const XMAS = "2027-12-25";
const NEW_YEAR = "2028-01-01";
const DE: CalendarUpdate = {
  name: "de",
  dates: [XMAS],
  deleted: false,
  createdAtMs: 7,
  version: 2,
};

Deno.test("CalendarCache excludes the dates of what it knows, and tells once of what it does not", () => {
  const missing: string[] = [];
  const cache = new CalendarCache({ ...UNHEARD, missing: (name) => missing.push(name) });
  const assertUnknown = () => assert.throws(() => cache.isExcluded("de", XMAS), /does not exist/);
  assertUnknown();
  assertUnknown();
  cache.stored.apply(DE);
  assert.deepEqual([cache.isExcluded("de", XMAS), cache.isExcluded("de", NEW_YEAR)], [true, false]);
  cache.stored.apply({ ...DE, deleted: true, dates: [], version: 3 });
  assertUnknown();
  assert.equal(cache.has("de"), false);
  assert.deepEqual(missing, ["de", "de"]);
});

Deno.test("CalendarCache heeds no news that is older than what it knows (settings.SE1)", () => {
  const book = new CalendarCache(UNHEARD);
  book.stored.apply(DE);
  book.stored.apply({ ...DE, version: 1, dates: [NEW_YEAR] });
  book.stored.apply({ ...DE, createdAtMs: 6, version: 9, dates: [NEW_YEAR] });
  assert.deepEqual(book.get("de")?.dates, [XMAS]);
  book.stored.apply({ ...DE, createdAtMs: 8, version: 1, dates: [NEW_YEAR] });
  assert.deepEqual(book.get("de")?.dates, [NEW_YEAR]);
});

Deno.test("CalendarCache goes by files before the store (calendars.K2)", () => {
  const book = new CalendarCache(UNHEARD);
  book.stored.apply(DE);
  book.setFiles(new Map([["de", [NEW_YEAR]], ["at", [XMAS]]]));
  assert.deepEqual(book.list(), [
    { name: "at", source: "file", dates: [XMAS] },
    { name: "de", source: "file", dates: [NEW_YEAR] },
  ]);
  book.setFiles(new Map());
  assert.deepEqual(book.list(), [{ name: "de", source: "api", dates: [XMAS] }]);
});

Deno.test("CalendarCache.load() reads every calendar, page by page, and forgets what was swept", async () => {
  const system = new FakeSystem(0);
  system.pageMax = 2;
  for (let n = 0; n < 5; n++) {
    system.insert(draftOfCalendar({ name: `calendar-${n}`, dates: [XMAS] }, 0));
  }
  const book = new CalendarCache(UNHEARD);
  book.stored.apply({ ...DE, deleted: true });
  await book.stored.load(system);
  assert.equal(book.storedCount, 5);
  for (let n = 0; n < 5; n++) assert.equal(book.isExcluded(`calendar-${n}`, XMAS), true);
});

Deno.test("a calendar in use is reported once when its dates have run out", () => {
  const cache = new CalendarCache(UNHEARD);
  cache.setFiles(new Map([["used", ["2027-01-01", "2027-12-25"]], ["unused", ["2020-01-01"]]]));
  cache.isExcluded("used", "2027-06-01");
  assert.deepEqual(cache.newlyRunOut("2027-12-25"), []);
  assert.deepEqual(cache.newlyRunOut("2027-12-26"), [{ name: "used", lastDate: "2027-12-25" }]);
  assert.deepEqual(cache.newlyRunOut("2027-12-27"), []);
});
