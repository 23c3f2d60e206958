import assert from "node:assert/strict";
import { z } from "../../deps.ts";
import { duration, instant } from "../schemas/fields.ts";
import { moment, ms } from "../schemas/responses.ts";
import { TypeWriter } from "./type_writer.ts";

const writer = () =>
  new TypeWriter({ names: { "Parcel.size": "Size" }, always: { Size: ["width"] } });

Deno.test("fields are typed by their schemas; only ids are sure in answers", () => {
  const schema = z.strictObject({
    id: z.string(),
    weight: z.number().nullable(),
    items: z.array(z.int()).meta({ description: "How many of each." }),
    sentAt: moment.nullable(),
    took: ms,
    size: z.strictObject({ width: z.int(), unit: z.enum(["cm", "in"]) }),
    label: z.strictObject({ text: z.string() }),
  });
  const text = writer().type("Parcel", { schema, more: "  sender: Person\n" }).text;
  const parcel = [
    ...["id: ID!", "weight: Float", '"How many of each."', "items: [Int!]", "sentAt: DateTime"],
    ...['"Milliseconds."', "took: Float", "size: Size", "label: JSON", "sender: Person"],
  ];
  assert.deepEqual(text.split("\n").map((line) => line.trim()), [
    ...["type Parcel {", ...parcel, "}"],
    ...["type Size {", "width: Int!", "unit: String", "}"],
  ]);
});

Deno.test("arguments are written as what is sent, and a name may hold in every place", () => {
  const schema = z.strictObject({ to: z.string(), order: z.string().optional(), tag: z.string() });
  const text = new TypeWriter({ names: { "*.order": "Order" }, always: {} })
    .arguments("parcels", { schema, without: ["tag"], more: "id: ID!" });
  assert.equal(text, "(\n  to: String!\n  order: Order\nid: ID!)");
});

Deno.test("what is sent is sure where it is required, and never what is only refused", () => {
  const schema = z.strictObject({
    name: z.string(),
    wait: duration().optional(),
    at: instant.optional(),
    id: z.never("is made of the name").optional(),
    owner: z.string().optional(),
  });
  const text = writer().input("ParcelInput", { schema, without: ["owner"] }).text;
  assert.match(text, /^input ParcelInput \{\n {2}name: String!\n/);
  assert.match(text, /\n {2}wait: Duration\n {2}at: DateTime\n\}$/);
  assert.doesNotMatch(text, /id:|owner/);
});
