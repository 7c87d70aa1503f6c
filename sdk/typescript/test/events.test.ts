// Reasons, events, adders, repeated codes and aborts, against the real server.

import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { Client, type Options } from "../src/client.js";
import type { EventKind } from "../src/events.js";
import { check, MusterError, start } from "../src/node.js";
import { inTurn, MemoryStore } from "../src/platform.js";
import { Sightings } from "../src/sightings.js";
import type { State } from "../src/state.js";
import { Server } from "./server.js";

const DAY_MS = 86_400_000;
const day = (ahead: number) => new Date(Date.now() + ahead * DAY_MS).toISOString().slice(0, 10);
const lastDay = day(2);

let server: Server;
beforeAll(async () => {
  server = await Server.start(`
- {ItemId: ends, Product: ENDS, ChargeWay: scan, Quota: 500, Start: 2026-01-01, Expiry: ${lastDay}, Grace: 2d,
   OfflineFor: 30d}
- {ItemId: endless, Product: ENDLESS, ChargeWay: scan, Quota: 500, Start: 2026-01-01, Expiry: never, OfflineFor: 1d}
- {ItemId: bound, Product: BOUND, ChargeWay: scan, Quota: 500, Start: 2026-01-01, Expiry: never, Machine: bound}`);
});
afterAll(() => server.close());

const clients: Client[] = [];
afterEach(async () => {
  vi.restoreAllMocks();
  for (const client of clients.splice(0)) await client.close();
});

/** A device whose network, disk and clock a test controls. */
class Device extends MemoryStore {
  online = true;
  full = false;
  ahead = 0;
  writes = 0;
  refused = 0;
  events: string[] = [];
  parts: string[][] = [];

  override update<T>(change: (state: State) => T): Promise<T> {
    this.writes++;
    return this.full ? Promise.reject(new MusterError("not-kept", "full", "make room")) : super.update(change);
  }

  async open(product: string, options: Partial<Options> = {}): Promise<Client> {
    const { licenseKey, vendorKey } = server;
    const post: typeof fetch = (...request) =>
      this.online ? fetch(...request) : Promise.reject(new Error(`ECONNREFUSED ${++this.refused}`));
    const bootClock = () => performance.now() + this.ahead;
    const client = await Client.start({ licenseKey, vendorKey, use: { product }, fetch: post, ...options }, {
      store: Object.assign(this, { keeps: true }), deployment: "server", bootClock, machine: this.parts, turn: inTurn(),
    });
    clients.push(client);
    const kinds: EventKind[] = ["renewed", "in-grace", "ended", "used-up"];
    for (const kind of kinds) client.on(kind, ({ kind, text }) => this.events.push(`${kind}: ${text}`));
    return client;
  }

  async licensed(product: string, options: Partial<Options> = {}): Promise<Client> {
    const client = await this.open(product, options);
    await client.checkIn();
    return client;
  }

  /** Expects exactly these events since it was last asked. */
  async saw(...beginnings: string[]): Promise<void> {
    await expect.poll(() => this.events.map((event, i) => event.slice(0, beginnings[i]?.length))).toEqual(beginnings);
    this.events = [];
  }
}

test("the grant tells the license's end and quota", async () => {
  const { grant } = await new Device().licensed("ENDS");
  const expires = Date.parse(lastDay) + DAY_MS;
  expect(grant).toMatchObject({ expires: new Date(expires), graceUntil: new Date(expires + 2 * DAY_MS), quota: 500 });
  expect((await new Device().licensed("ENDLESS")).grant).toMatchObject({ expires: undefined, graceUntil: undefined });
});

test("grace and end come offline by the timer, and once", async () => {
  const device = new Device();
  const client = await device.licensed("ENDS");
  device.online = false;
  device.ahead += client.grant!.expires!.getTime() - client.now - 300;
  client.on("renewed", () => undefined); // it looks at the clock, which has jumped
  await device.saw(`in-grace: the license expired on ${lastDay}; its last`, `ended: the grant ended at ${day(3)} 00:00:00 UTC`);
  device.ahead += 3 * DAY_MS;
  client.wake();
  await device.saw();
  expect(client.reason).toMatchObject({ code: "grant-over", what: `the license ended on ${lastDay}` });
  await client.close();
  await device.open("ENDS");
  await device.saw("ended"); // it held before the start
});

