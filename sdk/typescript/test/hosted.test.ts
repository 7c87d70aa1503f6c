// What is this SDK's own about activation codes. sdk/conformance has the cases of all SDKs. [HOST-4]

import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import type * as page from "../src/browser.js";
import { check, type StartOptions, start } from "../src/node.js";
import { Portal } from "../src/portal.js";
import { Chromium, chromiumPath, serveFiles } from "./chromium.js";
import { freePort } from "./server.js";
import { TestServer } from "./testserver.js";

const CODE = "7KQ2M-X4DPA-HN9WE-TRC6V-83ZJZ";
const home = mkdtempSync(join(tmpdir(), "muster-hosted-"));
afterAll(() => rmSync(home, { recursive: true }));

describe("a portal that gives no answer of its own", () => {
  async function ask(answer: RequestListener, timeout = 60_000) {
    const stub = createServer(answer).listen(0, "127.0.0.1");
    onTestFinished(() => stub.close().closeAllConnections());
    await once(stub, "listening");
    const portal = new Portal(`http://127.0.0.1:${(stub.address() as AddressInfo).port}/shop/`);
    return (await portal.ask(CODE, { timeout, patient: true })).error;
  }
  const problem = (detail: string) => JSON.stringify({ type: "urn:muster:problem:revoked", detail });

  test.each<[string, RequestListener, number?]>([
    ["a login page", (_, out) => out.end("<html>")],
    ["no key", (_, out) => out.end('{"licenseKey": "muster1"}')],
    ["a proxy's problem", (_, out) => out.writeHead(502).end('{"type": "about:blank", "detail": "no upstream"}')],
    ["an endless answer", (_, out) => out.writeHead(403).write(problem("a; b") + " ".repeat(70_000)), 3_600_000],
    ["silence", () => undefined, 50],
  ])("is away: %s", async (_, answer, timeout) => {
    expect(await ask(answer, timeout)).toMatchObject({ code: "unreachable", what: expect.stringMatching(/shop does not answer$/) });
  });

  test("has its sentence cut and cleaned", async () => {
    const error = await ask((_, out) => out.writeHead(403).end(problem(`over\u001b[2J\n; ${"x".repeat(9000)}`)));
    expect([error?.code, error?.what, error?.message.length]).toEqual([113, "over [2J ", 600]);
  });
});

