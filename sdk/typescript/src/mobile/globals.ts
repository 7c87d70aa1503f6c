/** Says which global React Native lacks, and what provides it. */

function need(name: string, value: unknown, remedy: string): void {
  if (typeof value !== "function") throw new TypeError(`muster needs ${name}, which this app lacks: ${remedy}`);
}

// The package's peer dependency stays at 0.74, so that apps with a polyfill can still install it.
const UPGRADE = "use React Native 0.85 or later";
const UPGRADE_OR_POLYFILL = `${UPGRADE}, or import a polyfill before muster`;

/** Some polyfills, such as fast-text-encoding, refuse the option that rejects damaged text. */
function strictDecoder(): unknown {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode;
  } catch {
    return undefined;
  }
}

// Modules use these while they load, so this module is imported first.
need("BigInt", globalThis.BigInt, UPGRADE);
need("TextEncoder", globalThis.TextEncoder, UPGRADE_OR_POLYFILL);
need("TextDecoder", globalThis.TextDecoder, UPGRADE_OR_POLYFILL);
need("a TextDecoder with the option fatal", strictDecoder(), `${UPGRADE}, or the polyfill @bacons/text-decoder`);

/** Checks the globals that an app may add after the import. */
export function checkGlobals(): void {
  need("atob", globalThis.atob, UPGRADE_OR_POLYFILL);
  const remedy = "install the package react-native-get-random-values, and import it at the top of the app";
  need("crypto.getRandomValues", globalThis.crypto?.getRandomValues, remedy);
}
