import { expect, test } from "vitest";
import { classifyValue } from "@/lib/masters/layouts";

test.each([
  ["kQzvTnWbxRfaLmYp", "token"],
  ["hqzvtn4bxRfaLmyp", "token"],
  ["importWorkerNumber01", "identifier"],
  ["ProcessingStarted", "other"],
])("without a layout, the value %s is a %s", (value, kind) => expect(classifyValue(value, undefined)).toBe(kind));
