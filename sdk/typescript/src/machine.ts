/** Tells one machine from another, so that grants can hold on the one that they were given to [CLI-13]. */

import { sha256 } from "@noble/hashes/sha2.js";
import { type Bytes, concat, Reader, utf8 } from "./bytes.js";

const FACTS_LEAST = 3;

/**
 * Mark of a machine: 16 bits of a hash of each of four facts, "" standing for one that is not known. That is too little to find out
 * a serial number.
 */
export function machineMark(uuid: Bytes, facts: string[]): bigint {
  const parts = facts.map((fact, i) => (fact ? new Reader(sha256(concat(utf8("muster machine mark v1\0"), uuid, utf8(`${i}${fact}`)))).u16() || 1 : 0));
  return parts.reduce((mark, part) => (mark << 16n) | BigInt(part), 0n);
}

/** The mark in a check-in, to which the server binds the grant. With too few known facts it is 0, and the grant holds on any machine. */
export function machineToBind(mark: bigint): bigint {
  const known = [0n, 16n, 32n, 48n].filter((at) => (mark >> at) & 0xffffn).length;
  return known < FACTS_LEAST ? 0n : mark;
}

/** Whether a mark belongs to the known machine: all facts that were known are the same but one. */
export function sameMachine(known: bigint, now: bigint): boolean {
  let [facts, same] = [0, 0];
  for (; known !== 0n; [known, now] = [known >> 16n, now >> 16n]) {
    const fact = known & 0xffffn;
    if (fact === 0n) continue;
    facts++;
    if (fact === (now & 0xffffn)) same++;
  }
  return same >= facts - 1;
}

const FACT_NAMES = ["system id", "processor", "board or disk", "network card"];

/** The bits of a mark that stand for one fact. */
const bitsOf = (fact: number): bigint => 0xffffn << BigInt(48 - 16 * fact);

/**
 * The mark of a machine that has several values of a fact. It has the first value of each, unless the known mark names
 * another one: a dock or another order of the disks does not make another machine.
 */
export function markOfParts(uuid: Bytes, parts: string[][], known = 0n): bigint {
  const isKnown = (fact: number) => (value: string) =>
    machineMark(uuid, FACT_NAMES.map((_, i) => (i === fact ? value : ""))) === (known & bitsOf(fact));
  return machineMark(uuid, parts.map((values, fact) => values.find(isKnown(fact)) ?? values[0] ?? ""));
}

/** Names the facts of a known mark that can't be read now, if the machine may be the same with them. Otherwise "". */
export function unreadableFacts(known: bigint, now: bigint): string {
  const missing = [0, 1, 2, 3].filter((fact) => known & bitsOf(fact) && !(now & bitsOf(fact)));
  const completed = missing.reduce((mark, fact) => mark | (known & bitsOf(fact)), now);
  return sameMachine(known, completed) ? missing.map((fact) => FACT_NAMES[fact]).join(" and ") : "";
}
