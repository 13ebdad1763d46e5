using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Scorecard.Rows;

/// <summary>An app whose function updates a key of its tenant, and callers for random tenants.</summary>
internal sealed class PartitionedCalls(string app, int partitions)
{
    private const int Tenants = 10_000;

    private long _errors;

    public long Errors => Volatile.Read(ref _errors);

    /// <param name="waverless">A host.</param>
    /// <param name="concurrency">Limit of the function on that host.</param>
    /// <param name="work">Runs between the read and the write.</param>
    public void AddTo(IWaverlessBuilder waverless, int concurrency, Func<Task> work) =>
        waverless
            .ConfigureApp(app, settings => settings.Partitions(partitions))
            .AddFunction(
                $"{app}/count",
                async (Order order, FunctionContext context) =>
                {
                    var before = await context.GetTextAsync($"count_{order.Tenant}");
                    await work();
                    await context.SetTextAsync($"count_{order.Tenant}", before == "a" ? "b" : "a");
                },
                f =>
                    f.Rpc()
                        .PartitionBy("tenant")
                        .Reads("count_{tenant}")
                        .Writes("count_{tenant}")
                        .Concurrency(concurrency)
            );

    /// <summary>Returns the calls per second of callers that are spread evenly over the hosts.</summary>
    public async Task<double> RateAsync(IReadOnlyList<BenchmarkNode> hosts, int callers, int calls)
    {
        var (began, left) = (Stopwatch.GetTimestamp(), calls);
        await Task.WhenAll(
            Enumerable
                .Range(0, callers)
                .Select(caller => Task.Run(() => CallAsync(hosts[caller % hosts.Count].Invoker)))
        );
        return calls / Stopwatch.GetElapsedTime(began).TotalSeconds;

        async Task CallAsync(IFunctionInvoker invoker)
        {
            while (Interlocked.Decrement(ref left) >= 0)
            {
                var order = Payload.FromText($$"""{"tenant":"t{{Random.Shared.Next(Tenants)}}"}""");
                var result = await invoker.InvokeAsync(
                    new InvocationRequest(new FunctionAddress(app, "count"), order)
                );
                Interlocked.Add(ref _errors, result.IsCompleted ? 0 : 1);
            }
        }
    }

    internal sealed record Order(string Tenant);
}
