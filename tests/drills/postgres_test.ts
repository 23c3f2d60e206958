import { drillTest } from "./drill.ts";

await drillTest("postgres", {
  short: ["closed-port", "stray-alone", "clock-jump", "mtu-store", "loss-store", "lost-tail"],
});
