// What the SDK says to apps in React Native. sdk/react-native runs it in the real engines.

import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { Server } from "./server.js";

vi.mock("react-native", () => ({ AppState: { addEventListener: () => ({ remove: () => undefined }) } }));
afterEach(() => {
  vi.unstubAllGlobals();
  vi.useRealTimers();
  vi.resetModules();
});

test("a polyfill for TextDecoder without the option fatal is an error with a remedy", async () => {
  vi.stubGlobal("TextDecoder", class extends TextDecoder {
    constructor(label?: string, options?: TextDecoderOptions) {
      if (options?.fatal) throw new Error("the 'fatal' option is unsupported");
      super(label);
    }
  });
  await expect(import("../src/react-native.js")).rejects.toThrow(/option fatal.*use React Native 0\.85/);
});

test("check names the phones' rules for the local network", async () => {
  const server = await Server.start();
  await server.close();
  const { check } = await import("../src/react-native.js");
  expect(JSON.stringify(await check(server.licenseKey)))
    .toMatch(/NSLocalNetworkUsageDescription.*ACCESS_LOCAL_NETWORK.*mobile data/);
});

test("a cleared storage gets the newest state back, so usage that another client has sent counts once", async () => {
  const server = await Server.start();
  onTestFinished(() => server.close());
  const { open } = await import("../src/react-native.js");
  const texts = new Map<string, string>();
  const storage = { getItem: (key: string) => texts.get(key), setItem: texts.set.bind(texts) };
  const options = { licenseKey: server.licenseKey, vendorKey: server.vendorKey, use: { product: "DBR" }, storage };
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }); // no background work reads the storage meanwhile
  const first = await open(options);
  await first.checkIn();
  await first.add("QR", 1);
  await first.add("QR", 10);
  const second = await open(options);
  await second.send();
  await second.add("QR", 100);
  await second.close();
  texts.clear();
  await first.close();
  expect(server.uses("scans")).toBe(111);
});

test("a storage that can't be read does not ask the buyer for the code", async () => {
  const { start } = await import("../src/react-native.js");
  const storage = { getItem: () => Promise.reject(new Error("locked")), setItem: () => undefined };
  const portal = "http://127.0.0.1:1"; // it is never asked
  await expect(start("", "", "PhotoFix", { portal, storage })).rejects.toMatchObject({ code: "not-kept" });
  await expect(start("", "", "PhotoFix", { portal, storage: undefined as never })).rejects.toThrow(/option storage/);
});
