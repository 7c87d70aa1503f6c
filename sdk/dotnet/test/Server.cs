using System;
using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Muster.Tests
{
    /// <summary>A real license server: sdk/testserver, as a child process. MUSTER_TEST_SERVER is its program.</summary>
    internal sealed class Server : IDisposable
    {
        internal static readonly string Program = Environment.GetEnvironmentVariable("MUSTER_TEST_SERVER");
        internal readonly string LicenseKey, VendorKey;
        private readonly Process process;

        internal Server()
        {
            process = Process.Start(new ProcessStartInfo(Program)
                { UseShellExecute = false, RedirectStandardInput = true, RedirectStandardOutput = true });
            var keys = process.StandardOutput.ReadLine();
            LicenseKey = Regex.Match(keys, "\"licenseKey\":\"([^\"]*)").Groups[1].Value;
            VendorKey = Regex.Match(keys, "\"vendorKey\":\"([^\"]*)").Groups[1].Value.Replace("\\n", "\n");
        }

        internal string Ask(string line)
        {
            process.StandardInput.WriteLine(line);
            process.StandardInput.Flush();
            return process.StandardOutput.ReadLine();
        }

        internal int Uses => int.Parse(Ask("uses scans"));

        /// <summary>What the reader application opens its client with.</summary>
        internal Options Reader(string directory) => new Options
        {
            Directory = directory, LicenseKey = LicenseKey, VendorKey = VendorKey, Product = "Reader", Version = 3, Modules = new[] { "QR" }
        };

        public void Dispose()
        {
            process.StandardInput.Close();
            process.WaitForExit();
        }
    }
}
