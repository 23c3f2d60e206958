import { drillTest } from "./drill.ts";
import { LINK_FAULTS } from "./faults.ts";

await drillTest("sentinel", {
  short: ["one-link", "cut-off", "mtu-peers", "loss-workers"],
  long: LINK_FAULTS,
});
