import assert from "node:assert/strict";
import { decorate } from "./decorate.ts";

class Calculator {
  readonly #base = 10;

  get base() {
    return this.#base;
  }

  sum(one: number, other = 0) {
    return this.#base + one + other;
  }

  name() {
    return "inner";
  }
}

Deno.test("decorate() passes optional arguments and getters through several layers", () => {
  const middle = decorate(new Calculator(), {
    name: () => "middle",
    sum: "passes",
    base: "passes",
  });
  const outer = decorate(middle, { name: "passes", sum: "passes", base: "passes" });
  assert.deepEqual([outer.sum(1, 2), outer.base, outer.name()], [13, 10, "middle"]);
});

Deno.test("decorate() doesn't compile unless every member is named", () => {
  type Accepts<Given> = Given extends Parameters<typeof decorate<Calculator>>[1] ? true : false;
  const partial: Accepts<{ name: "passes"; base: "passes" }> = false;
  const whole: Accepts<{ name: "passes"; base: "passes"; sum: "passes" }> = true;
  assert.notEqual(partial, whole);
});
