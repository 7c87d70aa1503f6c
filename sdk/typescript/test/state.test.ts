// The stream's rules, one by one (docs/internals/PROTOCOL.md, section 7).

import { beforeEach, expect, test } from "vitest";
import type { Answer, CheckIn } from "../src/messages.js";
import { count, freeze, newState, next, push, type Sending, settle, type State, unsent } from "../src/state.js";

const ask = (): CheckIn => ({ kind: "check-in", use: { product: "P" }, bootClock: 0, knownProof: 0n, deviceKey: 0n, position: new Uint8Array(0), terms: 0, machine: 0n });
const granted = (stream: number, token: bigint, sequence: number): Answer =>
  ({ kind: "granted", id: 0, stream, token, sequence, time: 0, item: 1, grant: new Uint8Array(0), proof: new Uint8Array(0), deviceKey: 0n, position: new Uint8Array(0), labelMark: 0 });
const accepted = (sequence: number): Answer => ({ kind: "accepted", id: 0, sequence });
const noStream: Answer = { kind: "no-stream", id: 0, challenge: 0n };

let s: State;
beforeEach(() => {
  s = { ...newState(), stream: 7, token: 70n, taken: 2 };
});

/** A report of so many uses gets its number, and goes out when `sent`. */
function report(uses: number, sent = true): void {
  count(s, 1, 100, 0, uses);
  freeze(s);
  s.changes.at(-1)!.sent = sent;
}
const send = (): Sending => next(s, ask)!;
const reply = (sending: Sending, answer: Answer): boolean => settle(s, sending, answer, ask);
const numbers = () => s.changes.map((c) => c.number);

test("Accepted is cumulative", () => {
  for (const uses of [1, 2, 3]) report(uses);
  reply(send(), accepted(4));
  expect([numbers(), s.taken, unsent(s)]).toEqual([[5], 4, 3]);
});

test("first contact, and again after a refusal", () => {
  s = newState();
  push(s, ask());
  expect(send().place).toMatchObject({ stream: 0, token: 0n, sequence: 0 });
  reply(send(), { kind: "refused", id: 0, code: 106, stream: 0, token: 0n, sequence: 0, item: 0, itemName: "" });
  expect(s.changes).toEqual([]);
  push(s, ask());
  reply(send(), granted(1, 10n, 0));
  report(5);
  expect([s.stream, s.token, numbers()]).toEqual([1, 10n, [1]]);
});

test("a stream that was retired gets its place back: what it had taken is counted, the rest keeps its number", () => {
  for (const uses of [1, 2]) report(uses);
  reply(send(), noStream);
  const asking = send();
  expect([asking.change.body.kind, asking.place]).toMatchObject(["check-in", { stream: 7, token: 70n, sequence: 0 }]);
  reply(asking, granted(7, 70n, 3));
  expect([numbers(), unsent(s)]).toEqual([[4], 2]);
});

test("a stream that was retired after a page closed: what the page sent last is counted, the rest is not", () => {
  for (const uses of [1, 2, 4]) report(uses, false); // the page sent all, and two arrived
  reply(send(), noStream);
  reply(send(), granted(7, 70n, 4));
  expect([numbers(), unsent(s)]).toEqual([[5], 4]);
});

test("a stream that was retired, and a device that was restored: what it counts since is not dropped", () => {
  count(s, 1, 100, 0, 3);
  reply(send(), noStream);
  reply(send(), granted(7, 70n, 9));
  expect([numbers(), unsent(s)]).toEqual([[10], 3]);
});

test("copies of a device: what this one has numbered is not what the other one sent", () => {
  report(3, false);
  reply(send(), noStream);
  reply(send(), { kind: "refused", id: 0, code: 151, stream: 7, token: 70n, sequence: 3, item: 0, itemName: "" });
  expect([numbers(), unsent(s)]).toEqual([[4], 3]);
});

test("a stream that nobody knows any more: a new one takes all that waits", () => {
  for (const uses of [1, 2]) report(uses);
  reply(send(), noStream);
  const { tag } = send().place;
  reply(send(), noStream);
  expect(send().place).toMatchObject({ stream: 0, token: 0n, sequence: 0, tag });
  reply(send(), granted(9, 90n, 0));
  expect([s.stream, numbers(), unsent(s)]).toEqual([9, [1, 2], 3]);
});

test("restored from a backup: what was numbered before is counted, what came since is not", () => {
  report(1); // was sent before the backup was made
  reply(send(), accepted(9));
  expect([unsent(s), s.taken]).toEqual([0, 9]);
  s.taken = 5; // another backup
  report(2, false);
  reply(send(), accepted(9));
  reply(send(), granted(7, 71n, 9));
  expect([s.token, numbers(), unsent(s)]).toEqual([71n, [10], 2]);
  s.taken = 5; // and another, on a bad network
  s.changes = [];
  report(3, false);
  reply({ ...send(), again: true }, accepted(10));
  expect(unsent(s)).toBe(3);
});

test("a server that was restored expects lower numbers", () => {
  for (const uses of [1, 2]) report(uses);
  reply(send(), { kind: "out-of-step", id: 0, sequence: 2 });
  expect([numbers(), unsent(s)]).toEqual([[2, 3], 3]);
});

test("an answer that another tab had before changes nothing", () => {
  report(1);
  const twice = [send(), send()];
  expect(reply(twice[0]!, accepted(3))).toBe(true);
  report(2);
  expect(reply(twice[1]!, accepted(4))).toBe(false);
  expect([numbers(), unsent(s)]).toEqual([[4], 2]);
});

test("a report has at most 64 lines, of one item", () => {
  for (let slot = 0; slot < 70; slot++) count(s, 1, slot, 0, 1);
  count(s, 2, 0, 0, 1);
  while (s.lines.length > 0) freeze(s);
  expect(s.changes.map(({ body }) => body.kind === "report" && [body.item, body.lines.length])).toEqual([[1, 64], [1, 6], [2, 1]]);
});
