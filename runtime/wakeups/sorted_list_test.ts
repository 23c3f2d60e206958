import assert from "node:assert/strict";
import { fc } from "../testing/fast_check.ts";
import { SortedList } from "./sorted_list.ts";

Deno.test("a sorted list has its items in order, however they come and leave", async () => {
  const step = fc.oneof(fc.nat(30), fc.constantFrom("shift", "shift", "truncate"));
  await fc.assert(fc.property(fc.array(step, { maxLength: 200, size: "max" }), (steps) => {
    const list = new SortedList<number>((left, right) => left < right);
    let model: number[] = [];
    const isKept = (item: number) => item % 7 !== 0;
    for (const one of steps) {
      if (typeof one === "number") {
        list.add(one);
        model = [...model, one].sort((left, right) => left - right);
      } else if (one === "truncate") {
        model = model.filter(isKept);
        assert.deepEqual(list.truncate(12, isKept), model.splice(12));
      } else if (model.shift() !== undefined) list.shift();
      assert.deepEqual(Array.from({ length: list.size }, (_, at) => list.at(at)), model);
      assert.equal(list.at(list.size), undefined);
    }
  }));
});
