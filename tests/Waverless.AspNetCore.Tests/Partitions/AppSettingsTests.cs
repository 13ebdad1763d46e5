using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Apps.Reading;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Permissions;
using Waverless.Runtime.Managed;
using Waverless.Splitting;
using Waverless.Tenancy;
using Waverless.Tools;

namespace Waverless.AspNetCore.Partitions;

public sealed class AppSettingsTests
{
    /// <summary>Keys for uploads, sandboxes and processes. A .NET function runs in its host.</summary>
    private static readonly string[] NotApplicable =
    [
        "drain",
        "sync",
        "instance",
        "env",
        "config",
        "secrets",
        "http_out",
        "wasi",
        "memory",
        "call",
        "answer",
        "snapshot",
        "http.any",
        "paths",
        "stream",
    ];

    /// <summary>Manifest keys, with the method and the attribute that set the same.</summary>
    private static readonly (string Keys, string Method, string Attribute)[] Equivalents =
    [
        ("fns", nameof(WaverlessBuilderExtensions.AddFunction), nameof(FunctionAttribute)),
        ("shares", nameof(WaverlessBuilderExtensions.Share), nameof(SharesAttribute)),
        ("partition", nameof(AppBuilder.Partitions), nameof(FunctionsAttribute.Partitions)),
        ("header route", nameof(FunctionBuilder.PartitionBy), nameof(PartitionByAttribute)),
        ("quota bytes", nameof(AppBuilder.Quota), nameof(FunctionsAttribute.QuotaBytes)),
        ("keys", nameof(AppBuilder.Quota), nameof(FunctionsAttribute.QuotaKeys)),
        ("output", nameof(AppBuilder.OutputQuota), nameof(FunctionsAttribute.OutputQuota)),
        ("scheduler", nameof(AppBuilder.Scheduler), nameof(FunctionsAttribute.Scheduler)),
        ("affinity tags nodes", nameof(FunctionBuilder.Affinity), nameof(AffinityAttribute)),
        ("limits timeout", nameof(FunctionBuilder.Timeout), nameof(FunctionAttribute.TimeoutMs)),
        ("concurrency", nameof(FunctionBuilder.Concurrency), nameof(FunctionAttribute.Concurrency)),
        ("queue", nameof(FunctionBuilder.Queue), nameof(FunctionAttribute.Queue)),
        ("body", nameof(FunctionBuilder.Body), nameof(FunctionAttribute.Body)),
        ("idempotent", nameof(FunctionBuilder.Idempotent), nameof(FunctionAttribute.Idempotent)),
        ("commit", nameof(FunctionBuilder.Commit), nameof(FunctionAttribute.Commit)),
        ("isolation", nameof(FunctionBuilder.Isolation), nameof(FunctionAttribute.Isolation)),
        ("value", nameof(FunctionBuilder.ValueAtEvent), nameof(FunctionAttribute.ValueAtEvent)),
        ("on_poison", nameof(FunctionBuilder.OnPoison), nameof(FunctionAttribute.OnPoison)),
        ("retry", nameof(FunctionBuilder.Retry), nameof(RetryAttribute)),
        ("batch", nameof(FunctionBuilder.Batch), nameof(BatchAttribute)),
        ("history", nameof(FunctionBuilder.History), nameof(FunctionAttribute.History)),
        ("sensitive", nameof(FunctionBuilder.Sensitive), nameof(SensitiveAttribute)),
        (
            "default http.get http.post http.put http.delete http.patch",
            nameof(FunctionBuilder.Http),
            nameof(HttpTriggerAttribute)
        ),
        (
            "respond_async",
            nameof(FunctionBuilder.DisableRespondAsync),
            nameof(HttpTriggerAttribute.RespondAsync)
        ),
        (
            "content_type",
            nameof(FunctionBuilder.ContentType),
            nameof(FunctionAttribute.ContentType)
        ),
        ("rpc", nameof(FunctionBuilder.Rpc), nameof(RpcTriggerAttribute)),
        ("messages", nameof(FunctionBuilder.OnMessage), nameof(QueueTriggerAttribute)),
        ("calls", nameof(FunctionPermissionExtensions.Calls), nameof(CallsAttribute)),
        ("sends", nameof(FunctionBuilder.Sends), nameof(SendsAttribute)),
        ("dead_letters", nameof(FunctionBuilder.OnDeadLetter), nameof(OnDeadLetterAttribute)),
        (
            "former_names",
            nameof(FunctionBuilder.FormerNames),
            nameof(FunctionAttribute.FormerNames)
        ),
        ("kvs", nameof(FunctionBuilder.Writes), nameof(WritesAttribute)),
        ("condition", nameof(FunctionBuilder.OnSet), nameof(KvTriggerAttribute)),
        ("debounce", nameof(FunctionBuilder.Debounce), nameof(DebounceAttribute)),
        ("named_limits limited_by", nameof(FunctionBuilder.Limit), nameof(LimitAttribute)),
        (
            "backlog_per_key",
            nameof(FunctionBuilder.BacklogPerKey),
            nameof(FunctionAttribute.BacklogPerKey)
        ),
        ("split", nameof(FunctionSplitExtensions.SplitsInput), nameof(SplitAttribute)),
        ("gather", nameof(FunctionSplitExtensions.GathersFrom), nameof(GatherAttribute)),
        (
            "every_node",
            nameof(FunctionBuilder.RunsOnEveryNode),
            nameof(AffinityAttribute.EveryNode)
        ),
        ("timer", nameof(FunctionBuilder.Timer), nameof(TimerAttribute)),
        ("tenants", nameof(FunctionTenantExtensions.EachTenant), nameof(EachTenantAttribute)),
        ("tool", nameof(FunctionToolExtensions.AsTool), nameof(ToolAttribute)),
    ];

