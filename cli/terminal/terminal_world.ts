/**
 * TerminalWorld: a world whose output suits a terminal, where it goes to one. Pipes and files get it unchanged.
 * @module
 */
import { fitTo, paragraph } from "../table.ts";
import type { World } from "../world.ts";
import { stringWidth } from "./deps.ts";
import { coloured, printable } from "./styles.ts";

/** Of a terminal that doesn't say. */
const COLUMNS_DEFAULT = 80;
const NOT_ASKED = "To skip this question in a script, add --yes.";

/** `world`, for the streams of this process. */
export async function terminalWorld(world: World): Promise<World> {
  const complain = Deno.stderr.isTerminal()
    ? (text: string) => world.complain(printable(text).replace(/.+/g, (line) => paragraph(line, 2)))
    : world.complain;
  const confirm = Deno.stdin.isTerminal() && Deno.stderr.isTerminal() ? askYesOrNo : null;
  if (!Deno.stdout.isTerminal()) return { ...world, complain, confirm };
  fitTo({
    columns: Deno.consoleSize().columns || COLUMNS_DEFAULT,
    widthOf: (await stringWidth()).default,
    year: new Date(world.wallMs()).getUTCFullYear(),
  });
  const hasColour = !world.env("NO_COLOR") && world.env("TERM") !== "dumb";
  const print = (text: string) =>
    world.print(hasColour ? coloured(printable(text)) : printable(text));
  return { ...world, complain, print, write, confirm };
}

function write(text: string): void {
  const bytes = new TextEncoder().encode(printable(text));
  for (let at = 0; at < bytes.length;) at += Deno.stdout.writeSync(bytes.subarray(at));
}

function askYesOrNo(question: string): boolean {
  Deno.stderr.writeSync(new TextEncoder().encode(`${NOT_ASKED}\n${question} [y/N] `));
  const line = new Uint8Array(256);
  const typed = new TextDecoder().decode(line.subarray(0, Deno.stdin.readSync(line) ?? 0));
  return /^y(es)?$/i.test(typed.trim());
}
