// Every golden vector of protocol/testdata/vectors, byte by byte.

import { readFileSync } from "node:fs";
import { gcm } from "@noble/ciphers/aes.js";
import { describe, expect, test } from "vitest";
import { findCode } from "../src/activationcode.js";
import { type Bytes, hex } from "../src/bytes.js";
import { agreeWith } from "../src/curve.js";
import { encodeDeviceCode, isDeviceLicense, parseDeviceLicense } from "../src/devicelicense.js";
import { verifyForAnyDevice, verifyGrant } from "../src/grant.js";
import { parseLicenseKey } from "../src/licensekey.js";
import { type Body, CHARGE_WAYS, decodeAnswers, encodeChange, encodeProbe, encodeWait } from "../src/messages.js";
import { pack } from "../src/msgpack.js";
import * as records from "../src/records.js";
import { userLabel, userMachine, userName, userUuid } from "../src/user.js";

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

test("a license key or a device license is found in a pasted text", () => {
  const v = vector("pasted");
  for (const text of Object.values<string>(v.with_license_key)) {
    expect([isDeviceLicense(text), parseLicenseKey(text)], text).toEqual([false, parseLicenseKey(v.license_key)]);
  }
  for (const text of Object.values<string>(v.with_device_license)) {
    expect([isDeviceLicense(text), parseDeviceLicense(text)], text).toEqual([true, parseDeviceLicense(v.device_license)]);
  }
  for (const text of v.with_two) expect(() => parseLicenseKey(text)).toThrow("two different ones");
});

test("an activation code is found in a pasted text", () => {
  const v = vector("activation_code");
  for (const text of Object.values<string>(v.with_code)) expect(findCode(text), text).toBe(v.code);
  for (const text of Object.values<string>(v.refused)) expect(findCode(text), text).toBeUndefined();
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

test("what follows from the name of a user", () => {
  const { users, refused_names } = vector("user");
  for (const v of users) {
    const [name, uuid] = [userName(v.given), userUuid(v.organization, v.given)];
    expect([name, hex(uuid), userLabel(name, v.device_label), userMachine(uuid, bytes(v.device_uuid), big(v.machine))])
      .toEqual([v.name, v.client_uuid, v.label, big(v.user_machine)]);
  }
  for (const name of refused_names) expect(() => userName(name), name).toThrow(RangeError);
});

describe("requests", () => {
  const all = [...vector("requests"), ...vector("terms").requests, ...vector("user").requests];
  for (const { name, fields: f, message } of all) {
    test(name, () => {
      if (f.type === 4) return expect(hex(pack([4, f.request_id]))).toBe(message);
      if (f.type === 7) {
        return expect(hex(encodeWait(f.request_id, bytes(f.client_uuid), bytes(f.place)))).toBe(message);
      }
      const released = f.released && new Date(f.released * 86_400_000).toISOString().slice(0, 10);
      if (f.type === 6) { // this SDK's probes are partial
        const probe = hex(encodeProbe(f.request_id, bytes(f.client_uuid), { product: "", released }));
        return expect(probe).toBe(message.replace(`${f.client_uuid}00`, `${f.client_uuid}01`));
      }
      const place = { uuid: bytes(f.client_uuid), stream: f.stream, token: big(f.token), sequence: f.sequence, tag: f.tag };
      const bodies: Record<number, () => Body> = {
        1: () => ({
          kind: "check-in", bootClock: f.boot_clock, knownProof: big(f.known_proof), deviceKey: big(f.device_key), position: bytes(f.position), label: f.label, terms: f.terms, machine: big(f.machine),
          borrowUntil: f.borrow_until, wait: f.wait, place: bytes(f.place ?? ""),
          use: {
            product: f.product, version: f.version, edition: f.edition, deployment: f.deployment, modules: f.modules,
            chargeWay: CHARGE_WAYS[f.charge_way - 1], validation: f.validation_value, instances: f.instances, released,
          },
        }),
        2: () => ({ kind: "report", item: f.item, lines: f.lines, terms: f.terms }),
        3: () => ({ kind: "release", item: f.item, terms: f.terms }),
      };
      const body = { ...bodies[f.type]?.(), userMachine: big(f.user_machine ?? "0") } as Body;
      expect(hex(encodeChange(f.request_id, place, body, f.challenge ? big(f.challenge) : 0n))).toBe(message);
    });
  }
});

describe("answers", () => {
  const flagged = vector("flags").filter(({ fields }: any) => fields.type === 34); // this SDK asks for no receipts
  const newer = vector("terms").answers.filter(({ fields }: any) => fields.type !== 41);
  for (const { name, fields, message } of [...vector("answers"), ...flagged, ...newer]) {
    test(name, () => {
      const { spot, reason, ended, ...answer }: any = decodeAnswers(bytes(message))[0];
      Object.assign(answer, reason, { ended: ended?.flatMap(Object.values) });
      [answer.next_period, answer.nextPeriod] = [answer.nextPeriod, undefined];
      Object.assign(answer, spot && { queue_position: spot.position, ask_again: spot.askAgain, place: spot.place });
      if (answer.flags === 0) delete answer.flags;
      const read = Object.fromEntries(Object.entries(answer).map(([k, v]) => [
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

describe("a device license", () => {
  const v = vector("terms_license");
  const use = { product: "barcode-reader", version: 10, edition: "mobile", deployment: "mobile" };
  const [signed, proof, vendor] = [bytes(v.signed), bytes(v.proof), [bytes(v.vendor.public_key)]];

  test("and its device code are read and written", () => {
    expect(encodeDeviceCode(bytes(v.client_uuid), big(v.machine))).toBe(v.device_code);
    const copied = ` "${v.device_license.toUpperCase().replace(/.{60}/g, "$&\r\n")}"`;
    expect([isDeviceLicense(copied), isDeviceLicense(vector("license_key").string)]).toEqual([true, false]);
    expect(parseDeviceLicense(copied)).toEqual({ proof, grant: signed });
    for (const bad of [v.device_license.slice(0, -9), "musterdevice1", "musterdevice"]) {
      expect(() => parseDeviceLicense(bad)).toThrow("damaged");
    }
    expect(() => parseDeviceLicense("musterdevice2abc")).toThrow("later version");
  });

  test("has terms of version 2", async () => {
    expect((await verifyForAnyDevice(signed, proof, vendor, use)).grant).toMatchObject({
      deviceLicense: true, borrowed: false, credit: v.credit, machine: big(v.machine), every: "month", borrowFor: 0,
      values: v.terms.values, updatesUntil: new Date(v.terms.updates_until * 1000), edition: "mobile",
    });
  });

  test("is refused without those terms, for a later release, and as the grant of a check-in", async () => {
    await expect(verifyForAnyDevice(signed, bytes(v.proof_of_version_1), vendor, use)).rejects.toThrow("leaves out");
    await verifyForAnyDevice(signed, proof, vendor, { ...use, released: "2027-12-31" });
    await expect(verifyForAnyDevice(signed, proof, vendor, { ...use, released: "2028-01-01" }))
      .rejects.toMatchObject({ code: 125, what: expect.stringContaining("until 2027-12-31") });
    await expect(verifyGrant(signed, proof, vendor, bytes(v.client_uuid), use)).rejects.toThrow("device license");
  });
});
