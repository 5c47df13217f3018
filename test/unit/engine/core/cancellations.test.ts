import * as fc from "fast-check";
import { expect, test } from "vitest";
import { asToken } from "@/lib/engine/core";
import { type Cancellation, Cancellations } from "@/lib/engine/core/engine";

const steps = fc.array(fc.tuple(fc.constantFrom("begin", "take", "take known", "drop", "drop"), fc.nat()), {
  maxLength: 80,
  size: "max",
});

test("all requests of a token that are in flight share one cancellation, in any order of their ends", async () => {
  const property = fc.property(steps, async (planned) => {
    const cancellations = new Cancellations();
    const begun: Cancellation[] = [];
    const inUse: Cancellation[] = [];
    for (const [step, choice] of planned) {
      const known = begun[choice % begun.length];
      if (step === "begin" || known === undefined) {
        const cancellation = cancellations.begin(asToken(String(begun.length)));
        begun.push(cancellation);
        inUse.push(cancellation);
      } else if (step === "drop") for (const each of inUse.splice(choice % inUse.length, 1)) cancellations.drop(each);
      else inUse.push(cancellations.take(known.token, step === "take" ? undefined : known));
      expect(new Set(inUse).size).toBe(new Set(inUse.map(({ token }) => token)).size);
    }
    const idle = cancellations.idle();
    for (const each of inUse) cancellations.drop(each);
    await idle;
  });
  await fc.assert(property);
});
