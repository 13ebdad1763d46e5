using Waverless.Apps;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Configures an app of .NET functions, in place of a manifest. Not thread-safe. All methods throw
/// <see cref="ArgumentException"/> for an invalid value, or if the setting already has another value.
/// </summary>
public sealed class AppBuilder
{
    private int? _partitions;
    private AppQuota? _quota;
    private long? _outputQuota;
    private string? _scheduler;
    private FunctionDefaults? _defaults;

    internal AppBuilder(string name) => Name = name;

    internal string Name { get; }

    /// <summary>Sets the number of partitions that store the app's data.</summary>
    /// <param name="count">1 to 256. Default: 64 if the app declares a partition key, otherwise 1.</param>
    public AppBuilder Partitions(int count) =>
        count is < 1 or > AppManifest.PartitionsMax
            ? throw Invalid(
                $"It has {count} partitions; expected 1 to {AppManifest.PartitionsMax}."
            )
            : Set(ref _partitions, count, "number of partitions");

    /// <summary>Sets the storage quota, which is divided equally among the partitions.</summary>
    /// <remarks>In an app with tenants, each tenant has the whole quota.</remarks>
    /// <param name="bytes">Maximum size of all keys, values and blobs. Null if unlimited.</param>
    /// <param name="keys">Maximum number of keys. Null if unlimited.</param>
    public AppBuilder Quota(long? bytes = null, long? keys = null) =>
        bytes < 0 || keys < 0
            ? throw Invalid("Its quota is negative; expected at least 0.")
            : Set(ref _quota, new AppQuota { Bytes = bytes, Keys = keys }, "quota");

    /// <summary>Sets the quota for the stored output of the app's jobs and workflows.</summary>
    /// <remarks>It is divided like <see cref="Quota"/>, but counted separately. Default: unlimited.</remarks>
    /// <param name="bytes">Maximum size of the output's records.</param>
    public AppBuilder OutputQuota(long bytes) =>
        bytes < 0
            ? throw Invalid("Its output quota is negative; expected at least 0.")
            : Set(ref _outputQuota, bytes, "output quota");

    /// <summary>Sets the scheduler that selects the nodes for the app's functions.</summary>
    /// <param name="name">Name of the scheduler. Default: the cluster's scheduler.</param>
    public AppBuilder Scheduler(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return NameRules.RefuseFunction(name) is { } reason
            ? throw Invalid($"The scheduler '{name}' {reason}; expected a name such as 'locality'.")
            : Set(ref _scheduler, name, "scheduler");
    }

    /// <summary>
    /// Sets the defaults of the app's functions. Functions without a concurrency or queue limit of their
    /// own share the default limits. A later default replaces an earlier one.
    /// </summary>
    /// <param name="configure">
    /// Sets limits, affinity, retries or modes. It cannot set triggers, keys, batches or endpoints.
    /// </param>
    public AppBuilder Defaults(Action<FunctionBuilder> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return (_defaults ??= new(Name)).Add(configure) is { } reason
            ? throw Invalid(reason)
            : this;
    }

    internal FunctionManifest WithDefaults(FunctionDeclaration function) =>
        _defaults?.ApplyTo(function) ?? function.Manifest;

    internal AppManifest ApplyTo(AppManifest app) =>
        app with
        {
            Partitions = _partitions ?? app.Partitions,
            Quota = _quota,
            OutputQuota = _outputQuota,
            Scheduler = _scheduler,
            Limits = _defaults?.SharedLimits ?? app.Limits,
        };

    private AppBuilder Set<T>(ref T setting, T value, string name)
    {
        setting =
            setting is null || setting.Equals(value)
                ? value
                : throw Invalid(
                    $"Its {name} is set to both {setting} and {value}; expected one value."
                );
        return this;
    }

    private ArgumentException Invalid(string reason) =>
        new($"The app '{Name}' cannot be configured. {reason}");
}
