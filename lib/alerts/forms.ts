import { describeSuccessor } from "@/lib/contract";
import type { Message } from "./state";

/** What a message needs besides the alert. */
export interface Frame {
  /** Name of the cluster. */
  readonly cluster: string;
  /** The whole address of a page, by its path. */
  readonly linkTo: (page: string) => string;
}

/** Makes the body of a message. Names of locks are in it: no receiver may take them for markup, or for the name of a person. */
type Form = (message: Message, frame: Frame, receiver?: Receiver) => object;

export interface Receiver {
  readonly labels?: Readonly<Record<string, string>>;
  /** The time on its clock. */
  readonly now?: number;
}

const NO_ACTION = "No action is needed for this alert.";
const BEGINNINGS = { began: "", ended: "Resolved: ", test: "Test: ", missed: "" } as const;

const json: Form = (message, { cluster, linkTo }) => {
  const { id, event, cause, title, text, runbookUrl, page, since, at } = message;
  return {
    ...{ id, event, cause, cluster, title, text, link: linkTo(page) },
    nextStep: describeNextStep(message),
    runbookUrl,
    ...{ since: new Date(since).toISOString(), at: new Date(at).toISOString() },
  };
};

function describeNextStep({ event, nextStep, ending, successor }: Message): string {
  if (event !== "ended") return nextStep;
  return successor === undefined
    ? (ending?.nextStep ?? NO_ACTION)
    : `${describeSuccessor(successor)} ${successor.nextStep}`;
}

/** Slack rejects a message with a longer section. */
const SLACK_SECTION_MAX = 3000;

/** https://docs.slack.dev/messaging/sending-messages-using-incoming-webhooks */
const slack: Form = (message, { cluster, linkTo }) => {
  const lines = linesOf(message, cluster).filter((line) => line !== "");
  // Not buttons: without an interactive app, Slack shows a warning after each click.
  const links = listLinks(message, linkTo)
    .map(({ title, url }) => `<${slackText(encodeLinkDelimiters(url))}|${title}>`)
    .join(" · ");
  return {
    // Mattermost and Slack's notifications show only this.
    text: [...lines.map((line) => slackText(quoteMarkup(line))), links].join("\n"),
    blocks: [
      ...lines.map((line) => ({
        type: "section",
        text: { type: "plain_text", text: slackText(line).slice(0, SLACK_SECTION_MAX), emoji: false },
      })),
      { type: "section", text: { type: "mrkdwn", text: links, verbatim: true } },
    ],
  };
};

/** Mattermost always renders Markdown, emoji and @mentions, except in code spans. A command is one already, and must stay as it is. */
function quoteMarkup(text: string): string {
  return text.replace(/(`[^`\n\r]+`[.,]?(?!\S))|\S+/g, (word: string, span: string | undefined) =>
    span === undefined && /[@*_~`[\]\\$#]|:.+:|:\/\//.test(word) ? `\`${word.replaceAll("`", "'")}\`` : word,
  );
}

function encodeLinkDelimiters(url: string): string {
  return url.replaceAll("|", "%7C").replaceAll("(", "%28").replaceAll(")", "%29");
}

/** Slack reads `<!channel>` and the like also where the text comes from a program. */
function slackText(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}

/** For the workflow "Send webhook alerts to a channel". https://adaptivecards.io/explorer/TextRun.html: it has no Markdown, unlike a TextBlock. */
const teams: Form = (message, { cluster, linkTo }) => {
  const [title, ...lines] = linesOf(message, cluster);
  const block = (text: string, look: object = {}) => ({
    type: "RichTextBlock",
    inlines: [{ type: "TextRun", text, ...look }],
  });
  const content = {
    $schema: "http://adaptivecards.io/schemas/adaptive-card.json",
    type: "AdaptiveCard",
    version: "1.4",
    body: [block(title, { weight: "Bolder", size: "Medium" }), ...lines.map((line) => block(line))],
    actions: listLinks(message, linkTo).map((link) => ({ type: "Action.OpenUrl", ...link })),
  };
  return {
    type: "message",
    attachments: [{ contentType: "application/vnd.microsoft.card.adaptive", contentUrl: null, content }],
  };
};

