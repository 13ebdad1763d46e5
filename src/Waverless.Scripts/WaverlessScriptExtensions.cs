using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Scripts;
using Waverless.Scripts.Editing;
using Waverless.Scripts.Operations;
using Waverless.Scripts.Running;
using Waverless.Scripts.Sandboxes;
using Waverless.Scripts.Usage;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds scripts to a host. In a cluster, add them on every node.</summary>
public static class WaverlessScriptExtensions
{
    /// <summary>
    /// Lets the node run apps from source text, in a fresh sandbox for every call. Further calls add to the
    /// same configuration. The host does not start unless a language was added.
    /// </summary>
    /// <param name="builder">The builder.</param>
    /// <param name="configure">Adds languages and grants, and changes settings.</param>
    public static IWaverlessBuilder AddScripts(
        this IWaverlessBuilder builder,
        Action<ScriptsBuilder> configure
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        if (!builder.Services.Any(service => service.ServiceType == typeof(ScriptOptionsSetup)))
        {
            AddServices(builder.Services);
        }

        configure(new ScriptsBuilder(builder.Services));
        return builder;
    }

    private static void AddServices(IServiceCollection services)
    {
        services.AddSingleton(SandboxHost.Create);
        services.AddSingleton<ScriptOptionsSetup>();
        services.AddSingleton(ScriptOptionsSetup.Section);
        services.AddSingleton<IConfigureOptions<ScriptOptions>, ScriptOptionsSetup>();
        services.AddSingleton<IValidateOptions<ScriptOptions>, ScriptOptionsSetup>();
        services.AddOptions<ScriptOptions>().ValidateOnStart();
        services.AddSingleton<ScriptPackager>();
        services.AddSingleton<IScripts, NodeScripts>();
        services.AddSingleton<IScriptManagement, ScriptManagement>();
        services.AddSingleton<BacklogGuard>();
        services.AddSingleton<UsageLedger>();
        services.AddSingleton<IScriptUsage>(provider => provider.GetRequiredService<UsageLedger>());
        services.AddSingleton<ScriptRuntime>();
        services.AddSingleton<IPlugin>(new UnownedKind("scripts/"));
        services.AddSingleton<IFunctionRuntime>(provider =>
            provider.GetRequiredService<ScriptRuntime>()
        );
        services
            .AddHostedService(provider => provider.GetRequiredService<ScriptRuntime>())
            .KeepInTests();
    }
}
