/**
 * Processes: this machine's processes, by options of `ps` that Linux and macOS share.
 * @module
 */

export interface ListedProcess {
  readonly pid: number;
  readonly parent: number;
  readonly residentKiB: number;
  /** Its program and arguments. */
  readonly command: string;
}

/** All but zombies. */
export async function listProcesses(): Promise<ListedProcess[]> {
  const args = ["-Aww", "-o", "pid=,ppid=,rss=,state=,args="];
  const { success, stdout, stderr } = await new Deno.Command("ps", { args }).output();
  if (!success) throw new Error(`ps failed: ${new TextDecoder().decode(stderr)}`);
  return Array.from(
    new TextDecoder().decode(stdout).matchAll(/^ *(\d+) +(\d+) +(\d+) +[^Z ]\S* +(.*)$/gm),
    ([, pid, parent, resident, command = ""]) => ({
      pid: Number(pid),
      parent: Number(parent),
      residentKiB: Number(resident),
      command: command.trimEnd(),
    }),
  );
}

/** The ids of those that are `wanted`. */
export async function findProcesses(wanted: (one: ListedProcess) => boolean): Promise<number[]> {
  return (await listProcesses()).filter(wanted).map(({ pid }) => pid);
}

export async function isAlive(pid: number): Promise<boolean> {
  return (await listProcesses()).some((one) => one.pid === pid);
}