test("a renewal is an event, and a listener that throws does no harm", async () => {
  const logged = vi.spyOn(console, "error").mockImplementation(() => undefined);
  const device = new Device();
  const client = await device.licensed("DBR");
  const removed = vi.fn();
  client.on("renewed", removed)();
  client.on("renewed", () => Promise.reject(new Error("of the application")));
  await client.checkIn();
  await client.release();
  await device.saw("renewed");
  expect([removed.mock.calls.length, logged.mock.calls.length, client.reason?.code]).toEqual([0, 1, "no-license"]);
  expect(() => client.on("over" as EventKind, removed)).toThrow(RangeError);
});

test("without a server, the error names the reason first, and work goes on only if it does", async () => {
  const device = new Device();
  const offline = async () => {
    device.online = false;
    const client = await device.open("ENDLESS");
    const failure = client.checkIn().catch((error: Error) => error.message);
    await expect.poll(() => device.refused).toBeGreaterThan(0);
    await client.close(0); // it does not try again then
    [device.online, device.refused] = [true, 0];
    return failure;
  };
  const silent = `no license server answered (${server.url}): check the network`;
  expect(await offline()).toBe(silent);
  await (await device.licensed("ENDLESS")).close();
  expect(await offline()).toBe(`${silent}; work goes on while the grant is valid`);
  device.ahead = 2 * DAY_MS;
  expect(await offline()).toMatch(/^the grant ended at .* UTC, and no license server answered .*: check the network$/);
});

test("a used-up quota is told, and the grant stays valid", async () => {
  const device = new Device();
  const client = await device.licensed("FEW");
  await client.add("", 10);
  await client.send();
  await device.saw("used-up: the license's quota is used up");
  expect(client.valid).toBe(true);
  await expect(client.checkIn()).rejects.toMatchObject({ code: 120, remedy: "get a larger quota from the vendor" });
  await device.saw();
});

test("a freed seat that another device has taken ends the grant, also for the next run", async () => {
  const device = new Device();
  const client = await device.licensed("SEAT");
  server.cli("device", "free-seat", client.uuid, "100001/seats");
  const other = await new Device().licensed("SEAT");
  await client.add("");
  await client.send();
  await device.saw("ended: the operator freed this device's seat", "used-up: all seats are taken");
  expect([client.reason?.code, client.problem?.code]).toEqual(["no-license", 120]);
  await client.close();
  await other.release();
  const next = await device.open("SEAT");
  expect(next.valid).toBe(false);
  await expect.poll(() => next.valid).toBe(true); // it checks in by itself
  await next.release();
});

test("a grant holds while its disk and card are there, and the reason names facts that can't be read", async () => {
  const device = new Device();
  const on = (disks: string[], cards: string[]) => {
    device.parts = [["id"], ["cpu"], disks, cards];
    return device.open("BOUND");
  };
  const first = await on(["a", "b"], ["card"]);
  const { machine } = await first.checkIn();
  await first.close();
  const docked = await on(["b", "a"], ["dock", "card"]);
  expect([docked.valid, docked.deviceCode]).toEqual([true, first.deviceCode]);
  expect((await docked.checkIn()).machine).toBe(machine);
  await docked.close();
  device.online = false;
  expect((await on([], [])).reason).toMatchObject({
    code: "copied", what: "the license is bound to this machine's board or disk and network card, which can't be read now",
  });
  expect((await on(["c"], ["dock"])).reason?.what).toBe("the grant was given to another machine");
});

