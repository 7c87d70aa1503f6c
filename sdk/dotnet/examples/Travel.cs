// An application for a laptop. Without a license key it shows its device code. With one it borrows a seat.
using System;
using System.IO;
using Muster;

internal static class Travel
{
    internal static void Run(string licenseKey, string vendorKey, string directory, TextWriter screen)
    {
        var options = new Options
        {
            Directory = directory, Version = 3, Released = new DateTime(2026, 3, 1),
            WaitForSeat = TimeSpan.FromMinutes(10), OnPosition = at => screen.WriteLine("position {0} in the queue", at)
        };
        if (string.IsNullOrEmpty(licenseKey)) // it may be a device license
        {
            var code = Client.MakeDeviceCode("Cad", options, "https://licenses.example");
            screen.WriteLine(code.Text + "\n" + code.Terminal);
            return;
        }
        using (var client = Client.Start(licenseKey, vendorKey, "Cad", options))
        {
            screen.WriteLine("cores: " + client.Grant.Values["MaxCores"]);
            if (!client.Grant.DeviceLicense) client.Borrow(DateTimeOffset.Now.AddDays(7));
        }
    }
}
