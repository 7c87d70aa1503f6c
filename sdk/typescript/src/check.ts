/** Why an application can't reach its server, or gets no license: each address is tested step by step. */

import { type CallOptions, throwIfAborted } from "./abort.js";
import { hex, random } from "./bytes.js";
import { checkLicense, type Opener } from "./checklicense.js";
import { releaseDay } from "./days.js";
import { isDeviceLicense } from "./devicelicense.js";
import type { AddressResult, Diagnosis, Fault, Step, StepName } from "./diagnosis.js";
import { diagnose } from "./diagnosis.js";
import { MusterError, refusal } from "./errors.js";
import { parseVendorKeys, verifyProof } from "./grant.js";
import { type Address, type LicenseKey, parseLicenseKey } from "./licensekey.js";
import { Link, NotServing } from "./link.js";
import { encodeProbe, type Use } from "./messages.js";
import { findLicense, type Shelf } from "./purchase.js";
import { NAME_NOT_TESTED } from "./sentences.js";
import { CALL_TIMEOUT_MS } from "./timing.js";
import { userUuid } from "./user.js";

/** What the application asks for. What is left out fits any license. */
export interface CheckOptions extends CallOptions, Partial<Use> {
  /** If it is given, it has to be the one that signed the license. */
  vendorKey?: string | string[];
  /** As for `start`: the server is asked about this user, who may have a seat already. */
  namedUser?: string;
  /** As for `start`: the license key may then be a text with an activation code, or empty for the kept code. */
  portal?: string;
  /** Milliseconds for the whole check; the default is 10,000. */
  timeout?: number;
  /** Posts to the server in the place of the platform's own. */
  fetch?: typeof fetch;
}

/** What a platform tells about the way to a server. */
export interface Way {
  /** The steps up to "http" that it can distinguish. */
  steps(address: Address): StepName[];
  /** At which of them a request has failed. */
  fault(error: unknown, address: Address): Fault;
}

const [LIMIT_EXCEEDED, MORE_THAN_QUOTA] = [120, 130];

/** Tests all addresses at once, so that a silent one takes no time from the others. */
export async function checkBy(
  way: Way,
  open: Opener,
  shelf: Shelf,
  text: string,
  options: CheckOptions,
): Promise<Diagnosis> {
  const { licenseKey } = await findLicense(text, options.vendorKey ?? [], options.product ?? "", shelf, options);
  if (isDeviceLicense(licenseKey)) return checkLicense(open, licenseKey, options);
  releaseDay(options);
  const key = parseLicenseKey(licenseKey);
  const addresses = [...key.addresses.filter((a) => !a.standby), ...key.addresses.filter((a) => a.standby)];
  return diagnose(await Promise.all(addresses.map((address) => new AddressCheck(way, key, address, options).run())));
}

/** The test of one address. It asks as a client does, and watches how far the requests come. */
class AddressCheck {
  readonly #vendorKeys;
  readonly #uuid;
  #response: Response | undefined; // to the last request
  #failure: unknown; // of the last request
  #greeted = false;

  constructor(readonly way: Way, readonly key: LicenseKey, readonly address: Address, readonly options: CheckOptions) {
    this.#vendorKeys = [options.vendorKey ?? []].flat().flatMap(parseVendorKeys);
    this.#uuid = options.namedUser ? userUuid(key.organization, options.namedUser) : random(16);
  }

  async run(): Promise<AddressResult> {
    const { transport, hostPort, standby } = this.address;
    const result = { address: `${transport}://${hostPort}`, standby };
    if (transport !== "http" && transport !== "https") {
      const name = transport === "udp" ? "udp" : "tcp";
      return { ...result, steps: [{ name, outcome: "skipped", what: "this SDK uses only http and https addresses" }] };
    }
    const last = await this.#probe().catch((error: unknown) => this.#stopped(error));
    const names: StepName[] = [...this.way.steps(this.address), "handshake", "project", "quota"];
    const end = names.indexOf(last.name);
    const steps = names.map((name, i): Step => (i === end ? last : { name, outcome: i < end ? "passed" : "skipped" }));
    return { ...result, steps };
  }

  /** Asks how a check-in would be decided, and returns the last step that was taken. */
  async #probe(): Promise<Step> {
    // Without a client UUID, a refused handshake is not listed as a refused device.
    const link = new Link({
      licenseKey: { ...this.key, addresses: [this.address] }, uuid: new Uint8Array(0), fetch: this.#fetch,
      listen: () => () => (this.#greeted = true),
    });
    link.hurry();
    const timer = setTimeout(() => link.close(), this.options.timeout ?? CALL_TIMEOUT_MS);
    const use = { product: "", ...this.options };
    const probe = async (validation?: string) =>
      (await link.exchange((id) => encodeProbe(id, this.#uuid, { ...use, validation }))).answer;
    const ask = async () => {
      const answer = await probe(use.validation);
      const open = answer.kind === "verdict" && answer.code === 0 && !use.validation;
      const unlisted = open ? await probe(hex(random(16))).catch(() => undefined) : undefined;
      return { answer, restricted: unlisted?.kind === "verdict" && unlisted.code !== 0 };
    };
    const { answer, restricted } = await link.until(this.options.signal, ask).finally(() => clearTimeout(timer));
    if (answer.kind === "refused") throw refusal(answer.code);
    if (answer.kind !== "verdict") throw new Error(`an answer of the kind ${answer.kind}`);
    if (answer.code !== 0) throw refusal(answer.code, answer.itemName, use, answer.reason);
    if (this.#vendorKeys.length > 0 && !(await verifyProof(answer.proof, this.#vendorKeys).catch(() => undefined))) {
      const what = `the vendor key does not fit the license item ${answer.itemName}`;
      return failed({ name: "project", what, remedy: "use the license key of a project with this vendor's license" });
    }
    const what = `the item ${answer.itemName} has room${restricted ? `. ${NAME_NOT_TESTED}` : ""}`;
    return { name: "quota", outcome: "passed", what };
  }

  #fetch: typeof fetch = async (...request) => {
    this.#response = undefined;
    try {
      this.#response = await (this.options.fetch ?? fetch)(...request);
      return this.#response;
    } catch (error) {
      this.#failure = error;
      throw error;
    }
  };

  /** The step at which an error has ended the test. */
  #stopped(error: unknown): Step {
    throwIfAborted(this.options.signal);
    if (!(error instanceof MusterError)) throw error;
    const { code, what, remedy, item } = error.cause instanceof NotServing ? refusal(100) : error;
    if (typeof code === "number") {
      const name = code === LIMIT_EXCEEDED || code === MORE_THAN_QUOTA ? "quota" : "project";
      return { ...failed({ name, what: `${what}${item && `, item ${item}`} (error ${code})`, remedy }), code };
    }
    if (code === "license-key") return failed({ name: "handshake", what, remedy });
    if (!this.#response) return failed(this.way.fault(this.#failure, this.address));
    if (this.#response.ok && this.#response.headers.get("Content-Type") === "application/octet-stream") {
      const name = this.#greeted ? "project" : "handshake";
      return failed({ name, what: (error.cause as Error).message, remedy: "try again later" });
    }
    return failed({
      name: "http", what: `the answer is not from a license server: status ${this.#response.status}`,
      remedy: "have the operator check the proxies on the way, and the address in the license key",
    });
  }
}

const failed = (fault: Fault): Step => ({ ...fault, outcome: "failed" });
