import { bundleEngine } from "@/lib/setup/package/engine.mjs";
import { testSetups } from "../support/parity/rig";
import { SETUPS } from "../support/parity/setups";

testSetups(SETUPS, bundleEngine);
