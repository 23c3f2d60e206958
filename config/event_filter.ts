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
    description: "Only events that have one of the texts in each field that is named. " +
      'Whole words match, in any case; * stands for the rest of a word, and "" for an empty field.',
  }),
  exclude: eventTexts.optional().meta({ description: "No events that have any of these texts." }),
};
