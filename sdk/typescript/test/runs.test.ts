// Short runs of a Node program on a device that is started each day and has its clock set back. [CLI-11]

import { mkdtempSync, rmSync } from "node:fs";
import * as os from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { type Client, open } from "../src/node.js";
import { Server } from "./server.js";

const HOUR = 3_600_000;
const device = vi.hoisted(() => ({ upMs: 0 }));
vi.mock("node:os", async (original) => ({ ...(await original<typeof os>()), uptime: () => device.upMs / 1000 }));

let server: Server;
beforeAll(async () => void (server = await Server.start()));
afterEach(() => void vi.useRealTimers());
afterAll(() => server.close());

test.each(["closes", "is killed"])("a grant ends by the time that a program has seen, which uses nothing and %s", async (end) => {
  const dir = mkdtempSync(join(os.tmpdir(), "muster-state-"));
  const run = async (upMs: number, work: (client: Client) => unknown, online = false): Promise<void> => {
    device.upMs = upMs;
    const { licenseKey, vendorKey } = server;
    const client = await open({ dir, licenseKey, vendorKey, use: { product: "DBR" }, fetch: online ? fetch : async () => Promise.reject(new TypeError("no network")) });
    await work(client);
    if (end === "closes") await client.close();
  };
  const start = Date.now();
  // A killed process does nothing any more.
  vi.useFakeTimers({ now: start, toFake: ["Date", "setTimeout", "clearTimeout", "setInterval", "clearInterval"] });
  let lasts = 0;
  await run(HOUR, async (client) => void (lasts = (await client.checkIn()).activeUntil.getTime() - start), true);
  let days = 0;
  for (let valid = true; valid && days < 60; days++) {
    for (const upMs of [HOUR / 12, 10 * HOUR]) await run(upMs, (client) => void (valid = client.valid));
  }
  expect(days).toBe(Math.ceil(lasts / (10 * HOUR)));
  rmSync(dir, { recursive: true });
});
