import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { TLSSocket } from "node:tls";
import { expect, test } from "vitest";
import { watchConnect } from "../src/connecting.js";

const openSockets = () =>
  (process as unknown as { _getActiveHandles(): unknown[] })._getActiveHandles()
    .filter((handle) => handle instanceof TLSSocket && !handle.destroyed).length;

test("the last aborted request leaves no socket that keeps the program running [APP-4]", async () => {
  const silent = createServer((socket) => socket.resume().on("error", () => undefined)).listen(0, "127.0.0.1");
  await once(silent, "listening");
  const [url, abort] = [`https://127.0.0.1:${(silent.address() as AddressInfo).port}/`, new AbortController()];
  const [first, second] = [watchConnect(url, () => abort.abort()), watchConnect(url, () => undefined)];
  await expect(fetch(url, { signal: abort.signal })).rejects.toMatchObject({ name: "AbortError" });
  first(true);
  expect(openSockets()).toBe(1);
  second(true);
  expect(openSockets()).toBe(0);
  silent.close();
});
