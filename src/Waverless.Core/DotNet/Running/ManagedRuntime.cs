using System.Collections.Frozen;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Entities.Maintenance;

namespace Waverless.Runtime.Managed;

/// <summary>Runs the .NET delegates that the host has added. Thread-safe.</summary>
internal sealed class ManagedRuntime : IFunctionRuntime, IOverdueSource, IDisposable
{
    private readonly FrozenDictionary<FunctionAddress, FunctionRegistration> _registrations;
    private readonly FrozenSet<string> _apps;
    private readonly ManagedEnvironment _environment;
    private readonly IServiceProviderIsService? _knownServices;
    private readonly IWebFramework? _filters;

    /// <summary>Creates the runtime of a host.</summary>
    /// <param name="registrations">Functions that the host has added.</param>
    /// <param name="services">Root service provider of the host.</param>
    /// <param name="time">Clock of the node.</param>
    /// <param name="log">Logger for failures of functions.</param>
    /// <exception cref="AppRejectedException">An address was added more than once.</exception>
    public ManagedRuntime(
        IEnumerable<FunctionRegistration> registrations,
        IServiceProvider services,
        TimeProvider time,
        ILogger<ManagedRuntime> log
    )
    {
        var all = registrations.ToList();
        ManagedApps.CheckUnique(all);
        _registrations = all.ToFrozenDictionary(registration => registration.Address);
        _apps = all.Select(registration => registration.Address.App)
            .ToFrozenSet(StringComparer.Ordinal);
        _knownServices = KnownServices.Of(services);
        _environment = new ManagedEnvironment(
            services.GetRequiredService<IServiceScopeFactory>(),
            time,
            new DeadlineSourcePool(time, log),
            log,
            services.GetService<HostJson>() ?? new HostJson()
        )
        {
            Results = services.GetService<HostResults>() ?? new HostResults(),
            Contexts = services.GetService<Invocations.ContextRule>() ?? new(),
            SourceTargets = [.. services.GetService<IEnumerable<SourceTarget>>() ?? []],
            Entities = services.GetService<EntityCatalog>(),
            HasClients = _knownServices?.IsService(typeof(Invocations.FunctionCaller)) == true,
            HasTransactions = _knownServices?.IsService(typeof(ITransactionScope)) == true,
            LeaveAmbient = services.GetService<AmbientSuppression>(),
        };
        _filters = services.GetService<IWebFramework>();
    }

    /// <inheritdoc/>
    public OverdueRuns Overdue => _environment.Overdue;

    /// <summary>Lets other runtimes run host code with the services of a .NET function.</summary>
    public ManagedEnvironment Environment => _environment;

    /// <inheritdoc/>
    public string Name => "managed";

    /// <inheritdoc/>
    public bool Recognizes(AppPackage package)
    {
        ArgumentNullException.ThrowIfNull(package);
        return package.Files.Count == 0 && _apps.Contains(package.Manifest.Name);
    }

    /// <inheritdoc/>
    public ValueTask<ILoadedApp> LoadAsync(AppVersion version, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(version);
        var functions = version.Package.Manifest.Functions;
        var bound = new ManagedFunction[functions.Length];
        var missing = new List<string>();
        var defects = new List<string>();
        for (var i = 0; i < functions.Length; i++)
        {
            var address = new FunctionAddress(version.App, functions[i].Name);
            if (!_registrations.TryGetValue(address, out var registration))
            {
                missing.Add($"No .NET function is registered as '{address}'.");
                continue;
            }

            try
            {
                bound[i] = registration.Bind(_knownServices);
                bound[i] = _filters?.AddFilters(bound[i], functions[i]) ?? bound[i];
                if (functions[i].PartitionBy is { } key)
                {
                    bound[i]
                        .BindKey?.Invoke(key, _environment.Json, version.Package.Manifest.KeyType);
                }
            }
            catch (SignatureException e)
            {
                defects.Add($"The function '{address}' cannot be bound. {e.Message}");
            }
        }

        if (missing.Count + defects.Count > 0)
        {
            var code =
                missing.Count > 0
                    ? AppRejectionCode.ExportMissing
                    : AppRejectionCode.ArtifactInvalid;
            throw new AppRejectedException(version.App, code, missing.Concat(defects));
        }

        return new ValueTask<ILoadedApp>(new ManagedApp(_environment, bound));
    }

    /// <inheritdoc/>
    public void Dispose() => _environment.Deadlines.Dispose();
}
