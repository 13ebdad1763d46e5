using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Events;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Shared;

[Entity("parcel_{Id}")]
[Index(nameof(City), nameof(Weight))]
public sealed partial record Parcel(
    long Id,
    string City,
    decimal Weight,
    [property: Index, Sensitive] string Pin
);

[Entity("tour_{Owner}_{Id}", PartitionBy = nameof(Owner))]
public sealed partial record Tour(
    string Owner,
    int Id,
    [property: Index] DayOfWeek Day,
    [property: Index] DateTime? Start
);

/// <summary>An app in which tenants have data and work of every kind under the same names.</summary>
internal static class Depot
{
    /// <summary>A tenant whose id is encoded in keys and URLs.</summary>
    public const string Odd = "<b>ö & co";

    public static void AddTo(IWaverlessBuilder waverless) =>
        waverless
            .UseTenants(tenants => tenants.Except("shop").Share("depot", "rate_{}"))
            .ConfigureApp("depot", app => app.Partitions(4))
            .AddFunction(
                "depot/say",
                SayAsync,
                f => f.Rpc().OnMessage().Reads("note").Reads<Parcel>().Reads<Tour>()
            )
            .AddFunction(
                "depot/fail",
                string () => throw new InvalidOperationException("no"),
                f => f.OnSet("note").Retry(attempts: 1)
            )
            .AddWorkflow<string, string>(
                "depot/wait",
                async (flow, input) => $"{input} {await flow.WaitForEvent<string>("go")}"
            );

    public static async Task FillAsync(IServiceProvider services)
    {
        var (store, day) = (
            services.GetRequiredKeyedService<IKvStore>("depot"),
            TimeSpan.FromDays(1)
        );
        foreach (var tenant in new[] { "acme", Odd })
        {
            using var scope = TenantScope.Begin(tenant);
            await SaveAsync(store, tenant);
            await store.SetTextAsync("note", tenant);
            await store.LockAsync("door", lease: TimeSpan.FromHours(1));
            await services
                .GetRequiredService<IJobs>()
                .EnqueueTextAsync("depot/say", "", new() { Delay = day });
            await services
                .GetRequiredKeyedService<ITimers>("depot")
                .SetAsync(new("daily", "say", FunctionTimer.Every(300 * day)));
            await services
                .GetRequiredService<IWorkflows>()
                .StartAsync("depot/wait", tenant, new WorkflowOptions { Id = "one" });
            await Eventually.HoldsAsync(async () =>
                (await services.GetRequiredService<IDeadLetters>().ListAsync(new())).Letters.Count
                == 1
            );
        }
    }

    public static async Task SaveAsync(IKvStore store, string owner)
    {
        await store.SaveAsync(new Parcel(1, "Oslo", 10, "secret"));
        await store.SaveAsync(new Parcel(2, "Oslo", 9.5m, "secret"));
        await store.SaveAsync(new Parcel(long.MaxValue, "<i>Rome", 1, "secret"));
        await store.SaveAsync(new Tour(owner, 1, DayOfWeek.Friday, DateTime.UnixEpoch));
        await store.SaveAsync(new Tour(owner, 2, DayOfWeek.Monday, null));
    }

    private static async Task<string> SayAsync(FunctionContext context)
    {
        context.Log(LogLevel.Information, "said");
        return $"note of {await context.GetTextAsync("note")}";
    }
}
