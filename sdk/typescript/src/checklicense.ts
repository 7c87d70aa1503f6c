/** `check` for a device license: there is no server to test, so it reports on the license. */

import type { CheckOptions } from "./check.js";
import type { Client, Options } from "./client.js";
import { parseDeviceLicense } from "./devicelicense.js";
import { type Diagnosis, diagnoseLicense, type Step } from "./diagnosis.js";
import { MusterError } from "./errors.js";
import { parseVendorKeys, verifyProof } from "./grant.js";
import { lastDay } from "./reason.js";
import { notGenuine } from "./standalone.js";

/** A platform's `open`, with the place that `start` would use. */
export type Opener = (options: Options) => Promise<Client>;

export async function checkLicense(open: Opener, licenseKey: string, options: CheckOptions): Promise<Diagnosis> {
  const { proof } = parseDeviceLicense(licenseKey);
  const { vendorKey, signal, timeout, fetch, portal, namedUser, ...asked } = options;
  if (!vendorKey) return passed("the device license is whole; give the vendor key to verify it");
  const keys = [vendorKey].flat().flatMap(parseVendorKeys);
  try {
    const { item } = await verifyProof(proof, keys).catch((cause: Error) => Promise.reject(notGenuine(cause)));
    const { product = item.product, version = item.versions[0], edition = item.edition } = asked;
    const use = { ...asked, product, version, edition, deployment: asked.deployment ?? item.deployment };
    return passed(await describe(await open({ licenseKey, vendorKey, use })));
  } catch (error) {
    if (!(error instanceof MusterError)) throw error;
    const code = typeof error.code === "number" ? error.code : undefined;
    return diagnoseLicense({ name: "license", outcome: "failed", what: error.what, remedy: error.remedy, code });
  }
}

const passed = (what: Step["what"]): Diagnosis => diagnoseLicense({ name: "license", outcome: "passed", what });

async function describe(client: Client): Promise<string> {
  const { item, activeUntil } = await client.checkIn().finally(() => client.close());
  const { remaining } = client;
  const uses = remaining === undefined ? "" : `, with ${remaining} use${remaining === 1 ? "" : "s"} left`;
  return `the device license for ${item} holds on this device until ${lastDay(activeUntil)} UTC${uses}`;
}
