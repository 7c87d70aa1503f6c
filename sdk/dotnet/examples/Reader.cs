using System;
using System.IO;
using Muster;

/// <summary>A small application with a license: it counts what it scans. It scans nothing; the number of scans is its argument.</summary>
internal static class Reader
{
    private static int Main(string[] args)
    {
        var scans = int.Parse(args[0]);
        var vendorKey = File.ReadAllText("vendor.key.pub"); // a real application has it built in

        var options = new Options
        {
            Directory = "reader-data",
            LicenseKey = Environment.GetEnvironmentVariable("LICENSE_KEY"),
            VendorKey = vendorKey,
            Product = "Reader", Version = 3, Modules = new[] { "QR" }
        };
        try
        {
            using (var client = new Client(options))
            {
                if (!client.IsValid) client.CheckIn(); // a grant of the last run may still be good
                client.Start(); // renews the grant and sends usage in the background
                Console.WriteLine("licensed by {0}/{1}", client.Grant.LicenseId, client.Grant.ItemId);
                client.Add("QR", scans);
            }
        }
        catch (MusterException e)
        {
            Console.Error.WriteLine(e.Error == MusterError.LimitExceeded ? "the license is used up" : e.Message);
            return 1;
        }
        Console.WriteLine("{0} scans counted", scans);
        return 0;
    }
}
