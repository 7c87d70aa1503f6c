// The background work after a seat was lost, against a real server. [WAIT-1]

import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { Client } from "../src/client.js";
import { inTurn, MemoryStore } from "../src/platform.js";
import { longPause, retryPause } from "../src/schedule.js";
import { RETRY_MAX_MS } from "../src/timing.js";
import { ROOT } from "./chromium.js";
import { Server } from "./server.js";

const item = (name: string) => `
- {ItemId: ${name}, Product: ${name}, ChargeWay: concurrent-device, Quota: 1, Tolerance: 0, OveruseBudget: 0, FreeCap: 100, Borrow: 1d,
   Start: 2026-01-01, Expiry: never}`;

let server: Server;
beforeAll(async () => void (server = await Server.start(["sleeps", "leaves", "ends"].map(item).join(""))));
afterAll(() => server.close());

const clients: Client[] = [];
afterEach(async () => {
  for (const client of clients.splice(0)) await client.close(0);
});

async function opened(product: string, bootClock = () => performance.now()): Promise<Client> {
  const { licenseKey, vendorKey } = server;
  const store = Object.assign(new MemoryStore(), { keeps: true });
  const platform = { store, deployment: "server", bootClock, machine: [], turn: inTurn() };
  const client = await Client.start({ licenseKey, vendorKey, use: { product } }, platform);
  clients.push(client);
  return client;
}

/** A client that has waited for its seat, and loses it to another one while its timers stand still. */
async function afterSuspend(product: string) {
  let slept = 0;
  const [events, onPosition] = [[] as string[], vi.fn()];
  const [client, holder] = [await opened(product, () => performance.now() + slept), await opened(product)];
  const { activeUntil } = await client.checkIn({ waitForSeat: 60_000, onPosition });
  for (const kind of ["ended", "used-up", "queued", "renewed"] as const) {
    client.on(kind, ({ position = "" }) => events.push(`${kind}${position}`));
  }
  const adder = client.adder(3_600_000);
  await adder.add(""); // a freed device has no grant to count under
  server.cli("device", "free-seat", client.uuid, `100001/${product}`);
  await holder.checkIn();
  slept = activeUntil.getTime() - client.now + 10_000;
  await expect.poll(() => events).toEqual(["ended", "used-up", "queued1"]);
  return { client, adder, holder, events, onPosition };
}

test("a client that wakes up without its seat waits in the queue, and sends meanwhile", async () => {
  const { client, adder, holder, events, onPosition } = await afterSuspend("sleeps");
  expect(client.reason?.what).toMatch(/gave it no new one; this device waits for a seat, at position 1 /);
  await adder.flush();
  client.wake();
  await expect.poll(() => client.unsent).toBe(0);
  await holder.release();
  await expect.poll(() => events.slice(3)).toEqual(["renewed"]);
  expect([client.valid, onPosition.mock.calls]).toEqual([true, []]);
});

test("a release ends that wait", async () => {
  const { client } = await afterSuspend("leaves");
  await client.release();
  expect(client.reason?.what).not.toContain("queue");
});

test("that wait keeps no program from ending", async () => {
  const cli = [join(ROOT, "bin/muster"), server.data].map((text) => JSON.stringify(text));
  const program = `import { start } from ${JSON.stringify(join(ROOT, "sdk/typescript/dist/node.js"))};
    import { execFileSync } from "node:child_process";
    const begin = (dir) => start(${JSON.stringify(server.licenseKey)}, ${JSON.stringify(server.vendorKey)}, "ends",
      { dir: ${JSON.stringify(server.home)} + dir, waitForSeat: 60_000 });
    const [client, busy] = [await begin("/first"), setInterval(() => {}, 1000)];
    execFileSync(${cli[0]}, ["device", "free-seat", client.uuid, "100001/ends", "--data", ${cli[1]}]);
    await begin("/second");
    client.on("queued", ({ position }) => (console.log(position), clearInterval(busy)));
    await client.add("");
    await client.send(); // the answer says that the seat was freed`;
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "-e", program]);
  expect(stdout).toBe("1\n");
});

test("no pause between two rounds is longer than the limit", () => {
  const pauses = Array.from({ length: 2000 }, (_, i) => Math.max(longPause(), retryPause(i + 1)));
  expect(Math.max(...pauses)).toBeLessThanOrEqual(RETRY_MAX_MS);
});
