/**
 * MixedCollect: warns in the node's log while only some of a handler's nodes or workers declare `collect`. All of them
 * get the same jobs, and the others take a list for one payload.
 * @module
 */
import { ownerKey } from "../../actors/declaration/declaration.ts";
import type { LiveDeclaration, LiveVersion } from "../../actors/declaration/live.ts";
import type { Log } from "../../runtime/telemetry/log.ts";

/** The result gets all live declarations whenever they have changed. A handler is logged once for each such time. */
export function watchForMixedCollect(log: Log): (live: readonly LiveDeclaration[]) => void {
  let logged = new Set<string>();
  return (live) => {
    const mixed = live.filter(isMixed);
    for (const { handler: name } of mixed.filter((one) => !logged.has(ownerKey(one)))) {
      log(
        "warn",
        `the handler ${name} declares collect on some workers or nodes and not on others, which ` +
          "can get a list where they expect one item. Stop those with the old code, or give the " +
          "new handler another name",
        { event: "declaration.mixed-collect", name },
      );
    }
    logged = new Set(mixed.map(ownerKey));
  };
}

function isMixed({ versions }: LiveDeclaration): boolean {
  return versions.some((one) =>
    collects(one) && versions.some((other) => !collects(other) && shareQueue(one, other))
  );
}

function collects({ options }: LiveVersion): boolean {
  return options?.collect !== undefined;
}

function shareQueue({ serves }: LiveVersion, { serves: others }: LiveVersion): boolean {
  return serves === null || others === null || [...serves].some((queue) => others.has(queue));
}
