using System;
using System.Text.RegularExpressions;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Muster;

/// <summary>Logs the events and problems of a client. The host starts the client to make this service.</summary>
internal sealed class LicenseLog(Client client, ILogger<Client> log) : BackgroundService
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(5);

    // The address of a buyer's page has his activation code. Without this part, it is that of the portal.
    private static readonly Regex PagePath = new("/c/[0-9A-Z]{5}(-[0-9A-Z]{5}){4}");

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        client.LicenseChanged += LogEvent;
        while (!stopping.IsCancellationRequested)
        {
            await Task.Delay(LookEvery, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            while (client.Problem() is { } problem)
                log.LogWarning("License problem {Error}: {Message}", problem.Error, problem.Message);
        }
    }

    private void LogEvent(object? sender, LicenseEventArgs e)
    {
        var level = e.Kind == LicenseEventKind.Renewed ? LogLevel.Information : LogLevel.Warning;
        log.Log(level, "License event {Kind}: {Text}", e.Kind, PagePath.Replace(e.Text, ""));
    }
}
