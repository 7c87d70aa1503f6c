/** What Node tells about a request that got no answer. */

import type { Way } from "./check.js";

export const nodeWay: Way = {
  steps: ({ transport }) => (transport === "https" ? ["name", "tcp", "certificate", "http"] : ["name", "tcp", "http"]),

  fault(error, { transport, hostPort }) {
    const cause = ((error as Error).cause ?? {}) as NodeJS.ErrnoException;
    const { code = "", syscall = "", message = "no answer in time" } = cause;
    if (syscall === "getaddrinfo") {
      const remedy = "connect to the server's network or VPN, and check this machine's DNS";
      return { name: "name", what: `the name of ${hostPort} can't be looked up: ${code}`, remedy };
    }
    if (code === "ECONNREFUSED") {
      const remedy = "start the server; if it runs, ask for a current license key";
      return { name: "tcp", what: `nothing listens at ${hostPort}`, remedy };
    }
    if (transport === "https" && /CERT|SSL|TLS|UNABLE_TO_/.test(code)) {
      const remedy = "add the issuer to NODE_EXTRA_CA_CERTS, or have the operator check the port's certificate";
      return { name: "certificate", what: `no TLS connection: ${message.trim()}`, remedy };
    }
    if (/^(UND_ERR_SOCKET|ECONNRESET|HPE_)/.test(code)) {
      const remedy = "ask the operator whether this port is the one for HTTP";
      return { name: "http", what: `the HTTP request failed: ${message}`, remedy };
    }
    const remedy = "check that the server's machine is on, and open the port in the firewalls on the way";
    return { name: "tcp", what: `${hostPort} can't be reached: ${message || code}`, remedy };
  },
};
