// What the SDK says to apps in React Native. sdk/react-native runs it in the real engines.

import { afterEach, expect, test, vi } from "vitest";
import { Server } from "./server.js";

vi.mock("react-native", () => ({ AppState: {} }));
afterEach(() => {
  vi.unstubAllGlobals();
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
