using Waverless.Flow;
using Waverless.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds named limits to a node.</summary>
public static class WaverlessLimitExtensions
{
    /// <summary>Declares a limit that the functions and workflow steps of all apps can share.</summary>
    /// <remarks>Values in <c>Waverless:Limits:{name}</c> of the configuration take precedence.</remarks>
    /// <param name="builder">The node's builder.</param>
    /// <param name="name">Name of the limit: 1 to 128 letters, digits, '_', '-' or '.'.</param>
    /// <param name="configure">Sets the rates, the concurrency and the circuit breaker.</param>
    /// <exception cref="ArgumentException">The name or a value is invalid.</exception>
    public static IWaverlessBuilder AddLimit(
        this IWaverlessBuilder builder,
        string name,
        Action<LimitBuilder> configure
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(configure);
        var limit = new LimitBuilder();
        configure(limit);
        var (settings, error) = limit.Build();
        if ((HostLimits.FindNameError(name) ?? error) is { } reason)
        {
            throw new ArgumentException($"The limit '{name}' cannot be added. {reason}");
        }

        builder.Services.Configure<WaverlessOptions>(options =>
            (options.Limits ??= new()).InCode.Add((name, settings))
        );
        return builder;
    }
}
