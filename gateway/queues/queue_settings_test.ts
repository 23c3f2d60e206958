import assert from "node:assert/strict";
import { check } from "../schemas/validate.ts";
import { queueSettingsSchema } from "./queue_settings.ts";

Deno.test("a rate may be per a unit alone, as in 100/min", () => {
  const spanOf = (per: string) => {
    const checked = check(queueSettingsSchema, { rate: { limit: 100, per } });
    return checked.ok ? checked.value.rate?.perMs : checked.errors[0]?.path;
  };
  assert.deepEqual(
    ["min", "m", "s", "sec", "hr", "hours", "d", "ms", "week", "month"].map(spanOf),
    [60e3, 60e3, 1e3, 1e3, 3_600e3, 3_600e3, 86_400e3, "rate.per", "rate.per", "rate.per"],
  );
});
