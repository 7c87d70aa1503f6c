// This SDK in Node for the conformance suite, sdk/conformance.

import { createInterface } from "node:readline";
import { answerer, launched, microseconds } from "./operations.mjs";

const sdk = () => import("../dist/node.js");
const answer = answerer(sdk, (dir) => ({ dir: dir || undefined }), {
  sdk: () => ({ name: "TypeScript", processes: 0, version: 8, features: 1 }),
  deviceCode: async ({ directory, product }) => ({ code: await (await sdk()).deviceCode(product, { dir: directory }) }),
  load: async () => ({ microseconds: await microseconds(sdk) }),
});

for await (const line of createInterface({ input: process.stdin })) console.log(await answer(line));
if (!launched) process.exit(0); // a call may still wait for a seat
