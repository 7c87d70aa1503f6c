// What a client does when servers are busy, away or wrong (PROTOCOL.md, section 11). Time is the test's own.

import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { type Bytes, random } from "../src/bytes.js";
import { Link } from "../src/link.js";
import { pack } from "../src/msgpack.js";
import { FakeServer } from "./fake.js";

let server: FakeServer;
beforeEach(() => {
  vi.useFakeTimers();
  server = new FakeServer();
});
afterEach(() => void vi.useRealTimers());

function linkTo(...hosts: string[]): Link {
  const addresses = hosts.map((host) => ({
    transport: "http" as const, hostPort: host, standby: host.startsWith("standby"), handshakeKey: server.publicKey,
  }));
  return new Link({ licenseKey: { project: "1-1", organization: "1", password: "", addresses }, uuid: random(16), listen: () => () => true, fetch: server.fetch });
}

const ping = (id: number): Bytes => pack([4, id]);
const hosts = () => server.log.map(([host, what]) => (what === "hello" ? `${host} hello` : host));

/** Runs work while time goes on. */
async function during<T>(work: Promise<T>): Promise<T> {
  let open = true;
  work.then(() => (open = false), () => (open = false));
  while (open) await vi.advanceTimersByTimeAsync(100);
  return work;
}

test("a cookie is shown with the same Hello", async () => {
  server.cookie = random(16);
  expect((await linkTo("main").exchange(ping)).answer.kind).toBe("pong");
  expect(hosts()).toEqual(["main hello", "main hello", "main"]);
});

test("busy: the same message again, when the server says", async () => {
  const times: number[] = [];
  server.answer = ([, id]) => (times.push(performance.now()), times.length < 3 ? [38, id, 2500] : [37, id, 1]);
  await during(linkTo("main").exchange(ping));
  expect(times[1]! - times[0]!).toBeGreaterThanOrEqual(2500);
  expect(new Set(server.log.slice(1).map(([, message]) => message[1])).size).toBe(1);
});

test("a server that stays busy is told as such", async () => {
  server.answer = ([, id]) => [38, id, 4000];
  await expect(during(linkTo("main").exchange(ping))).rejects.toMatchObject({ code: "busy" });
});

test("mains before standbys, and back to the main after a while", async () => {
  let down = true;
  const away = (host: string) => (down && host === "main" ? "no answer" : undefined);
  server.hello = (host) => away(host) ?? [0];
  server.answer = ([, id], host) => away(host) ?? [37, id, 1];
  const link = linkTo("standby", "main");
  await link.exchange(ping);
  await link.exchange(ping);
  expect(hosts()).toEqual(["main hello", "standby hello", "standby", "standby"]);
  down = false;
  await vi.advanceTimersByTimeAsync(5 * 60_000 + 1);
  await link.exchange(ping);
  expect(hosts().at(-1)).toBe("main");
});

test("a server that does not serve now is passed over", async () => {
  server.hello = (host) => (host === "first" ? [100] : [0]);
  await linkTo("first", "second").exchange(ping);
  expect(hosts()).toEqual(["first hello", "second hello", "second"]);
  server.answer = ([, id], host) => (host === "second" ? [35, id, 0, 0, 0, 100, 0, ""] : [37, id, 1]);
  server.hello = () => [0];
  const link = linkTo("second", "third");
  expect((await link.exchange(ping)).answer.kind).toBe("pong");
});

test("an expired ticket costs one handshake", async () => {
  const link = linkTo("main");
  await link.exchange(ping);
  let rejected = false;
  server.answer = ([, id]) => (rejected ? [37, id, 1] : ((rejected = true), { reject: 1 }));
  await link.exchange(ping);
  expect(hosts()).toEqual(["main hello", "main", "main", "main hello", "main"]);
});

test("refusals of a handshake are final, silence is not", async () => {
  server.hello = () => [102];
  await expect(linkTo("main").exchange(ping)).rejects.toMatchObject({ code: 102, remedy: expect.stringContaining("current license key") });
  server.hello = () => ({ reject: 2 });
  await expect(linkTo("main").exchange(ping)).rejects.toMatchObject({ code: "license-key" });
  server.hello = () => "no answer";
  await expect(during(linkTo("main").exchange(ping))).rejects.toMatchObject({ code: "unreachable" });
  expect(hosts().length).toBeGreaterThan(4); // it was tried several times
});

test("a license key without an address for pages says what to do", () => {
  expect(() => linkTo()).toThrow("muster address set");
});
