/**
 * ProgramProcess: a worker or a reference as a child process, whose questions the test answers.
 * @module
 */
import type { Answer, Question } from "./questions.ts";

export interface Command {
  readonly words: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

export class ProgramProcess implements AsyncDisposable {
  /** Set by the test when it kills the process in the middle of its work. */
  wasKilled = false;
  hasEnded = false;
  /** Rejects, with its standard error, if it ends without having been told to. */
  readonly ended: Promise<void>;
  readonly #child: Deno.ChildProcess;
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;
  #wasSignalled = false;

  constructor(
    { words: [program, ...args], env = {} }: Command,
    private readonly answer: (question: Question, asker: ProgramProcess) => Promise<Answer>,
  ) {
    const streams = { stdin: "piped", stdout: "piped", stderr: "piped" } as const;
    this.#child = new Deno.Command(program!, { args, env, ...streams }).spawn();
    this.#input = this.#child.stdin.getWriter();
    const errors = new Response(this.#child.stderr).text();
    this.ended = Promise.all([this.#child.status, errors, this.#listen()]).then(
      async ([{ code }, text]) => {
        this.hasEnded = true;
        await this.#input.close().catch(() => {});
        if (!this.#wasSignalled) throw new Error(`${program} exited with ${code}:\n${text}`);
      },
    );
  }

  signal(name: "SIGKILL" | "SIGTERM"): void {
    this.#wasSignalled = true;
    try {
      this.#child.kill(name);
    } catch {
      // It has ended.
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.signal("SIGKILL");
    await this.ended.catch(() => {});
  }

  async #listen(): Promise<void> {
    let rest = "";
    for await (const chunk of this.#child.stdout.pipeThrough(new TextDecoderStream())) {
      const lines = (rest + chunk).split("\n");
      rest = lines.pop()!;
      for (const line of lines) this.#reply(JSON.parse(line));
    }
  }

  async #reply({ id, ...question }: Question & { readonly id: number }): Promise<void> {
    const line = `${JSON.stringify({ id, ...await this.answer(question, this) })}\n`;
    // It may have been killed meanwhile.
    await this.#input.write(new TextEncoder().encode(line)).catch(() => {});
  }
}