    [Fact]
    public void Every_manifest_key_has_a_method_and_an_attribute()
    {
        string[] keys =
        [
            .. ManifestKeys.App,
            .. ManifestKeys.Function,
            .. ManifestKeys.Limits,
            .. ManifestKeys.Quota,
            .. ManifestKeys.Affinity,
            .. ManifestKeys.HttpCall,
            .. ManifestKeys.PartitionHome,
        ];

        Assert.Equal(
            keys.Distinct().Order(),
            Equivalents.SelectMany(one => one.Keys.Split(' ')).Concat(NotApplicable).Order()
        );
    }

    [Fact]
    public void Attributes_and_code_declare_the_same_app()
    {
        var declared = PackageOf(w => w.AddTunedFunctions());
        var built = PackageOf(w =>
            w.ConfigureApp(
                    "tuned",
                    app => app.Partitions(8).Quota(8000, 80).OutputQuota(800).Scheduler("hash")
                )
                .AddFunction("tuned/one", () => { }, f => f.Idempotent())
                .AddFunction(
                    "tuned/two",
                    () => { },
                    f => f.Affinity([], nodeIds: [1, 2]).Isolation(IsolationMode.Serializable)
                )
                .Share("tuned", "item_{}", "guest", KeyOperations.Get | KeyOperations.Set)
                .ConfigureApp(
                    "tuned",
                    app =>
                        app.Defaults(f =>
                            f.Concurrency(9).Affinity(["gpu"], 2).Isolation(IsolationMode.Snapshot)
                        )
                )
        );

        Assert.Equal(declared.ContentHash, built.ContentHash);
        Assert.True(
            declared.Manifest
                is {
                    Partitions: 8,
                    Quota: { Bytes: 8000, Keys: 80 },
                    OutputQuota: 800,
                    Scheduler: "hash",
                    Limits.Concurrency: 9
                }
        );
        Assert.True(
            declared.Manifest.Functions
                is [
                    { Idempotent: true, Isolation: IsolationMode.Snapshot, Affinity.Tags: ["gpu"] },
                    { Affinity.NodeIds: [1, 2] },
                ]
        );
    }

    [Fact]
    public void The_version_changes_with_each_declaration_and_only_then()
    {
        static AppPackage With(
            Action<FunctionBuilder>? function = null,
            Action<AppBuilder>? app = null
        ) =>
            PackageOf(w =>
                w.AddFunction("a/f", () => { }, function).ConfigureApp("a", one => app?.Invoke(one))
            );
        AppPackage[] versions =
        [
            With(),
            With(f => f.Idempotent()),
            With(f => f.PartitionBy("t")),
            With(f => f.PartitionBy("t", header: "t")),
            With(f => f.PartitionBy("t", claim: "t")),
            With(f => f.PartitionBy("t").Reads("k_{t}_{}")),
            With(f => f.PartitionBy("t").Reads("k_{}_{t}")),
            With(app: app => app.Partitions(64)),
            With(app: app => app.Quota(keys: 1)),
            With(app: app => app.OutputQuota(1)),
            With(app: app => app.Scheduler("hash")),
        ];

        Assert.Distinct(versions.Select(one => one.ContentHash));
        Assert.Equal(
            AppPackage.Create(versions[0].Manifest with { IsManaged = false }).ContentHash,
            versions[0].ContentHash
        );
        Assert.Equal([1, 1, 64], versions.Take(3).Select(one => one.Manifest.Partitions));
    }

    [Fact]
    public void Invalid_and_contradictory_settings_are_rejected()
    {
        Action<AppBuilder>[] mistakes =
        [
            app => app.Partitions(257),
            app => app.Partitions(2).Partitions(3),
            app => app.Quota(-1),
            app => app.OutputQuota(-1),
            app => app.Scheduler("a b"),
            app => app.Defaults(f => f.RequireAuthorization()),
            app => app.Defaults(f => f.Affinity([], 1, [1])),
        ];

        Assert.All(mistakes, one => Assert.Throws<ArgumentException>(() => one(new("a"))));
        Assert.Throws<AppRejectedException>(() =>
            PackageOf(w => w.ConfigureApp("a", app => app.Partitions(2)))
        );
    }

    internal static AppManifest ManifestOf(IServiceProvider services) =>
        PackageOf(services.GetRequiredService<AppSources>()).Manifest;

    private static AppPackage PackageOf(Action<IWaverlessBuilder> configure)
    {
        var services = new ServiceCollection();
        services.AddWaverless(configure);
        return PackageOf(WaverlessServiceCollectionExtensions.Sources(services));
    }

    private static AppPackage PackageOf(AppSources sources) =>
        ManagedApps.ToPackages(sources.Functions, sources.Shares, sources.Settings)[0];
}
