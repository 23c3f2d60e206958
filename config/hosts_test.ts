import assert from "node:assert/strict";
import { hosts } from "./hosts.ts";

Deno.test("hosts() accepts names as browsers send them, and one URL", () => {
  const read = (...texts: string[]) => hosts().parse(texts);
  assert.deepEqual(read(), { names: [], publicUrl: null });
  assert.deepEqual(read("Orrery.Example.com", "10.0.0.5:8080", "[FD00::1]"), {
    names: ["orrery.example.com", "10.0.0.5:8080", "[fd00::1]"],
    publicUrl: null,
  });
  assert.deepEqual(read("ops", "https://Example.com:443/orrery/"), {
    names: ["ops", "example.com"],
    publicUrl: "https://example.com/orrery",
  });
  assert.equal(read("http://localhost:9000/").publicUrl, "http://localhost:9000");
});

Deno.test("hosts() refuses names that no request can have, and reports them", () => {
  const odd = [
    ...["", "a b", "example.com/orrery", "ftp://example.com", "https://me@example.com", "*.a.b:x"],
    ...["https://example.com/?a", "https://example.com/#/jobs", "a:99999", "https://"],
  ];
  for (const text of odd) {
    const { error } = hosts().safeParse([text]);
    assert.match(
      error?.issues[0]?.message ?? "",
      /must be a host name, or Orrery's public URL/,
      text,
    );
  }
  const { error } = hosts().safeParse(["https://a", "https://b"]);
  assert.match(error?.issues[0]?.message ?? "", /only one/);
});
