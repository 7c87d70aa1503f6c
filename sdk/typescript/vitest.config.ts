import { defineConfig } from "vitest/config";

// npm run measure tells times instead; no test asserts any.
const include = [process.env["npm_lifecycle_event"] === "measure" ? "test/*.measure.ts" : "test/*.test.ts"];

// One server and browser at a time.
export default defineConfig({
  test: { include, globalSetup: "test/setup.ts", testTimeout: 180_000, hookTimeout: 180_000, expect: { poll: { timeout: 20_000 } }, fileParallelism: false },
});
