/** Gates: files that a test creates when a handler may go on. Waiting handlers declare `read: ["gates"]`. */

/** One poll for all who wait at a gate. */
const polls = new Map<string, Promise<void>>();

/** Resolves once there is a file `gates/<gate>`. */
export function opened(gate: string): Promise<void> {
  const polling = polls.get(gate) ?? poll(gate).finally(() => polls.delete(gate));
  polls.set(gate, polling);
  return polling;
}

async function poll(gate: string): Promise<void> {
  while (!isOpen(gate)) await new Promise((resume) => setTimeout(resume, 50));
}

function isOpen(gate: string): boolean {
  try {
    return Deno.statSync(`gates/${gate}`).isFile;
  } catch {
    return false;
  }
}