/** The same as in prometheus-rules.yml, so that one route serves both. */
const ALERTMANAGER_LABELS: Readonly<
  Record<Message["cause"] | "test" | "missed", { alertname: string; severity: string }>
> = {
  no_quorum: { alertname: "RedlockNoQuorum", severity: "critical" },
  one_failure_away: { alertname: "RedlockOneFailureAway", severity: "warning" },
  two_holders: { alertname: "RedlockTwoHolders", severity: "critical" },
  stuck: { alertname: "RedlockStuckLock", severity: "warning" },
  no_expiry: { alertname: "RedlockLockWithoutExpiry", severity: "warning" },
  quarantined: { alertname: "RedlockNodeQuarantined", severity: "warning" },
  test: { alertname: "RedlockTest", severity: "info" },
  missed: { alertname: "RedlockMissedAlerts", severity: "warning" },
};
/** Longer than a usual `group_wait`, within which Alertmanager drops an alert that resolves. */
const TEST_ALERT_MS = 120_000;

/**
 * API v2. The labels identify the alert, so they hold nothing that changes over time or differs between consoles. Only a new label set
 * notifies again, so an update is a second alert with the label `update`. It lasts until the next update, or the end.
 *
 * Alertmanager compares the times with its own clock: an alert that ends in its future fires, and one that starts there can be rejected.
 */
const alertmanager: Form = (message, { cluster, linkTo }, { labels, now = message.at } = {}) => {
  const { id, alertId = id, event, title, text, runbookUrl, page, since, at } = message;
  const cause = event === "test" || event === "missed" ? event : message.cause;
  const briefly = now + TEST_ALERT_MS;
  const endsAt = { began: null, ended: Math.min(at, now), test: briefly, missed: briefly }[event];
  const create = (update: number, endsAt: number | null) => ({
    labels: {
      ...ALERTMANAGER_LABELS[cause],
      cluster,
      ...labels,
      cause,
      alert_id: alertId,
      ...(update > 0 && { update: String(update) }),
    },
    annotations: {
      summary: title,
      description: text,
      next_step: describeNextStep(message),
      runbook_url: runbookUrl,
    },
    startsAt: new Date(Math.min(since, at, now)).toISOString(),
    endsAt: endsAt === null ? undefined : new Date(endsAt).toISOString(),
    generatorURL: linkTo(page),
  });
  const { revision = 0, isUpdate } = message;
  return [
    create(0, endsAt),
    ...(revision > 0 ? [create(revision, endsAt)] : []),
    ...(revision > 1 && isUpdate ? [create(revision - 1, Math.min(at, now))] : []),
  ];
};

function listLinks({ page, runbookUrl }: Message, linkTo: Frame["linkTo"]): { title: string; url: string }[] {
  const links = [{ title: "Open in console", url: linkTo(page) }];
  return runbookUrl === undefined ? links : [...links, { title: "Runbook", url: new URL(runbookUrl).href }];
}

/** The title first. A resolved alert has a next step only if something remains to be done. */
function linesOf(
  { event, title, text, nextStep, endReason, ending, successor, gained }: Message,
  cluster: string,
): readonly [string, ...string[]] {
  const first = `${BEGINNINGS[event]}${title} (cluster ${cluster})`;
  if (endReason !== undefined) return [first, endReason];
  if (event !== "ended") return [first, text, `Next step: ${nextStep}`];
  const step = successor?.nextStep ?? ending?.nextStep;
  const lines = [successor ? describeSuccessor(successor) : ending?.text, gained, step && `Next step: ${step}`];
  return [first, ...lines.filter((line) => line !== undefined)];
}

export const FORMS = { json, slack, teams, alertmanager } as const;
