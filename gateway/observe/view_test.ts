import assert from "node:assert/strict";
import { ERROR } from "./job_views.ts";
import { EACH, MARKED, plain, shownBy } from "./view.ts";

Deno.test("a view leaves out what it doesn't list, at every depth (observe.O2)", () => {
  const view = { ...plain("id tags grown"), tries: { n: true }, none: { n: true } } as const;
  const value = {
    id: "a",
    added: 1,
    constructor: "b",
    tags: ["eu", { added: 1 }],
    grown: { added: 1 },
    tries: [{ n: 1, added: 1 }, "text"],
    none: null,
  };
  assert.deepEqual(shownBy(view, value), { id: "a", tags: ["eu"], tries: [{ n: 1 }], none: null });
});

Deno.test("a view of a record keeps every name, and a marked one says that values are hidden", () => {
  const value = JSON.parse('{"__proto__":{"n":1,"added":2},"toString":{"n":2}}');
  assert.equal(
    JSON.stringify(shownBy({ [EACH]: { n: true }, [MARKED]: true }, value)),
    '{"__proto__":{"n":1},"toString":{"n":2},"valuesHidden":true}',
  );
});

Deno.test("an error's name is shown only if it is that of an error's class, or one of Orrery's", () => {
  const message = "(message hidden)";
  for (
    const name of [
      "Error",
      "java.io.IOException",
      "Net::ReadError",
      "*url.Error",
      "App\\Http404Error",
      "JobExpired",
      "Waiting",
    ]
  ) {
    assert.deepEqual(shownBy(ERROR, { name, message: "no" }), { name, message });
  }
  const words = ["ann.lee1984", "Müller", "田中太郎", "DE89370400440532013000", "4111111111111111"];
  words.push("Annabel", "ann.lee", "ErrorAnn", "Terror", "MüllerError", "DE8937Error");
  for (const name of ["No card", "Error: no", "ann@example.com", "Error\n", ...words]) {
    assert.deepEqual(shownBy(ERROR, { name, message: "no" }), { name: "(name hidden)", message });
  }
});
