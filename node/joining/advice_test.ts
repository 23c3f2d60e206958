import assert from "node:assert/strict";
import { listedNodeOf } from "../../runtime/cluster/contacts.ts";
import type { Session } from "../../runtime/store/port.ts";
import { adviceOn } from "./advice.ts";

const listed = (node: string, contact?: string) => listedNodeOf({ node, contact } as Session);

Deno.test("adviceOn() names the setting that keeps nodes apart", () => {
  const own = { peer: "10.0.0.1:7400", key: "k" };
  const cases = [
    [undefined, own, /by b, without an address.*node\.peer/],
    ["10.0.0.2:7400 other", own, /by b \(10.0.0.2:7400\), with another cluster key/],
    ["127.0.0.1:4000 ", own, /without a cluster key.*security\.curve/],
    ["127.0.0.1:4000 ", { peer: "127.0.0.1:5000", key: "" }, /set node\.peer to "0.0.0.0:7400"/],
    ["[fd00::2]:7400 k", own, /open these ports.*node\.advertise/],
    ["10.0.0.2:7400 k", "node.peer is null", /joins no cluster, because node\.peer is null/],
  ] as const;
  for (const [contact, self, advice] of cases) {
    assert.match(adviceOn([listed("b", contact)], self).join(), advice);
  }
  assert.match(adviceOn([listed("c"), listed("b")], own).join("\n"), /^.* by b, c, without.*$/);
});
