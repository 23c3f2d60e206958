/**
 * CallerView: the caller, as the API shows it.
 * @module
 */
import { z } from "../../../deps.ts";
import { type Principal, SCOPES } from "../../../services/access/permissions.ts";

/** The caller and its permissions. */
export const callerResponseSchema = z.strictObject({
  name: z.string(),
  scopes: z.array(z.enum(SCOPES)),
  namespaces: z.array(z.string()).nullable(),
  person: z.strictObject({
    name: z.string(),
    subject: z.string().meta({ description: "The user's id at the identity provider." }),
    until: z.iso.datetime().meta({ description: "When the user has to sign in again." }),
    warnings: z.array(z.string()).optional().meta({
      description: "How other groups change what the scope `observe` shows. Absent if they don't.",
    }),
  }).optional().meta({ description: "The signed-in user. Absent for an API key or a token." }),
}).meta({ id: "Caller", description: "The caller and its permissions." });

/** `principal` as {@link callerResponseSchema}. */
export function callerView(
  { name, scopes, namespaces, person }: Principal,
): z.output<typeof callerResponseSchema> {
  return {
    name,
    scopes: [...scopes],
    namespaces: namespaces && [...namespaces],
    ...(person && {
      person: {
        name: person.name,
        subject: person.subject,
        until: new Date(person.endsAtMs).toISOString(),
        ...(person.warnings && { warnings: [...person.warnings] }),
      },
    }),
  };
}