describe("with a vendor who hosts", () => {
  let shop: TestServer;
  beforeAll(async () => {
    shop = await TestServer.start("shop");
  });
  afterAll(() => shop?.close());

  async function begin(text: string, dir: string, options: StartOptions = {}) {
    const client = await start(text, shop.vendorKey, "PhotoFix", { portal: shop.portal, dir: join(home, dir), ...options });
    onTestFinished(() => client.close(0));
    return client;
  }

  test("the code is kept in a private file, and a damaged one is none", async () => {
    await begin(shop.code, "kept");
    const file = join(home, "kept", readdirSync(join(home, "kept")).find((name) => name.startsWith("activation-")) as string);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    writeFileSync(file, "{");
    await expect(begin("", "kept")).rejects.toMatchObject({ code: "bad-code" });
  });

  test("the code of another product is not kept", async () => {
    const other = (text: string) => start(text, shop.vendorKey, "Other", { portal: shop.portal, dir: join(home, "other") });
    await expect(other(shop.code)).rejects.toThrow(`the license is not for this product; see your license at ${shop.portal}c/`);
    await expect(other("")).rejects.toMatchObject({ code: "bad-code" });
  });

  test("check takes a code", async () => {
    expect((await check(shop.code, { portal: shop.portal })).ok).toBe(true);
    await begin(shop.code, "checked");
    expect((await check("", { portal: shop.portal, product: "PhotoFix", dir: join(home, "checked") })).ok).toBe(true);
  });

  test("a code that can't be kept is a problem, and one that can't be read is not missing", async () => {
    await (await begin(shop.code, "blocked")).close();
    const name = readdirSync(join(home, "blocked")).find((name) => name.startsWith("activation-")) as string;
    rmSync(join(home, "blocked", name));
    mkdirSync(join(home, "blocked", name));
    await expect(begin("", "blocked")).rejects.toMatchObject({ code: "not-kept" });
    const problems: string[] = [];
    await begin(shop.code, "blocked", { onProblem: ({ what }) => problems.push(what) });
    expect(problems).toEqual(["the activation code can't be kept"]);
  });

  test.skipIf(!chromiumPath() && process.env["MUSTER_BROWSER"] !== "required")("a page keeps the code", async () => {
    const [port, browser] = [await freePort(), new Chromium()];
    const files = serveFiles({ "/blank": `<script type="module">window.muster = await import("/muster.min.js");</script>` }, port);
    onTestFinished(() => browser.close().finally(() => files.close()));
    const tab = await (await browser.start()).newPage();
    const visit = async (text: string) => {
      await tab.goto(`http://127.0.0.1:${port}/blank`);
      await tab.waitForFunction("window.muster");
      return tab.evaluate(({ text, portal, vendorKey }) =>
        (window as unknown as { muster: typeof page }).muster.start(text, vendorKey, "PhotoFix", { portal })
          .then(({ uuid }) => uuid, ({ code }) => code), { text, portal: shop.portal, vendorKey: shop.vendorKey });
    };
    expect([await visit(""), await visit(CODE)]).toEqual(["bad-code", "bad-code"]);
    const device = await visit(`Your code: ${shop.code}`);
    expect(device).toMatch(/^[\dA-F-]{36}$/);
    await tab.route(`${shop.portal}**`, (request) => request.abort());
    expect(await visit("")).toBe(device);
  });

  test("a valid grant asks the portal seldom while the host is away, also over restarts", async () => {
    let [asked, away] = [0, false];
    const counting: typeof fetch = (url, request) => {
      if (String(url).startsWith(shop.portal)) asked++;
      else if (away) return Promise.reject(new Error("no route"));
      return fetch(url, request);
    };
    await (await begin(shop.code, "away", { fetch: counting })).close();
    [asked, away] = [0, true];
    for (let run = 0; run < 2; run++) {
      let failed = false;
      const client = await begin("", "away", { fetch: counting, onProblem: () => (failed = true) });
      await client.add("");
      await expect.poll(() => failed, { timeout: 20_000 }).toBe(true);
      await client.close(0);
    }
    expect(asked).toBe(1);
  });

  test("after a refund, the reason has the buyer's page, and the log has the portal", async () => {
    const warn = vi.spyOn(console, "warn").mockImplementation(() => undefined);
    const client = await begin(shop.code, "refunded");
    await shop.ask("refund");
    await client.add("");
    client.wake();
    await expect.poll(() => warn.mock.calls.join(), { timeout: 20_000 }).toContain("was refunded");
    expect(warn.mock.calls.join()).not.toContain(shop.code);
    expect(client.reason?.message).toContain(`${shop.portal}c/${shop.code}`);
  });
});

test("a disk that fails in the start with a kept key is no reason to ask for another one", async () => {
  const server = await TestServer.start();
  onTestFinished(() => server.close());
  const options = { dir: mkdtempSync(join(home, "kept-")), portal: "http://127.0.0.1:1/", version: 3 };
  const first = await start(server.licenseKey, server.vendorKey, "Reader", options);
  await first.release();
  await first.close();
  const state = join(options.dir, "state.muster");
  const breaking: typeof fetch = (...request) => {
    rmSync(state, { recursive: true });
    mkdirSync(state);
    return fetch(...request);
  };
  const second = start("", server.vendorKey, "Reader", { ...options, fetch: breaking });
  await expect(second).rejects.toMatchObject({ code: "not-kept" });
});
