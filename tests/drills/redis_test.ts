import { drillTest } from "./drill.ts";

await drillTest("redis", {
  short: [
    "stray-key",
    "two-halves",
    "slow-store",
    "clock-ahead",
    "mtu-workers",
    "vanished-workers",
  ],
});
