import {
  AppError,
  endpoint,
  labAudienceSchema,
  labCommandAnswerSchema,
  labCommandBodySchema,
  labDriverBodySchema,
  labRunBodySchema,
  labRunParamsSchema,
  labRunSchema,
  labSchema,
  labViewerQuerySchema,
} from "@/lib/contract";
import type { ActionContext } from "../context";
import { recorded } from "../record";

// The Quorum Lab. `viewer` identifies the page that sends a request. If another page controls the run, the request is refused.

export const readLab = endpoint("GET /lab", {
  summary: "List lab scenarios and recent runs",
  query: labViewerQuerySchema.loose(),
  answer: labSchema,
  async run({ query: { viewer } }, { console: { lab } }: ActionContext) {
    if (viewer != null) lab.notePoll(viewer);
    return lab.view();
  },
});

/** Answers at once; the run goes on. */
export const startLabRun = endpoint("POST /lab/runs", {
  summary: "Run a scenario on dedicated processes; one run at a time",
  role: "admin",
  errors: ["forbidden", "lab_busy", "lab_unavailable"],
  body: labRunBodySchema,
  answer: labRunSchema,
  async run({ body }, context: ActionContext) {
    const { viewer: _, ...details } = body;
    return recorded(context, { action: "lab.started", target: body.scenario, details }, async () => {
      const answer = await context.console.lab.start(body);
      return { answer, outcome: "started", details: { run: answer.id, seed: answer.seed, n: answer.n } };
    });
  },
});

export const readLabRun = endpoint("GET /lab/runs/{run}", {
  summary: "Get the events of a run; the last ten runs are kept",
  errors: ["not_found"],
  params: labRunParamsSchema,
  answer: labRunSchema,
  run: async ({ params }, { console: { lab } }: ActionContext) => lab.run(params.run),
});

/** Ends a run and everything it has started. */
export const stopLabRun = endpoint("DELETE /lab/runs/{run}", {
  summary: "Stop a run",
  role: "admin",
  errors: ["not_found", "lab_busy"],
  params: labRunParamsSchema,
  query: labViewerQuerySchema,
  answer: labRunSchema,
  async run({ params: { run }, query }, context: ActionContext) {
    const { state, scenario } = context.console.lab.run(run);
    if (state !== "starting" && state !== "playing") {
      throw new AppError("not_found", "This run has ended and its processes have stopped.");
    }
    return recorded(context, { action: "lab.stopped", target: scenario, details: { run } }, async () => {
      const answer = await context.console.lab.stop(run, query.viewer ?? null);
      return { answer, outcome: answer.state, details: { run } };
    });
  },
});

/** Lets a page control a run, even if another one did. */
export const takeOverLabRun = endpoint("POST /lab/runs/{run}/driver", {
  summary: "Take control of the current run",
  role: "admin",
  errors: ["not_found"],
  params: labRunParamsSchema,
  body: labDriverBodySchema,
  answer: labAudienceSchema,
  async run({ params: { run }, body }, context: ActionContext) {
    const { scenario } = context.console.lab.run(run);
    return recorded(context, { action: "lab.taken_over", target: scenario, details: { run } }, async () => {
      return { answer: context.console.lab.takeOver(run, body.viewer), outcome: "taken over", details: { run } };
    });
  },
});

export const commandLabRun = endpoint("POST /lab/runs/{run}/commands", {
  summary: "Send a command to an interactive run; limited to the user in control, if any",
  role: "admin",
  errors: ["not_found", "lab_busy", "lab_unavailable"],
  params: labRunParamsSchema,
  query: labViewerQuerySchema,
  body: labCommandBodySchema,
  answer: labCommandAnswerSchema,
  async run({ params: { run }, query, body }, context: ActionContext) {
    const { scenario } = context.console.lab.run(run);
    const details = { run, ...body };
    return recorded(context, { action: "lab.commanded", target: scenario, details }, async () => {
      const answer = await context.console.lab.command(run, body, query.viewer ?? null);
      return { answer, outcome: answer.text, details };
    });
  },
});
