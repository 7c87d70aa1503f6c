// Device licenses, waiting and borrowing against a real server: what the conformance suite does not ask of this SDK.

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { type Client, check, deviceCode, type MusterError, type StartOptions, start } from "../src/node.js";
import { qrContent, qrSvg, qrText } from "../src/qr.js";
import { Chromium, chromiumPath, ROOT, serveFiles } from "./chromium.js";
import { freePort } from "./server.js";
import { TestServer } from "./testserver.js";

let server: TestServer;
const home = mkdtempSync(join(tmpdir(), "muster-terms-"));
const clients: Client[] = [];
beforeAll(async () => {
  server = await TestServer.start();
}, 300_000);
afterEach(async () => {
  vi.unstubAllEnvs();
  for (const client of clients.splice(0)) await client.close(0);
});
afterAll(async () => {
  await server.close();
  rmSync(home, { recursive: true, force: true });
});

const newDir = () => mkdtempSync(join(home, "dir-"));
const day = (ahead: number) => new Date(Date.now() + ahead * 86_400_000).toISOString().slice(0, 10);
const unplugged = () => Promise.reject(new TypeError("no network"));
const oneSeat = (id: string) => server.ask(`item ${id} Cad concurrent-device 1; OveruseBudget: 0; Borrow: 14d`);

async function started(key: string, product: string, options: StartOptions = {}): Promise<Client> {
  const client = await start(key, server.vendorKey, product, { version: 3, dir: newDir(), ...options });
  clients.push(client);
  return client;
}

test("a device license in the default folder, also for the code of a client with a license key", async () => {
  vi.stubEnv("XDG_STATE_HOME", newDir());
  const served = await started(await server.ask("item home Scan scan 100"), "Scan", { dir: undefined });
  const codes = [await deviceCode("Scan"), served.deviceCode];
  expect(codes[0]).not.toBe(codes[1]);
  for (const code of codes) {
    const fetch = vi.fn(unplugged);
    const client = await started(await server.ask(`device home ${code} 5`), "Scan", { dir: undefined, fetch });
    await client.add("", 2);
    await client.send();
    await client.close();
    expect([client.deviceCode, client.remaining, client.unsent, fetch.mock.calls]).toEqual([code, 3, 0, []]);
  }
  await expect(started("", "Scan")).rejects.toThrow("the license key or device license is missing");
});

test("check reports on a device license", async () => {
  await server.ask("item checked Scan scan 100");
  const [dir, other, { vendorKey }] = [newDir(), newDir(), server];
  const license = await server.ask(`device checked ${await deviceCode("Scan", { dir })} 5`);
  expect(await check(license, { vendorKey, dir }))
    .toMatchObject({ ok: true, report: expect.stringContaining("5 uses left") });
  expect(await check(license, { vendorKey, dir: other }))
    .toMatchObject({ ok: false, summary: expect.stringContaining(await deviceCode("Scan", { dir: other })) });
  expect((await check(license, { vendorKey, dir, product: "Other" })).ok).toBe(false);
  expect((await check(license)).report).toContain("give the vendor key");
});

test("start waits for a seat, until it is aborted, the time is over or it has one", async () => {
  const key = await oneSeat("waited");
  const holder = await started(key, "Cad");
  const positions: number[] = [];
  const onPosition = (position: number) => {
    positions.push(position);
    holder.release();
  };
  const [dir, stop] = [newDir(), new AbortController()]; // one device, which keeps its place
  const aborted = { signal: stop.signal, onPosition: () => stop.abort("no") };
  await expect(started(key, "Cad", { dir, waitForSeat: 60_000, ...aborted })).rejects.toBe("no");
  await expect(started(key, "Cad", { dir, waitForSeat: 300 }))
    .rejects.toMatchObject({ code: 120, what: "no seat came free within 0.3 s; this device was at position 1 of the queue" });
  expect((await started(key, "Cad", { dir, waitForSeat: 60_000, onPosition })).valid).toBe(true);
  expect(positions).toEqual([1]);
  await expect(started(key, "Cad", { waitForSeat: -1 })).rejects.toThrow(RangeError);
});

test("a seat is borrowed until the end of a day, and a server that is away is no problem then", async () => {
  const [key, dir, last] = [await oneSeat("borrowed"), newDir(), day(3)];
  const client = await started(key, "Cad", { dir });
  await expect(client.borrow("2027-02-30")).rejects.toThrow(RangeError);
  expect((await client.borrow(last)).activeUntil.getTime()).toBe(Date.parse(last) + 86_400_000);
  const problems: MusterError[] = [];
  const away = await started(key, "Cad", { dir, fetch: unplugged, onProblem: (problem) => problems.push(problem) });
  await away.add("");
  await expect.poll(() => away.problem?.code).toBe("unreachable");
  await away.close();
  expect([away.grant?.borrowed, problems]).toEqual([true, []]);
});

test("the QR code as text has the modules of the image", () => {
  const [code, portal] = ["208H4-4RM2M-B1E60-S38DH-R78Y3-W8H28-H26CS-M8H5Z-T5GZM", "https://example.com/"];
  expect([qrContent(code), qrContent(code, portal)]).toEqual([code, `https://example.com/device?code=${code}`]);
  const drawn = [...qrSvg(code, portal).matchAll(/M(\d+),(\d+)h/g)]
    .map(([, x, y]) => `${Number(x) / 10},${Number(y) / 10}`);
  const written = qrText(code, portal).split("\n").flatMap((line, y) =>
    [...line.replace(/[^ ▀▄█]/g, "")].flatMap((block, x) =>
      [..."▀▄"].flatMap((half, below) => (block === half || block === "█" ? `${x},${2 * y + below}` : []))));
  expect(drawn).toContain("4,4");
  expect(written.sort()).toEqual(drawn.sort());
});

test.skipIf(!chromiumPath())("the page of the guide shows its code, and works with a device license", async () => {
  const licenseKey = await server.ask("item page Reader scan 100");
  const guide = readFileSync(join(ROOT, "docs/develop/typescript.md"), "utf8");
  const program = /## Without a server.*?```js\n(.*?)```/s.exec(guide)![1]!
    .replace("@muster/client/qr", "/qr.min.js").replace("@muster/client", "/muster.min.js");
  const [port, browser] = [await freePort(), new Chromium()];
  const files = serveFiles({
    "/qr.min.js": readFileSync(join(ROOT, "sdk/typescript/dist/qr.min.js"), "utf8"),
    "/guide.js": program,
    "/blank": `<!doctype html><script type="module">window.guide = await import("/guide.js");</script>`,
  }, port);
  try {
    const page = await (await browser.start()).newPage();
    const visit = async (script: string) => {
      await page.goto(`http://127.0.0.1:${port}/blank`);
      await page.waitForFunction("window.guide");
      return page.evaluate(script);
    };
    const code = await visit("guide.showCode(document.body)");
    expect(await page.locator("svg").count()).toBe(1);
    const begin = (key: string) => `guide.startWith(...${JSON.stringify([key, server.vendorKey])})`;
    for (const own of [code, await visit(`${begin(licenseKey)}.then((c) => c.deviceCode)`)]) {
      const license = await server.ask(`device page ${own} 5`);
      const scan = `${begin(license)}.then((c) => c.add("", 2).then(() => c.remaining, (e) => e.code))`;
      expect([await visit(scan), await visit(scan), await visit(scan)]).toEqual([3, 1, "credit"]);
    }
  } finally {
    await browser.close();
    files.close();
  }
});
