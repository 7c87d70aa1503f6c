using System;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Muster;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Licenses an application that is built on a host.</summary>
public static class MusterServiceCollectionExtensions
{
    /// <summary>Adds a <see cref="Client"/> and an <see cref="Adder"/> as singletons.</summary>
    /// <remarks>
    /// The client starts with the host, which fails with a <see cref="MusterException"/> if there is no grant. Events
    /// and problems go to the host's log. Disposing of the host sends what waits.
    /// </remarks>
    /// <param name="services">The host's services.</param>
    /// <param name="vendorKey">The text of the vendor's .key.pub file. No setting can replace it.</param>
    /// <param name="product">As in the license.</param>
    /// <param name="configure">Changes the options after they were read from the settings' section "Muster".</param>
    public static IServiceCollection AddMuster(
        this IServiceCollection services, string vendorKey, string product, Action<Muster.Options>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddSingleton(provider =>
        {
            var options = new Muster.Options { Quiet = true };
            provider.GetService<IConfiguration>()?.GetSection("Muster").Bind(options);
            configure?.Invoke(options);
            return Client.Start(options.LicenseKey, vendorKey, product, options);
        });
        services.TryAddSingleton(provider => provider.GetRequiredService<Client>().CreateAdder());
        return services.AddHostedService<LicenseLog>();
    }
}
