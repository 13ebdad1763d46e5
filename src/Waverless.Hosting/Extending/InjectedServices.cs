using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Waverless.Hosting.Outputs;
using Waverless.Hosting.Splitting;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Runtime;
using Waverless.Search;
using Waverless.Splitting;
using Waverless.Sql;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Hosting;

/// <summary>Creates the services that join the transaction of the code that uses them.</summary>
internal sealed class InjectedServices(
    NodeSource source,
    AppSources sources,
    HostContainer container,
    IServiceProvider root
)
{
    private readonly IWorkOutbox? _outbox = ContextServices.FindOutbox(root);
    private readonly string[] _appsInCode =
    [
        .. sources.Functions.Select(one => one.Address.App).Distinct(),
    ];

    public static void Add(IServiceCollection services)
    {
        services.AddSingleton<InjectedServices>();
        services.AddSingleton<OutputSignals>().AddSingleton<WorkOutputs>();
        services.AddSingleton<IWorkOutputs>(provider => provider.GetRequiredService<WorkOutputs>());
        services.TryAddScoped(_ => new ScopeReuse());
        services.TryAddScoped(scope =>
        {
            var context = JoinedService.Current;
            if (context is { Call.Function.IsWorkflow: true })
            {
                scope.GetRequiredService<ScopeReuse>().Forbid();
            }

            return context!;
        });
        services.AddTransient<IWaverlessUnitOfWork>(scope => Of(scope).Unit(scope));
        services.AddSingleton<IWorkSearch>(provider => new NodeSearch(
            provider.GetRequiredService<NodeSource>()
        ));
        services.AddSingleton<ISplitRuns>(provider => new DeferredSplitRuns(
            provider.GetRequiredService<NodeSource>()
        ));
        services.AddSingleton<IJobs>(provider => Of(provider).Jobs());
        services.AddSingleton<IWorkflows>(provider => Of(provider).Workflows());
        services.AddKeyedSingleton<IKvStore>(
            KeyedService.AnyKey,
            (provider, app) => Of(provider).Store(app as string ?? NotAnApp(app))
        );
        services.AddKeyedSingleton<ITimers>(
            KeyedService.AnyKey,
            (provider, app) => Of(provider).Timers(app as string ?? NotAnApp(app))
        );
        services.TryAddSingleton<IKvStore>(provider => Of(provider).Store(null));
        services.TryAddSingleton<ITimers>(provider => Of(provider).Timers(null));

        // The host may call nothing in that package, and a reference would be circular.
        Type.GetType(
                "Waverless.EntityFrameworkCore.Registration.PlainContexts, Waverless.EntityFrameworkCore"
            )
            ?.GetMethod("Register")
            ?.Invoke(null, [services]);

        ContextServices.BindOutbox(services);
        if (services.Any(one => one.ServiceType == typeof(ContextServices)))
        {
            ContextServices.BindSenders(services);
        }
    }

    private static InjectedServices Of(IServiceProvider provider) =>
        provider.GetRequiredService<InjectedServices>();

    private static string NotAnApp(object? key) =>
        throw new InvalidOperationException(
            $"A keyed service was requested with the key '{key}'; expected the name of an app as "
                + "a string."
        );

    private UnitOfWork Unit(IServiceProvider scope) =>
        new(
            () => (source.Node.Invoker, source.Commits),
            _appsInCode,
            container.IsRoot(scope) ? null : scope
        );

    private JoinedJobs Jobs() => new(() => source.Node.Jobs, source, _outbox);

    private JoinedWorkflows Workflows() => new(() => source.Node.Workflows, source, _outbox);

    private JoinedTimers Timers(string? app) =>
        new(() => app ?? FindApp(nameof(ITimers)), source, _outbox);

    private JoinedStore Store(string? app)
    {
        AppKvStore? named = null;
        return new(
            () =>
                app is null
                    ? source.Node.StoredKeys(FindApp(nameof(IKvStore)))
                    : named ??= source.Node.StoredKeys(app),
            source,
            _outbox
        );
    }

    // Apps that are deployed later do not change the result for a host with an app in code.
    private string FindApp(string service)
    {
        if (InvocationResources.Running is { } running)
        {
            return running.Address.App;
        }

        var apps = _appsInCode is [] ? [.. source.Node.Catalog.Current.Apps.Keys] : _appsInCode;
        return apps is [var only]
            ? only
            : throw new InvalidOperationException(
                $"{service} has no key, and the host has {apps.Length} apps. Use it in a function, "
                    + "or name the app: "
                    + $"[FromKeyedServices(\"{apps.FirstOrDefault("shop")}\")] {service}."
            );
    }
}
