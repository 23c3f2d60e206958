/**
 * Unless: for requests whose refusal is an answer too.
 * @module
 */
import { RefusedError } from "../client.ts";

/** The answer; undefined if the request is refused with such a status. */
export function unless<Answer>(
  status: number | readonly number[],
  request: Promise<Answer>,
): Promise<Answer | undefined> {
  return request.catch((error) => {
    if (error instanceof RefusedError && [status].flat().includes(error.status)) return undefined;
    throw error;
  });
}
