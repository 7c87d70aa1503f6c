using System;
using System.IO;
using System.Linq;
using System.Net.Http;
using System.Runtime.CompilerServices;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Muster.Tests;

/// <summary>The assemblies for .NET 8, in real hosts and with a real server. It runs in an empty directory.</summary>
internal static class HostTest
{
    private static async Task Main()
    {
        foreach (var test in new[] { WebService, EventsAreLogged, NoGrantNoStart, AwaitUsing, BorrowADay })
        {
            using var server = new Server();
            await test(server).WaitAsync(TimeSpan.FromMinutes(2));
            Console.WriteLine("ok " + test.Method.Name);
        }
    }

    private static void Check(bool holds, [CallerArgumentExpression(nameof(holds))] string text = "")
    {
        if (!holds) throw new InvalidOperationException("not so: " + text);
    }

    private static async Task WebService(Server server)
    {
        File.WriteAllText("vendor.key.pub", server.VendorKey);
        await using (var app = Service.Build([
            "--urls=http://127.0.0.1:0", "--Logging:LogLevel:Default=Warning", "--Muster:Directory=web",
            "--Muster:Released=2026-03-01", "--Muster:WaitForSeat=00:10:00",
            "--Muster:LicenseKey=" + server.LicenseKey, "--Muster:VendorKey=is not read"]))
        {
            await app.StartAsync();
            using var http = new HttpClient(new HttpClientHandler { UseProxy = false });
            for (var i = 0; i < 10; i++)
                (await http.PostAsync(app.Urls.Single() + "/scan", null)).EnsureSuccessStatusCode();
            await app.StopAsync();
        }
        Check(server.Uses == 10);
    }

    private static async Task BorrowADay(Server server)
    {
        var key = server.Ask("item cad Cad concurrent-device 1; Borrow: 14d");
        await using var client = await Client.StartAsync(
            key, server.VendorKey, "Cad", new Options { Version = 3, Directory = "laptop" });
        var day = DateTime.UtcNow.Date.AddDays(3);
        Check(client.Borrow(DateOnly.FromDateTime(day)).ActiveUntil == day.AddDays(1));
    }

    private static IHost HostOf(Server server, string licenseKey, string product, Log log)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(log);
        builder.Services.AddMuster(server.VendorKey, product, options =>
            (options.LicenseKey, options.Version, options.Directory) = (licenseKey, 3, Guid.NewGuid().ToString()));
        return builder.Build();
    }

    private static async Task EventsAreLogged(Server server)
    {
        var log = new Log();
        using (var host = HostOf(server, server.Ask("credit 2"), "Reader", log))
        {
            await host.StartAsync();
            await host.Services.GetRequiredService<Client>().AddAsync("", 2);
            Check((await log.Warning.Task).StartsWith("License event UsedUp: the device has used all"));
            await host.StopAsync();
        }
        Check(server.Ask("uses few") == "2");
    }

    private static async Task NoGrantNoStart(Server server)
    {
        using var host = HostOf(server, server.LicenseKey, "Other", new Log());
        var failed = await host.StartAsync().ContinueWith(start => start.Exception?.InnerException);
        Check(failed is MusterException { Error: MusterError.ProductMismatch });
    }

    private static async Task AwaitUsing(Server server)
    {
        var options = server.Reader("await");
        await using (var client = await Client.StartAsync(server.LicenseKey, server.VendorKey, "Reader", options))
        {
            await using var adder = client.CreateAdder();
            Parallel.For(0, 100000, _ => adder.Add("QR"));
            Check(await client.AddCodeAsync("QR", "a") && !await client.AddCodeAsync("QR", "a"));
        }
        Check(server.Uses == 100001);
    }

    /// <summary>Keeps the first warning.</summary>
    private sealed class Log : ILoggerProvider, ILogger
    {
        internal readonly TaskCompletionSource<string> Warning =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ILogger CreateLogger(string category) => this;

        public bool IsEnabled(LogLevel level) => level == LogLevel.Warning;

        public IDisposable BeginScope<T>(T state) => this;

        void ILogger.Log<T>(LogLevel level, EventId id, T state, Exception error, Func<T, Exception, string> format)
        {
            if (IsEnabled(level)) Warning.TrySetResult(format(state, error));
        }

        public void Dispose() { }
    }
}
