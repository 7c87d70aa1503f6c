/** The result of `check`. It has the fields of `muster check --json`, and a report. */

export type StepName = "name" | "tcp" | "udp" | "certificate" | "http" | "handshake" | "project" | "quota"
  | "license"; // the only step of a device license

export interface Step {
  name: StepName;
  outcome: "passed" | "failed" | "skipped";
  /** What happened. */
  what?: string;
  /** What a person can do. A failed step always has it. */
  remedy?: string;
  /** Why the server refused, if it did. */
  code?: number;
}

export type Fault = Required<Pick<Step, "name" | "what" | "remedy">>;

export interface AddressResult {
  /** Such as https://license.example:4880. */
  address: string;
  standby: boolean;
  steps: Step[];
}

/** It holds no password, so it can go to a help desk. */
export interface Diagnosis {
  /** An application would be served. Single addresses may have failed all the same. */
  ok: boolean;
  /** The result in one sentence. */
  summary: string;
  /** In the order in which applications try them. */
  addresses: AddressResult[];
  /** All of it, for a person. */
  report: string;
}

const NOT_SERVING = 100;

const failureOf = ({ steps }: AddressResult): Step | undefined => steps.find(({ outcome }) => outcome === "failed");

/** Whether the server has said yes or no, so that an application would ask no further address. */
const decides = (a: AddressResult): boolean =>
  a.steps.some(({ name, outcome }) => name === "project" && outcome !== "skipped")
    && failureOf(a)?.code !== NOT_SERVING;

/** Sums the results up. As for an application, the first address that decides counts. */
export function diagnose(addresses: AddressResult[]): Diagnosis {
  const first = addresses.find(decides);
  for (const step of first ? addresses.map(failureOf) : []) {
    if (step?.code !== NOT_SERVING) continue;
    const what = "another server serves now; that is normal for a standby or in a cluster";
    Object.assign(step, { outcome: "skipped", what, remedy: undefined });
  }
  const summary = summaryOf(addresses, first);
  const report = `${addresses.map(lines).join("\n")}\n${summary}\n`;
  return { ok: first !== undefined && !failureOf(first), summary, addresses, report };
}

/** The result for a device license. */
export function diagnoseLicense(step: Step): Diagnosis {
  const ok = step.outcome === "passed";
  const summary = ok ? "A device license needs no server." : `An application gets no license: ${step.what}.`;
  const result = { address: "device license", standby: false, steps: [step] };
  return { ok, summary, addresses: [result], report: `${lines(result)}\n${summary}\n` };
}

function summaryOf(addresses: AddressResult[], first?: AddressResult): string {
  if (!addresses.some(({ address }) => address.startsWith("http"))) {
    return "The license key has no https or http address: ask the operator to add one.";
  }
  if (!first) return "No address of the license key leads to a server that serves.";
  const failure = failureOf(first);
  if (failure) return `The server is reached, but an application gets no license: ${failure.what}.`;
  const failed = addresses.filter(failureOf).length;
  if (failed > 0) return `Applications reach the server, but ${failed} of ${addresses.length} addresses failed.`;
  return "Applications reach the server, and no step failed.";
}

function lines({ address, standby, steps }: AddressResult): string {
  const line = ({ name, outcome, what = "", remedy }: Step): string => {
    const head = `  ${(outcome === "failed" ? "FAILED" : outcome).padEnd(7)}  ${name.padEnd(11)}  ${what}`.trimEnd();
    return `${head}\n${remedy ? `${" ".repeat(24)}What helps: ${remedy}\n` : ""}`;
  };
  return `${address}${standby ? " (standby)" : ""}\n${steps.map(line).join("")}`;
}
