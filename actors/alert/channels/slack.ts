/**
 * Slack: a notice as a message for an incoming webhook.
 * Source: api.slack.com, "Sending messages using incoming webhooks", Block Kit reference (limits).
 * @module
 */
import { shorten } from "../../../runtime/cut.ts";
import { type AlertNotification, detailsOf, headingOf, summaryOf } from "../notification.ts";
import { type HttpMessage, jsonMessage } from "./http_message.ts";

/** Slack's bounds, characters: of a header's text, and of a section's. */
const HEADER_CHARS_MAX = 150;
const SECTION_CHARS_MAX = 3_000;
/** Worst case of escaping: `&amp;` for `&`. */
const ESCAPED_CHARS_MAX = 5;

/** The message; `url` is the webhook's own. */
export function slackMessage(
  notification: AlertNotification,
  { url, link = null }: { readonly url: string; readonly link?: string | null },
): HttpMessage {
  const { status, quieted } = notification;
  const over = quieted ? ":grey_question:" : ":white_check_mark:";
  const icon = status === "firing" ? ":rotating_light:" : over;
  const summary = shorten(summaryOf(notification), SECTION_CHARS_MAX / ESCAPED_CHARS_MAX);
  const details = shorten(
    detailsOf(notification).join("\n"),
    SECTION_CHARS_MAX / ESCAPED_CHARS_MAX,
  );
  const there = link === null ? "" : `\n<${escaped(link)}|Show it in Orrery>`;
  // Verbatim: a name that looks like a channel's or a person's is neither.
  const said = (text: string) => ({ type: "mrkdwn", text, verbatim: true });
  return jsonMessage(url, {
    text: escaped(summary),
    blocks: [
      {
        type: "header",
        text: {
          type: "plain_text",
          text: shorten(`${icon} ${headingOf(notification)}`, HEADER_CHARS_MAX),
          emoji: true,
        },
      },
      { type: "section", text: said(escaped(summary)) },
      { type: "context", elements: [said(escaped(details) + there)] },
    ],
  });
}

/** Slack reads `&`, `<` and `>` as markup: a job's error could mention everyone. */
function escaped(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}
