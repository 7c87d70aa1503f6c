// Bundles the SDK for pages that have no bundler. Rolldown's command always prints a summary, even under "npm pack --silent".

import { build } from "rolldown";

const bundles = { "src/browser.ts": "dist/muster.min.js", "src/qr.ts": "dist/qr.min.js" };

for (const [input, file] of Object.entries(bundles)) {
  await build({ input, transform: { target: "es2022" }, output: { file, minify: true } });
}
