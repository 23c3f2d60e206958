/**
 * Incident: what one rule makes of one group of events, as an actor, from the first of them on.
 *
 * Intuition: it counts, decides whether somebody must know, and brings the jobs about that tell them (transition.ts,
 * alert.IN1–alert.IN4). It lives as long as somebody may ask what it was, and opens again when it happens again.
 *
 * Not here: which events come here (alert_driver.ts), how they are told (delivery/, channels/).
 * @module
 */
import type { Behaviour } from "../../../runtime/actor/behaviour.ts";
import { unreachable } from "../../../runtime/fault.ts";
import type { BeginTrace } from "../../job/job_trace.ts";
import { type AlertRule, coversIncident } from "../rule.ts";
import { decodeIncident, encodeIncident, INCIDENT_KIND } from "./codec.ts";
import type { IncidentEffect, IncidentMessage, IncidentReply } from "./messages.ts";
import type { IncidentState } from "./state.ts";
import { type IncidentContext, type IncidentStep, IncidentTransition } from "./transition.ts";

/** What incidents need of their node. */
export interface IncidentOptions {
  /** Absent: what is told is not traced. */
  readonly beginTrace?: BeginTrace | undefined;
  /** The installation's name, once it is known. */
  readonly installation: () => string | undefined;
}

/** The incident as a kind of actor; `rules`: the present ones. */
export function incidentBehaviour(
  rules: () => readonly AlertRule[],
  { beginTrace, installation }: IncidentOptions,
): Behaviour<IncidentState, IncidentMessage, IncidentReply, IncidentEffect> {
  return {
    kind: INCIDENT_KIND,
    decode: decodeIncident,
    encode: encodeIncident,
    receive: (state, message, context) =>
      receive(state, message, {
        context,
        beginTrace,
        installation: installation(),
        rules: rules(),
        rule: rules().find((rule) =>
          rule.name === state.subject.rule && coversIncident(rule, state.subject)
        ),
      }),
    wakes: { wake: () => ({ kind: "wake" }), overdue: null },
  };
}

function receive(
  state: IncidentState,
  message: IncidentMessage,
  scene: IncidentContext,
): IncidentStep {
  const turn = new IncidentTransition(state, scene);
  switch (message.kind) {
    case "wake":
      turn.checkJobs();
      turn.recheck();
      return turn.step();
    case "events":
      turn.events(message.events);
      return turn.step();
    case "ends":
      turn.ends(message);
      return turn.step();
    case "job-over":
      turn.lookAt([message.jobId]);
      return turn.step();
    case "looked":
      turn.jobsEnded(message.over, message);
      return turn.step();
    case "close":
      turn.close(message.note);
      return turn.step();
    case "silence":
      turn.silence(message.untilMs, message.note);
      return turn.step();
    default:
      return unreachable(message);
  }
}
