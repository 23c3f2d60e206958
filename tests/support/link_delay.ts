/**
 * LinkDelay: delays the packets of a link in both directions, also on a kernel without netem.
 *
 * The link moves from its bridge to a detour: a second bridge, a tap device, a hub, `wirefilter`, and another tap device
 * on the first bridge. Both programs end when their standard input closes, so they don't outlive the test.
 * @module
 */
import { existsSync } from "node:fs";
import { eventually } from "./eventually.ts";
import { ip } from "./ip_command.ts";

export interface DelayOptions {
  /** A network interface on `bridge`, whose name has at most 14 characters. */
  readonly link: string;
  readonly bridge: string;
  readonly ms: number;
}

/** The delay lasts until the result is disposed of. */
export async function delayPackets({ link, bridge, ms }: DelayOptions): Promise<AsyncDisposable> {
  const [detour, near, far] = [`${link}d`, `${link}a`, `${link}b`];
  await using undo = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "orrery-delay-" });
  undo.defer(() => Deno.remove(folder, { recursive: true }));
  await ip(`link add ${detour} up type bridge`);
  undo.defer(async () => void await ip(`link del ${detour}`));
  for (const [tap, master] of [[near, detour], [far, bridge]]) {
    await ip(`tuntap add ${tap} mode tap`);
    undo.defer(async () => void await ip(`link del ${tap}`));
    await ip(`link set ${tap} master ${master} up`);
  }
  const hub = `${folder}/hub`;
  undo.use(start("vde_switch", ["--hub", "--tap", near, "--sock", hub]));
  await eventually(() => existsSync(`${hub}/ctl`) || undefined, { what: "vde_switch listens" });
  undo.use(start("wirefilter", ["-v", `${hub}:tap://${far}`, "-d", `${ms}`]));
  for (const tap of [near, far]) {
    await eventually(
      async () => (await ip(`link show ${tap}`)).includes("state UP") || undefined,
      { what: `a program has opened ${tap}` },
    );
  }
  await ip(`link set ${link} master ${detour}`);
  undo.defer(async () => void await ip(`link set ${link} master ${bridge}`));
  return undo.move();
}

/** Busy cores must not add to the delay, so the program gets a higher priority. */
function start(program: string, args: readonly string[]): AsyncDisposable {
  const child = new Deno.Command("nice", {
    args: ["-n", "-10", program, ...args],
    stdin: "piped",
    stdout: "null",
    stderr: "null",
  }).spawn();
  return {
    async [Symbol.asyncDispose]() {
      await child[Symbol.asyncDispose]();
      await child.stdin.close();
    },
  };
}
