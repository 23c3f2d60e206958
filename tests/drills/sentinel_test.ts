import { drillTest } from "./drill.ts";
import { LINK_FAULTS } from "./faults.ts";

await drillTest("sentinel", {
  short: ["one-link", "cut-off", "mtu-peers", "mtu-one-way", "loss-workers", "new-address"],
  long: LINK_FAULTS,
});
