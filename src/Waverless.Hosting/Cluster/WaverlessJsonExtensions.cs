using System.Text.Json;
using Waverless.Hosting;
using Waverless.Hosting.Cluster;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Configures the JSON of HTTP requests in any host.</summary>
public static class WaverlessJsonExtensions
{
    /// <summary>
    /// Works like <c>ConfigureHttpJsonOptions</c>, and also in a worker without ASP.NET Core, which runs
    /// the requests that other nodes forward. All nodes need the same options.
    /// </summary>
    /// <param name="builder">The node's builder.</param>
    /// <param name="configure">Changes the options, which start with the defaults of ASP.NET Core.</param>
    public static IWaverlessBuilder ConfigureHttpJson(
        this IWaverlessBuilder builder,
        Action<JsonSerializerOptions> configure
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        builder.Services.AddSingleton(new RequestSettings.JsonSetup(configure));
        return builder;
    }
}
