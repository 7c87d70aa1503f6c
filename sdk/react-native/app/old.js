// An app of a React Native before 0.85, which has no TextDecoder.

import "./globals.js";

delete globalThis.TextDecoder;
require("@muster/client");
