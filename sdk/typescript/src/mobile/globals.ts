/** Says which global React Native lacks, and what provides it. */

function need(name: string, value: unknown, remedy: string): void {
  if (typeof value !== "function") throw new TypeError(`muster needs ${name}, which this app lacks: ${remedy}`);
}

const since = (version: string): string => `use React Native ${version} or later, or import a polyfill before muster`;

// Modules use these while they load, so this module is imported first.
need("BigInt", globalThis.BigInt, "use React Native 0.74 or later");
need("TextEncoder", globalThis.TextEncoder, since("0.74"));
need("TextDecoder", globalThis.TextDecoder, since("0.85"));

/** Checks the globals that an app may add after the import. */
export function checkGlobals(): void {
  need("atob", globalThis.atob, since("0.74"));
  const remedy = "install the package react-native-get-random-values, and import it at the top of the app";
  need("crypto.getRandomValues", globalThis.crypto?.getRandomValues, remedy);
}
