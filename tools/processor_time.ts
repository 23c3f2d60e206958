/**
 * ProcessorTime: what the child processes of this one have used.
 * @module
 */
import { IS_LINUX } from "./programs.ts";

/** The unit of the times in `/proc`, ms. */
const TICK_MS = 10;
let countedMs = 0;

/**
 * The processor time of the children that have ended since the last call, ms; undefined: this system doesn't tell. It
 * includes their descendants, except those that outlive their parent, as the sandboxes of a killed node do.
 */
export function takeChildrenMs(): number | undefined {
  if (!IS_LINUX) return undefined;
  const fields = Deno.readTextFileSync("/proc/self/stat").replace(/^.*\) /s, "").split(" ");
  const [user, system] = fields.slice(13, 15);
  const beforeMs = countedMs;
  countedMs = TICK_MS * (Number(user) + Number(system));
  return countedMs - beforeMs;
}
