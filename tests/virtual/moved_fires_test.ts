/** A time of a schedule with `exclude.move` has one run, whenever its excluded days change. */
import assert from "node:assert/strict";
import { virtualNode } from "../support/virtual_node.ts";

const at = (time: string) => new Date(`2027-03-${time}:00Z`);
const datesOf = (days: readonly number[]) => ["2030-01-01", ...days.map((day) => `2027-03-${day}`)];

interface Case {
  readonly move: "next-workday" | "previous-workday";
  /** By default, Wednesday the 17th at 9:00. */
  readonly cron?: string;
  readonly holidays: readonly number[];
  readonly change: readonly [time: string, holidays: readonly number[]];
  readonly runs: readonly string[];
}

const CASES: Readonly<Record<string, Case>> = {
  "a new holiday moves a run to the day before": {
    move: "previous-workday",
    holidays: [],
    change: ["15T12:00", [17]],
    runs: ["16T09:00"],
  },
  "a run stays moved back when its holiday is removed afterwards": {
    move: "previous-workday",
    holidays: [16, 17],
    change: ["15T12:00", []],
    runs: ["15T09:00"],
  },
  "a run is not moved back again when a holiday on its way is removed": {
    move: "previous-workday",
    holidays: [16, 17],
    change: ["15T12:00", [17]],
    runs: ["15T09:00"],
  },
  "a removed holiday gets its own daily run": {
    move: "previous-workday",
    cron: "0 9 16-17 * *",
    holidays: [17],
    change: ["16T12:00", []],
    runs: ["16T09:00", "17T09:00"],
  },
  "a run is not repeated when its day becomes a holiday afterwards": {
    move: "next-workday",
    holidays: [],
    change: ["17T12:00", [17]],
    runs: ["17T09:00"],
  },
  "of a day that becomes a holiday, only the later times move": {
    move: "next-workday",
    cron: "0 9,15 17 * *",
    holidays: [],
    change: ["17T12:00", [17]],
    runs: ["17T09:00", "18T15:00"],
  },
  "a moved run is not repeated when its new day becomes a holiday": {
    move: "next-workday",
    holidays: [17],
    change: ["18T12:00", [17, 18]],
    runs: ["18T09:00"],
  },
  "a moved run stays when its holiday is removed afterwards": {
    move: "next-workday",
    holidays: [17],
    change: ["17T12:00", []],
    runs: ["18T09:00"],
  },
  "a moved run goes on when its new day becomes a holiday in time": {
    move: "next-workday",
    holidays: [17],
    change: ["17T12:00", [18, 19]],
    runs: ["22T09:00"],
  },
  "a moved run comes sooner when a holiday on its way is removed": {
    move: "next-workday",
    holidays: [17, 18],
    change: ["17T12:00", [17]],
    runs: ["18T09:00"],
  },
};

for (
  const [title, { move, cron = "0 9 17 * *", holidays, change, runs }] of Object.entries(CASES)
) {
  for (const source of ["calendar", "schedule"]) {
    Deno.test(`${title}, in the ${source}`, async () => {
      const node = virtualNode(at("14T12:00").toISOString());
      const put = (exclude: object) =>
        node.ask("PUT /schedule/pay", {
          cron,
          exclude: { ...exclude, move },
          job: { name: "work" },
        });
      const exclude = (days: readonly number[]) =>
        source === "calendar"
          ? node.ask("PUT /calendar/bank", { dates: datesOf(days) })
          : put({ dates: datesOf(days) });
      await exclude(holidays);
      if (source === "calendar") await put({ calendars: ["bank"] });
      await node.pass(at(change[0]));
      await exclude(change[1]);
      const next = runs.map(at).find((one) => one > at(change[0])) ??
        new Date("2027-04-17T09:00Z");
      const { nextAt } = await node.ask("GET /schedule/pay");
      assert.equal(nextAt, next.toISOString());
      await node.pass(at("23T00:00"));
      assert.deepEqual(
        node.runs.map((run) => run.at.slice("2027-03-".length, "2027-03-17T09:00".length)),
        runs,
      );
    });
  }
}
