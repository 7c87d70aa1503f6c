// bundle.mjs ENTRY OUT: a script for the host, with the SDK as React Native resolves and compiles it.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { transformSync } from "@babel/core";
import { build } from "esbuild";

const here = import.meta.dirname;
const [entry, out] = process.argv.slice(2);

/** Resolves the SDK by the exports of its package, as an installed one is. */
const sdk = {
  name: "sdk",
  setup(build) {
    const resolveDir = join(here, "../typescript");
    build.onResolve({ filter: /^@muster\/client/ }, ({ path, kind, resolveDir: from }) =>
      from === resolveDir ? undefined : build.resolve(path, { kind, resolveDir }));
  },
};

const { outputFiles } = await build({
  entryPoints: [entry], bundle: true, write: false, format: "iife", platform: "neutral", plugins: [sdk],
  conditions: ["react-native"], mainFields: ["react-native", "browser", "main"],
  alias: {
    "react-native": join(here, "app/native.js"),
    "react-native-get-random-values": join(here, "app/globals.js"),
    "expo-sqlite/kv-store": join(here, "app/storage.js"),
  },
});

// The profile "default" is the one for JavaScriptCore and for a Hermes without classes, such as 0.12.
const options = { unstable_transformProfile: "default", enableBabelRuntime: false, dev: false };
const { code } = transformSync(outputFiles[0].text, {
  cwd: here, filename: out, babelrc: false, configFile: false,
  presets: [["module:@react-native/babel-preset", options]],
});
writeFileSync(out, code);
