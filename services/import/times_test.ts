import assert from "node:assert/strict";
import { dateOrderOf, timeOf } from "./times.ts";

const cellsOf = (...texts: string[]) => texts.map((text, at) => ({ line: at + 2, text }));

Deno.test("dateOrderOf() finds the month by the dates that have their day beyond 12", () => {
  assert.equal(dateOrderOf(cellsOf("01/02/2027 09:30", "13/02/2027")), "day");
  assert.equal(dateOrderOf(cellsOf("1/2/2027", "2/13/2027 9:30 PM")), "month");
  assert.equal(dateOrderOf(cellsOf("2027-02-01", "01.02.2027", "30m")), "month");
  assert.throws(
    () => dateOrderOf(cellsOf("03/03/2027", "01/02/2027")),
    /^FileError: line 3: 01\/02\/2027 may begin with the day or the month/,
  );
  assert.throws(
    () => dateOrderOf(cellsOf("13/02/2027", "02/13/2027")),
    /13\/02\/2027 \(line 2\) begins with the day and 02\/13\/2027 \(line 3\) with the month/,
  );
});

Deno.test("timeOf() reads times as spreadsheets of many countries show them", () => {
  const read = (text: string, order: "day" | "month" = "day") =>
    timeOf("runAt", text, { timezone: "Europe/Berlin", order });
  const same = [
    ...["2027-02-01 21:30", "2027-02-01T21:30:00", "2027/2/1 21:30", "2027-02-01 9:30 PM"],
    ...["01.02.2027 21:30", "1.2.2027 21:30:00", "01/02/2027 21:30", "1-2-2027, 9:30 pm"],
  ];
  for (const text of same) assert.equal(read(text), "2027-02-01T20:30:00.000Z", text);
  assert.equal(read("2/1/2027 12:05 AM", "month"), "2027-01-31T23:05:00.000Z");
  assert.equal(read("01.02.2027"), "2027-01-31T23:00:00.000Z");
  for (const text of ["2027-02-01T09:30:00Z", "30m", "PT1H"]) assert.equal(read(text), text);
  const none = ["01.02.27 09:30", "1 Fév 2027", "46419.5", "31.02.2027", "13/13/2027", "soon"];
  for (const text of [...none, "2027-02-01 9", "2027-02-01 25:00"]) {
    assert.throws(
      () => read(text),
      /which is not a valid time: write it as 2027-02-01 09:00/,
      text,
    );
  }
});

Deno.test("timeOf() reads the English names of months", () => {
  const read = (text: string) => timeOf("at", text, { timezone: "UTC", order: "month" });
  for (const text of ["2 Feb 2027 17:45", "02-FEB-2027 17:45", "February 2, 2027, 5:45 PM"]) {
    assert.equal(read(text), "2027-02-02T17:45:00.000Z");
  }
  for (const text of ["2 Mai 2027", "30 Feb 2027", "2027-00-02"]) {
    assert.throws(() => read(text), /is not a valid time/);
  }
});
