// `check` in Node against a real server, and against other programs at its address.

import { once } from "node:events";
import { createServer } from "node:http";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type CheckOptions, check, start } from "../src/node.js";
import { freePort, Server } from "./server.js";

let server: Server;
let other: Server;
beforeAll(async () => {
  server = await Server.start();
  other = await Server.start();
});
afterAll(() => Promise.all([server?.close(), other?.close()]));

/** Checks the server's license key with some addresses, and returns the step that fails at each. */
async function failures(addresses: string[], options?: CheckOptions): Promise<{ ok: boolean; failed: unknown[] }> {
  server.cli("address", "set", ...addresses);
  server.readKey();
  const diagnosis = await check(server.licenseKey, options);
  const failed = diagnosis.addresses.map(({ steps }) => steps.find(({ outcome }) => outcome === "failed"));
  for (const step of failed) if (step) expect(diagnosis.report).toContain(`What helps: ${step.remedy}`);
  return { ok: diagnosis.ok, failed: failed.map((step) => step?.code ?? step?.name) };
}

test("a sound key passes, and leaves no device", async () => {
  expect(await failures([server.url], { product: "DBR", vendorKey: server.vendorKey }))
    .toEqual({ ok: true, failed: [undefined] });
  expect(server.cli("item", "show", "100001/scans").usage.authorizations).toBe(0);
});

test("each fault on the way is found at its step", async () => {
  const [closed, port] = [await freePort(), await freePort()];
  const proxy = createServer((_, answer) => answer.writeHead(502).end("bad gateway"));
  await once(proxy.listen(port, "127.0.0.1"), "listening");
  const bad = [`http://127.0.0.1:${closed}`, `https://127.0.0.1:${port}`, `http://127.0.0.1:${port}`, other.url];
  expect(await failures(bad)).toEqual({ ok: false, failed: ["tcp", "certificate", "http", "handshake"] });
  expect(await failures([bad[0] as string, server.url])).toEqual({ ok: true, failed: ["tcp", undefined] });
  expect(await failures(["tcp://127.0.0.1:1"])).toEqual({ ok: false, failed: [undefined] });
  proxy.close();
});

test("a license that does not fit is found", async () => {
  expect(await failures([server.url], { product: "OTHER" })).toEqual({ ok: false, failed: [106] });
  expect(await failures([server.url], { vendorKey: other.vendorKey })).toEqual({ ok: false, failed: ["project"] });
  await (await start(server.licenseKey, server.vendorKey, "SEAT", { dir: join(server.home, "seat") })).close();
  const { addresses } = await check(server.licenseKey, { product: "SEAT" });
  expect(addresses[0]?.steps.at(-1)).toMatchObject({ name: "quota", outcome: "failed", code: 120 });
});
