/**
 * IpCommand: runs `ip` (iproute2), with which tests make their networks.
 * @module
 */

/** Returns its output, or rejects with its error. Spaces separate the command's words. */
export async function ip(command: string): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command("ip", {
    args: command.split(" "),
    stdin: "null",
  }).output();
  if (!success) throw new Error(`ip ${command}: ${new TextDecoder().decode(stderr).trim()}`);
  return new TextDecoder().decode(stdout);
}
