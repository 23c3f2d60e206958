import { drillTest } from "./drill.ts";
import { LINK_FAULTS } from "./faults.ts";

await drillTest("mongodb", {
  short: ["one-way", "one-node", "loss-peers", "firewall", "store-outage"],
  long: LINK_FAULTS,
});
