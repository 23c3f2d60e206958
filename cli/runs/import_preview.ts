/**
 * ImportPreview: asks a node what submitting rows would do.
 *
 * A node of the previous release can't tell, and a dry run needs no node. Then only the rows' fields are checked.
 * @module
 */
import { rehearsal } from "../../gateway/jobs/submit/rehearsal.ts";
import type { ItemProblem } from "../../sdk/typescript/client/bulk.ts";
import { RefusedError, UnreachableError } from "../../sdk/typescript/client/failures.ts";
import { writeJson } from "../../sdk/typescript/client/json_text.ts";
import type { Requester } from "../../sdk/typescript/client/requester.ts";
import { problemText } from "../error_text.ts";
import { BATCH_CHARS_MAX } from "./import_items.ts";

/** A row as `POST /jobs/preview` takes it. */
export interface PreviewRow {
  readonly job: Readonly<Record<string, unknown>>;
  readonly rowKey?: string | undefined;
}

/** As that route tells it, with the problem as text. */
export interface Preview {
  readonly status: number;
  readonly id?: string | undefined;
  readonly why?: string;
  readonly warnings?: readonly string[];
}

type Answer = { readonly outcomes: readonly (Preview & { readonly problem?: ItemProblem })[] };

export class Previews {
  /** Why the node isn't asked any more; undefined: it is. */
  unasked: string | undefined;

  constructor(private readonly requester: Requester, private readonly isDryRun: boolean) {}

  /** In the order of the rows. Rejects as `Requester.send` does. */
  async of(rows: readonly PreviewRow[]): Promise<Preview[]> {
    const texts = rows.map(({ job, rowKey }) => writeJson({ job, rowKey }));
    const previews: Preview[] = [];
    while (previews.length < rows.length && this.unasked === undefined) {
      const from = previews.length;
      let [to, chars] = [from + 1, texts[from]!.length];
      while (to < texts.length && (chars += texts[to]!.length) <= BATCH_CHARS_MAX) to++;
      previews.push(...await this.#ask(texts.slice(from, to)));
    }
    if (previews.length === rows.length) return previews;
    const rehearse = this.isDryRun ? await rehearsal() : undefined;
    return previews.concat(
      rows.slice(previews.length).map(({ job }) => {
        const { problems = [], warnings = [] } = rehearse?.(job) ?? {};
        return problems.length > 0
          ? { status: 400, why: problems.join("; ") }
          : { status: 202, warnings };
      }),
    );
  }

  async #ask(texts: readonly string[]): Promise<Preview[]> {
    try {
      const { body } = await this.requester.send<Answer>({
        method: "POST",
        path: "/jobs/preview",
        text: `{"rows":[${texts.join()}]}`,
        repeatable: true,
      });
      return body.outcomes.map(({ problem, ...outcome }) =>
        problem === undefined ? outcome : { ...outcome, why: problemText(problem) }
      );
    } catch (error) {
      if (!(error instanceof RefusedError || error instanceof UnreachableError)) throw error;
      const status = error instanceof RefusedError ? error.status : undefined;
      if (status === 413 && texts.length === 1) return [{ status, why: error.message }];
      if (status === 404) this.unasked = "the node is of an older release";
      else if (this.isDryRun) this.unasked = error.message;
      else throw error;
      return [];
    }
  }
}
