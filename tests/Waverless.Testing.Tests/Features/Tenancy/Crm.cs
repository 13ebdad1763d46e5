using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;

namespace Waverless.Testing.Tenancy;

[Entity("contact_{Id}")]
public sealed partial record Contact(int Id, [property: Index(IsUnique = true)] string Mail);

[Entity("contact_{Id}")]
public sealed partial record NextContact(int Id, [property: Index] string Address)
{
    public static EntityMigration<NextContact> Migration { get; } =
        EntityMigration.From((Contact old) => new NextContact(old.Id, old.Mail));
}

[Entity("deal_{Tenant}_{Id}", PartitionBy = nameof(Tenant))]
public sealed partial record Deal(string Tenant, int Id, [property: Index] int Size);

[Entity("tariff_{Id}")]
public sealed partial record Tariff(int Id, [property: Index] int Price);

/// <summary>The app <c>crm</c> with keys of all classes. Its function runs the code of a test.</summary>
internal sealed class Crm : IAsyncDisposable
{
    private Func<FunctionContext, Task> _code = _ => Task.CompletedTask;

    public WaverlessTestHost Host { get; private set; } = null!;

    public IKvStore Store => Host.Services.GetRequiredKeyedService<IKvStore>("crm");

    public static async Task<Crm> StartAsync(
        int partitions,
        CommitMode commit = CommitMode.Atomic,
        Action<IWaverlessBuilder>? add = null
    )
    {
        var crm = new Crm();
        crm.Host = await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless
                .UseTenants(tenants =>
                    tenants.Share("crm", "k_{}_all").Share<Tariff>("crm").Except("plain")
                )
                .ConfigureApp("crm", app => app.Partitions(partitions))
                .AddFunction(
                    "crm/run",
                    (FunctionContext context) => crm._code(context),
                    f =>
                        f.Writes<Contact>()
                            .Writes<Deal>()
                            .Reads<Tariff>()
                            .Reads("k_{*}")
                            .Writes("k_{*}")
                            .Deletes("k_{*}")
                            .Reads("k_{}.{tenant}")
                            .Reads("k_{tenant}:{}")
                            .Commit(commit)
                );
            add?.Invoke(waverless);
        });
        return crm;
    }

    public static async Task AsAsync(string tenant, Func<Task> code)
    {
        using var scope = TenantScope.Begin(tenant);
        await code();
    }

    /// <summary>Runs code for two tenants, one of whose ids begins with the other.</summary>
    public static async Task ForBothAsync(Func<string, Task> code)
    {
        await AsAsync("a", () => code("a"));
        await AsAsync("ab", () => code("ab"));
    }

    public async Task RunAsync(Func<FunctionContext, Task> code)
    {
        _code = code;
        var result = await Host
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new InvocationRequest("crm/run"));
        Assert.True(result.IsCompleted, result.Error);
    }

    public ValueTask DisposeAsync() => Host.DisposeAsync();
}
