/**
 * Email: a notice as a mail. Mails of one incident form a thread, and a repeated one has the same id.
 * Source: RFC 5322 §3.6.4 (identification fields), RFC 3834 §5 (Auto-Submitted).
 * @module
 */
import { shorten } from "../../../runtime/cut.ts";
import { type AlertNotification, detailsOf, severityOf, summaryOf } from "../notification.ts";

/** Longest subject, characters: what mail programs show. */
const SUBJECT_CHARS_MAX = 200;

/** A mail. */
export interface MailMessage {
  readonly from: string;
  readonly to: readonly string[];
  readonly subject: string;
  readonly text: string;
  readonly messageId: string;
  readonly headers: Readonly<Record<string, string>>;
}

/** The mail from and to whom the channel says. */
export function mailMessage(
  notification: AlertNotification,
  { id, from, to, link = null }: {
    /** Names the delivery: the same when it is repeated. */
    readonly id: string;
    readonly from: string;
    readonly to: readonly string[];
    readonly link?: string | null;
  },
): MailMessage {
  const { installation } = notification;
  const thread = idText(`${notification.incident}.${notification.episode}`, installation);
  return {
    from,
    to,
    subject: shorten(`[Orrery] ${summaryOf(notification)}`, SUBJECT_CHARS_MAX).toWellFormed(),
    text: [
      summaryOf(notification),
      "",
      ...detailsOf(notification),
      ...(link === null ? [] : ["", link]),
      "",
    ]
      .join("\n").toWellFormed(),
    messageId: idText(id, installation),
    headers: {
      "In-Reply-To": thread,
      "References": thread,
      "Auto-Submitted": "auto-generated",
      "X-Orrery-Incident": notification.incident,
      "X-Orrery-Status": notification.status,
      "X-Priority": severityOf(notification.kind) === "critical" ? "1" : "3",
    },
  };
}

/** The address of a mailbox, which may be written with a name: `Ops <ops@example.com>`. */
export function addressOf(mailbox: string): string {
  return (/<([^<>]*)>\s*$/.exec(mailbox)?.[1] ?? mailbox).trim();
}

/** The form of a message's id: ids of jobs hold what it must not. */
function idText(id: string, installation: string | undefined): string {
  const domain = installation === undefined ? "orrery" : `${installation}.orrery`;
  return `<${id.replace(/[^A-Za-z0-9.-]/g, ".")}@${domain}>`;
}
