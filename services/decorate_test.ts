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
  const outer = decorate(decorate(new Calculator(), { name: () => "middle" }), {});
  assert.deepEqual([outer.sum(1, 2), outer.base, outer.name()], [13, 10, "middle"]);
});
