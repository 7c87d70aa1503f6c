using System;
using Muster;

/// <summary>Counts, closes nothing, and prints what is unsent after the SDK's own handler of ProcessExit.</summary>
internal static class Exit
{
    private static void Main(string[] args)
    {
        var options = new Options { Directory = args[0], Version = 3 };
        var client = Client.Start(args[1], Environment.GetEnvironmentVariable("VENDOR_KEY"), "Reader", options);
        AppDomain.CurrentDomain.ProcessExit += (sender, e) => Console.Write("unsent: " + client.State.Unsent);
        client.Add("QR", 3);
    }
}
