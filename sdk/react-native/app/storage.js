// Stands for expo-sqlite/kv-store: its getItem and setItem, over files in the current directory.

import { storageIn } from "./native.js";

export default storageIn("storage");