test("an adder counts in memory, keeps its sums when the disk is full, and loses none at the close", async () => {
  const [device, before, problems] = [new Device(), server.uses("scans"), [] as unknown[]];
  const client = await device.licensed("DBR", { onProblem: ({ code }) => problems.push(code) });
  const [slow, fast] = [client.adder(DAY_MS), client.adder(10)];
  device.writes = 0;
  for (let i = 0; i < 10_000; i++) await slow.add(i % 2 ? "QR" : "1D");
  expect([device.writes, client.unsent]).toEqual([0, 0]);
  await expect(slow.add("Aztec")).rejects.toMatchObject({ code: "module" });
  await expect(slow.add("QR", 0)).rejects.toThrow(RangeError);
  expect(() => client.adder(0)).toThrow(RangeError);
  device.full = true;
  await fast.add("QR", 7);
  await expect.poll(() => problems).toContain("not-kept");
  device.full = false;
  await expect.poll(() => client.unsent).toBe(7);
  await client.close();
  expect(server.uses("scans") - before).toBe(10_007);
  await expect(slow.add("QR")).rejects.toMatchObject({ code: "closed" });
});

test("with a credit, an adder writes through, and its end is a reason and an event", async () => {
  const device = new Device();
  const client = await device.licensed("CREDIT", { onProblem: () => undefined });
  device.online = false;
  const adder = client.adder(DAY_MS);
  await adder.add("", 10);
  await expect(adder.add("")).rejects.toMatchObject({ code: "credit" });
  expect([client.left, client.reason?.code]).toEqual([0, "credit"]);
  await device.saw("used-up: the device has used all");
});

test("a repeated code counts once, and a failed add is no sighting", async () => {
  vi.spyOn(performance, "now").mockReturnValue(performance.now());
  const device = new Device();
  const client = await device.licensed("DBR");
  const adder = client.adder();
  const codes = [["QR", "a"], ["QR", "a"], ["1D", "a"], ["QR", Uint8Array.of(97)], ["QR", "b"]] as const;
  const counted = await Promise.all(codes.map(([module, code]) => client.addCode(module, code)));
  expect(counted).toEqual([true, false, true, false, true]);
  device.full = true;
  await expect(client.addCode("QR", "c")).rejects.toMatchObject({ code: "not-kept" });
  device.full = false;
  expect([await adder.addCode("QR", "a"), await adder.addCode("QR", "c")]).toEqual([false, true]);
  await adder.flush();
  expect(client.unsent).toBe(4);
});

test("each sighting starts the three seconds again, and the oldest of 4,097 codes is forgotten", async () => {
  let now = 0;
  const sightings = new Sightings(() => now);
  const see = (code: string, at: number) => ((now = at), sightings.count("QR", code, async () => undefined));
  const counted = [await see("a", 0), await see("a", 2999), await see("a", 5998), await see("a", 8998)];
  expect(counted).toEqual([true, false, false, true]);
  for (let i = 0; i < 4096; i++) await see(`${i}`, 9000);
  expect([await see("0", 9000), await see("a", 9000)]).toEqual([false, true]);
});

test("an abort ends the request and the calls that wait behind it, and loses nothing", async () => {
  const before = server.uses("scans");
  let [hangs, requests] = [false, [] as AbortSignal[]];
  const post: typeof fetch = async (url, request) => {
    const answer = await fetch(url, request);
    if (!hangs) return answer;
    requests.push(request!.signal!);
    return new Promise((_, fail) => request!.signal!.addEventListener("abort", fail));
  };
  const client = await new Device().licensed("DBR", { fetch: post });
  await client.add("QR", 3);
  hangs = true;
  const [first, second] = [new AbortController(), new AbortController()];
  const [sending, releasing] = [client.send(first), client.release(second)];
  await expect.poll(() => requests.length).toBe(1);
  second.abort("second");
  await expect(releasing).rejects.toBe("second");
  first.abort("first");
  expect(requests[0]!.aborted).toBe(true);
  await expect(sending).rejects.toBe("first");
  await expect(client.checkIn(first)).rejects.toBe("first");
  expect([client.valid, client.problem]).toEqual([true, undefined]);

  const { licenseKey, vendorKey, home } = server;
  const options = () => ({ fetch: post, signal: AbortSignal.timeout(50) });
  const timedOut = { name: "TimeoutError" };
  await expect(check(licenseKey, options())).rejects.toMatchObject(timedOut);
  await expect(start(licenseKey, vendorKey, "DBR", { dir: `${home}/d`, ...options() })).rejects.toMatchObject(timedOut);
  hangs = false;
  await client.send();
  expect(server.uses("scans") - before).toBe(3);
});
