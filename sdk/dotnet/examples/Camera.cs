using System;
using System.IO;
using Muster;

/// <summary>A reader for a camera: it counts each frame, and each code once. Each argument is a frame's code.</summary>
internal static class Camera
{
    private static void Main(string[] codes)
    {
        var licenseKey = Environment.GetEnvironmentVariable("LICENSE_KEY");
        var vendorKey = File.ReadAllText("vendor.key.pub"); // a real application has it built in

        var client = Client.Start(licenseKey, vendorKey, "Reader", new Options { Version = 3 });
        client.LicenseChanged += (sender, e) => Console.Error.WriteLine(e.Text);
        var adder = client.CreateAdder();
        foreach (var code in codes)
        {
            if (client.Reason is MusterException reason) throw reason;
            adder.Add("1D");
            if (adder.AddCode("QR", code)) Console.WriteLine("new: " + code);
        }
    }
}
