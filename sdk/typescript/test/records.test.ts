// Random records and messages, held against the Go implementation.

import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import fc from "fast-check";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Bytes, hex } from "../src/bytes.js";
import { CHARGE_WAYS, decodeAnswers, encodeChange, type Place } from "../src/messages.js";
import { openAnswers, request, split } from "../src/records.js";
import { ROOT } from "./chromium.js";

let peer: ChildProcess;
let lines: AsyncIterator<string>;
beforeAll(() => {
  peer = spawn("go", ["run", "./sdk/typescript/test/peer"], { cwd: ROOT, stdio: ["pipe", "pipe", "inherit"] });
  lines = createInterface({ input: peer.stdout! })[Symbol.asyncIterator]();
});
afterAll(() => void peer.stdin!.end());

/** What the Go implementation says to an object. */
async function ask(what: object): Promise<string> {
  const json = JSON.stringify(what, (_, v) => (typeof v === "bigint" ? `#${v}` : v instanceof Uint8Array ? Buffer.from(v).toString("base64") : v));
  peer.stdin!.write(`${json.replace(/"#(\d+)"/g, "$1")}\n`);
  return (await lines.next()).value;
}

const bytes = (minLength: number, maxLength = minLength) => fc.uint8Array({ minLength, maxLength }) as fc.Arbitrary<Bytes>;
const u32 = fc.oneof(fc.nat(200), fc.integer({ min: 0, max: 2 ** 32 - 1 }));
const u64 = fc.oneof(fc.bigInt(0n, 300n), fc.bigInt(0n, 2n ** 64n - 1n));
const text = fc.string({ unit: "grapheme", maxLength: 40 });
const keys = fc.record({ up: bytes(16), down: bytes(16) });
const sessionOf = (k: { up: Bytes; down: Bytes }) => ({ ...k, ticket: new Uint8Array(24), sealed: 0 });
const keysOf = (k: { up: Bytes; down: Bytes }) => ({ Up: [...k.up], Down: [...k.down] });

test("Go reads every request as it was meant", async () => {
  const place: fc.Arbitrary<Place> = fc.record({ uuid: bytes(16), stream: u32, token: u64, sequence: u32, tag: u32 });
  const use = fc.record({
    product: text, version: u32, edition: text, deployment: text, modules: fc.array(text, { maxLength: 64 }),
    chargeWay: fc.constantFrom(undefined, ...CHARGE_WAYS), validation: text, instances: u32,
  });
  const line = fc.record({ slot: u32, module: fc.integer({ min: 0, max: 65_535 }), count: fc.integer({ min: 0, max: 2 ** 30 }) });
  const body = fc.oneof(
    fc.record({ kind: fc.constant("check-in" as const), use, bootClock: fc.maxSafeNat(), knownProof: u64, deviceKey: u64, position: bytes(0, 40), label: fc.constantFrom(undefined, "", "Gate 3"), terms: u32, machine: u64 }),
    fc.record({ kind: fc.constant("report" as const), item: u32, lines: fc.array(line, { minLength: 1, maxLength: 64 }) }),
    fc.record({ kind: fc.constant("release" as const), item: u32 }),
  );
  await fc.assert(fc.asyncProperty(keys, u32, place, body, u64, bytes(0, 40), async (k, id, at, what, challenge, position) => {
    const message = encodeChange(id, at, what, challenge, position);
    expect(await ask({ Keys: keysOf(k), Record: request(sessionOf(k), message) })).toBe(hex(message));
  }), { numRuns: 500 });
});

const KINDS = ["granted", "accepted", "refused", "out-of-step", "pong", "busy", "no-stream", "too-large"];

test("every answer is read as Go meant it", async () => {
  const answer = fc.record({
    Kind: fc.integer({ min: 33, max: 40 }), ID: u32, Seq: u32, Stream: u32, Token: u64, Time: fc.maxSafeNat(), Code: fc.integer({ min: 0, max: 65_535 }),
    Item: u32, ItemName: bytes(0, 40).map((b) => b.map((x) => x % 128) as Bytes), Grant: bytes(0, 900), Certificate: bytes(0, 900), RetryAfter: u32, Challenge: u64, DeviceKey: u64, Position: bytes(0, 40), LabelMark: u32,
    Limited: fc.boolean(), Credit: u32, HasRemaining: fc.boolean(), Remaining: fc.maxSafeNat(),
    QueuePosition: u32, Place: bytes(0, 40),
  });
  await fc.assert(fc.asyncProperty(keys, answer, async (k, a) => {
    const [reply] = split(Uint8Array.from(Buffer.from(await ask({ Keys: keysOf(k), Answer: a }), "hex")));
    const all = {
      id: a.ID, sequence: a.Seq, stream: a.Stream, token: a.Token, time: a.Time, code: a.Code, item: a.Item, itemName: Buffer.from(a.ItemName).toString(),
      grant: a.Grant, proof: a.Certificate, milliseconds: a.RetryAfter, challenge: a.Challenge, deviceKey: a.DeviceKey, position: a.Position, labelMark: a.LabelMark,
      credit: a.Limited ? a.Credit : undefined, flags: undefined, remaining: a.HasRemaining ? a.Remaining : undefined,
      spot: a.Place.length > 0 ? { position: a.QueuePosition, askAgain: a.RetryAfter, place: a.Place } : undefined,
      reason: undefined, ended: undefined,
      ...(a.Kind === 34 && a.HasRemaining && { credit: a.Credit, flags: 0 }),
    };
    const [{ kind, ...read } = { kind: "none" }] = decodeAnswers(openAnswers(sessionOf(k), reply!));
    expect([KINDS[a.Kind - 33], all]).toMatchObject([kind, read]);
  }), { numRuns: 500 });
});
