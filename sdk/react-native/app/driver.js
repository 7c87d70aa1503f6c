// The SDK as React Native loads it, for the conformance suite, sdk/conformance.

import "./globals.js";
import { deviceCode, open, start } from "@muster/client";
import { answerer } from "../../typescript/test/operations.mjs";
import { bootClock, serve, storageIn } from "./native.js";

serve(answerer(() => ({ open, start }), (directory) => ({ storage: storageIn(directory), bootClock }), {
  sdk: () => ({ name: "React Native", processes: 1, phone: 1, version: 6, features: 1 }),
  deviceCode: async ({ directory, product }) =>
    ({ code: await deviceCode(product, { storage: storageIn(directory) }) }),
  load: () => ({ microseconds: 0, linked: 1 }),
}));
