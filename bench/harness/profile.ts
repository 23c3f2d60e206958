/**
 * Profile: records a Deno process with Linux's `perf`.
 *
 * @module
 */

/** With these variables, the process tells `perf` the names of its JavaScript functions. */
export const PROFILED_ENV = {
  DENO_V8_FLAGS: "--perf-basic-prof,--interpreted-frames-native-stack",
} as const;

/** Records the stacks of the process `pid` in `file`, until it is disposed of. */
export function recordProfile(pid: number, file: string): AsyncDisposable {
  const args = ["record", "-F", "1500", "-g", "-o", file, "-p", `${pid}`];
  const perf = new Deno.Command("perf", { args, stdin: "null" }).spawn();
  return {
    async [Symbol.asyncDispose]() {
      perf.kill("SIGINT");
      await perf.status;
    },
  };
}
