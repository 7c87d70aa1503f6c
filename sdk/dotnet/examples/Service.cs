using System.IO;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Muster;

/// <summary>The reader as a web service. Its license key is the setting Muster:LicenseKey.</summary>
internal static class Service
{
    private static void Main(string[] args) => Build(args).Run();

    internal static WebApplication Build(string[] args)
    {
        var vendorKey = File.ReadAllText("vendor.key.pub"); // a real application has it built in

        var builder = WebApplication.CreateBuilder(args);
        builder.Services.AddMuster(vendorKey, "Reader", options => options.Version = 3);
        var app = builder.Build();
        app.MapPost("/scan", (Client client, Adder adder) =>
        {
            if (!client.IsValid) return Results.StatusCode(503);
            adder.Add("QR");
            return Results.Ok();
        });
        return app;
    }
}
