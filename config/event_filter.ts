/**
 * EventFilter: the fields that choose events of an `.ics` file.
 * @module
 */
import { z } from "../deps.ts";

const texts = z.array(z.string().trim().max(200)).min(1).max(50).optional();
const eventTexts = z.strictObject({
  summary: texts,
  category: texts,
  location: texts,
  description: texts,
});

/** The filter, as the API and the configuration take it. */
export const eventFilterShape = {
  include: eventTexts.optional().meta({
    description:
      "Only events that contain one of the given texts in each listed field. Matching is by " +
      'whole words and ignores case; * matches the rest of a word, and "" an empty field.',
  }),
  exclude: eventTexts.optional().meta({
    description: "Skip events that contain any of these texts.",
  }),
};
