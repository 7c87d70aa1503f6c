// How long a page waits for its license: npm run measure. The server, Chromium and this program share the machine.

import { readFileSync } from "node:fs";
import { buildSync } from "esbuild";
import type { BrowserContext } from "playwright-core";
import { afterAll, beforeAll, test } from "vitest";
import type * as muster from "../src/browser.js";
import { Chromium, ROOT, serveFiles } from "./chromium.js";
import { freePort, Server } from "./server.js";

const VISITS = 41;
const quantiles = (times: number[]): string => {
  const sorted = times.toSorted((a, b) => a - b);
  return [50, 90].map((q) => `p${q} ${sorted[Math.floor((sorted.length * q) / 100)]!.toFixed(1)} ms`).join(", ");
};

let server: Server;
let context: BrowserContext;
const browser = new Chromium();
beforeAll(async () => {
  server = await Server.start();
  context = await browser.start();
});
afterAll(async () => {
  await browser.close();
  await server.close();
});

test.each([
  ["a page with WebCrypto", "localhost"],
  ["a page by plain http, without", "test"],
])("%s", async (title, domain) => {
  const port = await freePort();
  const grant = buildSync({ entryPoints: [`${ROOT}/sdk/typescript/src/grant.ts`], bundle: true, minify: true, format: "esm", write: false }).outputFiles[0]!.text;
  const page = (module: string) => `<!doctype html><script type="module">import * as muster from "${module}"; window.muster = muster;</script>`;
  serveFiles({ "/client": page("/muster.min.js"), "/grant": page("/grant.js"), "/grant.js": grant }, port);
  const vector = JSON.parse(readFileSync(`${ROOT}/protocol/testdata/vectors/grant.json`, "utf8"));
  const [opened, checkedIn, cold, warm]: number[][] = [[], [], [], []];
  for (let visit = 0; visit < VISITS; visit++) {
    const tab = await context.newPage();
    await tab.goto(`http://visit-${visit}.${domain}:${port}/client`); // an origin of its own: nothing is kept or known there
    const [open, checkIn] = await tab.evaluate(async ({ licenseKey, vendorKey }) => {
      const { muster } = window as unknown as { muster: typeof import("../src/browser.js") };
      const began = performance.now();
      const client = await muster.open({ licenseKey, vendorKey, use: { product: "DBR" } as muster.Use });
      const open = performance.now();
      await client.checkIn();
      return [open - began, performance.now() - open] as const;
    }, { licenseKey: server.licenseKey, vendorKey: server.vendorKey });
    opened!.push(open);
    checkedIn!.push(open + checkIn);
    await tab.goto(`http://visit-${visit}.${domain}:${port}/grant`);
    const times = await tab.evaluate(async ({ signed, proof, vendor, uuid }) => {
      const { muster } = window as unknown as { muster: typeof import("../src/grant.js") };
      const bytes = (hex: string) => Uint8Array.from(hex.match(/../g)!, (digits) => Number.parseInt(digits, 16));
      const use = { product: "barcode-reader", version: 10, edition: "mobile", deployment: "mobile" };
      const times: number[] = [];
      while (times.length < 20) {
        const began = performance.now();
        await muster.verifyGrant(bytes(signed), bytes(proof), [bytes(vendor)], bytes(uuid), use);
        times.push(performance.now() - began);
      }
      return times;
    }, { signed: vector.signed, proof: vector.proof, vendor: vector.vendor.public_key, uuid: vector.client_uuid });
    cold!.push(times[0]!);
    warm!.push(times.at(-1)!);
    await tab.close();
  }
  console.log(title);
  console.log(`open:                       ${quantiles(opened!)}`);
  console.log(`open and first check-in:    ${quantiles(checkedIn!)}`);
  console.log(`verification, the first:    ${quantiles(cold!)}`);
  console.log(`verification, the 20th:     ${quantiles(warm!)}`);
}, 300_000);
