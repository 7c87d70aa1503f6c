// Every golden vector of protocol/testdata/vectors, byte by byte.

import { readFileSync } from "node:fs";
import { gcm } from "@noble/ciphers/aes.js";
import { describe, expect, test } from "vitest";
import { type Bytes, hex } from "../src/bytes.js";
import { agreeWith } from "../src/curve.js";
import { verifyGrant } from "../src/grant.js";
import { parseLicenseKey } from "../src/licensekey.js";
import { type Body, CHARGE_WAYS, decodeAnswers, encodeChange } from "../src/messages.js";
import { pack } from "../src/msgpack.js";
import * as records from "../src/records.js";

const vector = (name: string) => JSON.parse(readFileSync(new URL(`../../../protocol/testdata/vectors/${name}.json`, import.meta.url), "utf8"));
const bytes = (digits: string) => Uint8Array.from(Buffer.from(digits, "hex")) as Bytes;
const big = (digits: string) => BigInt(`0x${digits}`);
const first = (record: string) => records.split(bytes(record))[0] as records.Record;

test("a license key, as it is and as people copy it", () => {
  const v = vector("license_key");
  const key = parseLicenseKey(v.string);
  expect(key.project).toBe(v.project_id);
  expect([key.organization, key.password]).toEqual([v.organization_id, v.password]);
  expect(key.addresses.map((a) => ({ handshake_key: hex(a.handshakeKey), host_port: a.hostPort, standby: a.standby, transport: a.transport }))).toEqual(v.addresses);
  for (const copy of v.copied) expect(parseLicenseKey(copy), copy).toEqual(key);
});

test("a handshake", () => {
  const v = vector("handshake");
  const key = { project: v.hello.project, organization: v.hello.organization, password: v.hello.password, addresses: [] };
  const to = bytes(v.server_public_key);
  const hello = records.hello(key, to, agreeWith(bytes(v.ephemeral_private_key), to), bytes(v.hello.client_uuid));
  expect(hex(hello.record)).toBe(v.hello.record);
  const { code, session, time } = hello.open(first(v.reply.record));
  expect([code, time]).toEqual([0, v.reply.time]);
  expect([session?.ticket, session?.up, session?.down].map((b) => hex(b as Bytes))).toEqual([v.reply.ticket, v.reply.up_key, v.reply.down_key]);
});

test("records", () => {
  const v = vector("records");
  const t = vector("ticket");
  const session = { ticket: bytes(t.ticket), up: bytes(v.request.key), down: bytes(v.reply.key), sealed: 0 };
  expect(hex(records.request(session, bytes(v.request.messages), bytes(v.request.nonce)))).toBe(v.request.record);
  expect(hex(records.openAnswers(session, first(v.reply.record)))).toBe(v.reply.messages);
  expect(first(v.reject.record).body[0]).toBe(v.reject.reason);
  expect(records.ticketEnd(session)).toBe(t.expires);
  expect(gcm(session.down, bytes(v.reply.nonce)).encrypt(new Uint8Array(0))).toHaveLength(16);
});

describe("requests", () => {
  for (const { name, fields: f, message } of vector("requests")) {
    test(name, () => {
      if (f.type === 4) return expect(hex(pack([4, f.request_id]))).toBe(message);
      const place = { uuid: bytes(f.client_uuid), stream: f.stream, token: big(f.token), sequence: f.sequence, tag: f.tag };
      const bodies: Record<number, () => Body> = {
        1: () => ({
          kind: "check-in", bootClock: f.boot_clock, knownProof: big(f.known_proof), deviceKey: big(f.device_key), position: bytes(f.position), label: f.label, terms: f.terms, machine: big(f.machine),
          use: {
            product: f.product, version: f.version, edition: f.edition, deployment: f.deployment, modules: f.modules,
            chargeWay: CHARGE_WAYS[f.charge_way - 1], validation: f.validation_value, instances: f.instances,
          },
        }),
        2: () => ({ kind: "report", item: f.item, lines: f.lines }),
        3: () => ({ kind: "release", item: f.item }),
      };
      const body = bodies[f.type]?.() as Body;
      expect(hex(encodeChange(f.request_id, place, body, f.challenge ? big(f.challenge) : 0n))).toBe(message);
    });
  }
});

describe("answers", () => {
  const flagged = vector("flags").filter(({ fields }: any) => fields.type === 34); // this SDK asks for no receipts
  for (const { name, fields, message } of [...vector("answers"), ...flagged]) {
    test(name, () => {
      const [answer] = decodeAnswers(bytes(message));
      const read = Object.fromEntries(Object.entries(answer ?? {}).map(([k, v]) => [
        { id: "request_id", deviceKey: "device_key", labelMark: "label_mark", itemName: "item_name", milliseconds: "retry_after" }[k] ?? k,
        typeof v === "bigint" ? v.toString(16).padStart(16, "0") : v instanceof Uint8Array ? hex(v) : v,
      ]));
      expect({ ...read, type: fields.type }).toEqual({ ...fields, kind: read["kind"] });
    });
  }
});

describe("a grant", () => {
  const v = vector("grant");
  const use = { product: "barcode-reader", version: 10, edition: "mobile", deployment: "mobile" };
  const [signed, proof, vendor] = [bytes(v.signed), bytes(v.proof), bytes(v.vendor.public_key)];
  const uuid = bytes(v.client_uuid);

  test("is verified from the vendor's key alone", async () => {
    const grant = await verifyGrant(signed, proof, [vendor], uuid, use);
    expect(grant.activeUntil.getTime() / 1000).toBe(v.grant.active_until);
  });

  test("is refused with any bit flipped, for another device and another use", async () => {
    for (const of of [signed, proof]) {
      for (let at = 0; at < of.length; at++) {
        const bad = of.slice();
        bad[at]! ^= 1 << at % 8;
        await expect(verifyGrant(of === signed ? bad : signed, of === proof ? bad : proof, [vendor], uuid, use), `byte ${at}`).rejects.toThrow();
      }
    }
    await expect(verifyGrant(signed, proof, [vendor], new Uint8Array(16), use)).rejects.toThrow("another device");
    await expect(verifyGrant(signed, proof, [vendor], uuid, { ...use, product: "cheaper" })).rejects.toThrow("another product");
    await expect(verifyGrant(signed, proof, [signed.subarray(0, 32)], uuid, use)).rejects.toThrow("another vendor");
  });
});
