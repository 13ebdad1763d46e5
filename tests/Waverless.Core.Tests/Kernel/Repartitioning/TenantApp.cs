using System.Globalization;
using System.Text.Json;
using Waverless.Apps;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Serialization;
using Waverless.Simulation.Clusters;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Repartitioning;

/// <summary>An app in which each order of a tenant starts every kind of work, which counts itself.</summary>
internal static class TenantApp
{
    /// <summary>The counters of a tenant. Each ends at the number of the tenant's orders.</summary>
    public static readonly string[] Kinds =
    [
        "add",
        "ordered",
        "late",
        "newest",
        "job",
        "timer",
        "expired",
        "joined",
        "call",
        "end",
    ];

    /// <param name="partitions">Number of partitions. 0 for a version without partition keys.</param>
    /// <param name="time">Clock of the simulation.</param>
    /// <param name="violations">Receives the messages that arrive out of order.</param>
    public static ManagedFunctions Create(
        int partitions,
        TimeProvider time,
        List<string> violations
    )
    {
        string[] receivers = ["ordered", "late", "job", "timer", "call", "end"];
        return new ManagedFunctions(
            [
                FunctionRegistration.ForDelegate(
                    "shop/add",
                    (Order order, FunctionContext context) => AddAsync(order, context, time),
                    f =>
                    {
                        Counts(f)
                            .Rpc()
                            .Writes("temp_{tenant}_{}")
                            .Writes("parts_{tenant}_{}")
                            .Writes("last_{tenant}_{}")
                            .Deletes("last_{tenant}_{}");
                        f.Sends("newest").Sends("ordered").Sends("late").Sends("job").Sends("flow");
                        _ = partitions == 0 ? f : f.PartitionBy("tenant");
                    }
                ),
                .. receivers.Select(kind =>
                    FunctionRegistration.ForDelegate(
                        $"shop/{kind}",
                        async (Order order, FunctionContext context) =>
                        {
                            if (
                                kind == "ordered"
                                && order.Number % 7 == 3
                                && context.Call.Attempt == 1
                            )
                            {
                                throw new InvalidOperationException(
                                    "This attempt is meant to fail."
                                );
                            }

                            if (
                                await CountAsync(context, order.Tenant, kind) < order.Number
                                && kind == "ordered"
                            )
                            {
                                violations.Add($"{order} has overtaken an earlier message");
                            }

                            await context.SetTextAsync(
                                $"part_{order.Tenant}_{order.Number}_{kind}",
                                ""
                            );
                        },
                        f => Counts(f).OnMessage().Writes("part_{tenant}_{}_{}")
                    )
                ),
                FunctionRegistration.ForDelegate(
                    "shop/newest",
                    async (Order order, FunctionContext context) =>
                    {
                        if (await CountAsync(context, order.Tenant, "newest") > order.Number)
                        {
                            await context.SetTextAsync($"count_{order.Tenant}_overtaken", "");
                        }

                        // Later messages arrive during the run, and must wait.
                        await Task.Delay(TimeSpan.FromMilliseconds(order.Number % 4 * 400), time);
                        await context.SetTextAsync(
                            $"count_{order.Tenant}_newest",
                            $"{order.Number + 1}"
                        );
                    },
                    f => Counts(f).OnMessage()
                ),
                FunctionRegistration.ForDelegate(
                    "shop/expired",
                    (string tenant, FunctionContext context) =>
                        CountAsync(context, tenant, "expired"),
                    f => Counts(f).OnDelete("temp_{tenant}_{}")
                ),
                FunctionRegistration.ForDelegate(
                    "shop/joined",
                    async (string tenant, int number, FunctionContext context) =>
                    {
                        await CountAsync(context, tenant, "joined");
                        await context.DeleteAsync($"parts_{tenant}_{number}");
                        foreach (var kind in receivers)
                        {
                            await context.DeleteAsync($"part_{tenant}_{number}_{kind}");
                        }
                    },
                    f =>
                        Counts(f)
                            .OnAllParts("part_{tenant}_{number}_{kind}", "parts_{tenant}_{number}")
                            .Deletes("part_{tenant}_{}_{}")
                            .Deletes("parts_{tenant}_{}")
                ),
                WorkflowFunction.Create(
                    "shop/flow",
                    async (WorkflowContext flow, Order order) =>
                    {
                        await flow.Call("shop/call", order);
                        await flow.Sleep(DelayOf(order));
                        await flow.Call("shop/end", order);
                    },
                    WebJson.TypeOf<Order>(),
                    configure: null
                ),
            ],
            _ => 1
        )
        {
            Change = manifest => manifest with { Partitions = Math.Max(1, partitions) },
        };
    }

    private static FunctionBuilder Counts(FunctionBuilder function) =>
        function.Reads("count_{tenant}_{}").Writes("count_{tenant}_{}");

    private static TimeSpan DelayOf(Order order) =>
        TimeSpan.FromMilliseconds(1 << (4 + (order.Number % 11)));

    private static async Task<string> AddAsync(
        Order order,
        FunctionContext context,
        TimeProvider time
    )
    {
        var (id, delay) = ($"{order.Tenant}-{order.Number}", DelayOf(order));
        await CountAsync(context, order.Tenant, "add");
        await context.SetTextAsync($"parts_{order.Tenant}_{order.Number}", "6");
        await context.SetTextAsync($"temp_{order.Tenant}_{order.Number}", "", delay);
        await context.SetTextAsync($"last_{order.Tenant}_{order.Number + 1}", "");
        await context.DeleteAsync($"last_{order.Tenant}_{order.Number}");
        await context.EnqueueJsonAsync(
            "ordered",
            order,
            new MessageOptions { OrderingKey = order.Tenant }
        );
        var burst = new Debounce(order.Tenant, TimeSpan.FromSeconds(0.2), TimeSpan.FromSeconds(1));

        // The partition key is part of the debounce key, so versions without keys must name it too.
        var debounced = new MessageOptions { Debounce = burst, PartitionKey = order.Tenant };
        await context.EnqueueJsonAsync("newest", order, debounced);
        await context.EnqueueJsonAsync("late", order, new MessageOptions { Delay = delay });
        await context.SetTimerAsync(
            new NamedTimer(id, "timer", FunctionTimer.Once(time.GetUtcNow() + delay)).WithText(
                order.Json()
            )
        );

        // Each order replaces the tenant's reminder, so a reminder that remains was not found.
        await context.DeleteTimerAsync($"{order.Tenant}-after-{order.Number}");
        if (!order.IsLast)
        {
            await context.SetTimerAsync(
                new NamedTimer(
                    $"{order.Tenant}-after-{order.Number + 1}",
                    "timer",
                    FunctionTimer.Once(time.GetUtcNow().AddDays(1))
                ).WithText(order.Json())
            );
        }

        await context.StartWorkflowAsync("flow", order, new WorkflowOptions { Id = id });
        return await context.EnqueueJsonJobAsync("job", order, new JobOptions { Delay = delay });
    }

    /// <summary>Increases a counter, and returns its earlier value.</summary>
    private static async Task<int> CountAsync(FunctionContext context, string tenant, string kind)
    {
        var count = int.Parse(
            await context.GetTextAsync($"count_{tenant}_{kind}") ?? "0",
            CultureInfo.InvariantCulture
        );
        await context.SetTextAsync($"count_{tenant}_{kind}", $"{count + 1}");
        return count;
    }

    public sealed record Order(string Tenant, int Number, bool IsLast)
    {
        public string Json() => JsonSerializer.Serialize(this, JsonSerializerOptions.Web);
    }
}
