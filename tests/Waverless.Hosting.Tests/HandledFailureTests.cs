using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Diagnostics;
using Waverless.Hosting.Support;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Hosting;

public sealed class HandledFailureTests
{
    [Theory]
    [InlineData("throws", InvocationStatus.Failed)]
    [InlineData("returns", InvocationStatus.BadPayload)]
    [InlineData("trespasses", InvocationStatus.PermissionDenied)]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task A_failure_that_middleware_handles_is_recorded_like_an_unhandled_one(
        string fault,
        InvocationStatus status
    )
    {
        var (handles, counted) = (true, new List<object?>());
        var sorry = InvocationResult.Completed("sorry"u8.ToArray());
        await using var node = await TestNode.StartAsync(w =>
            w.UseMemory()
                .AddFunction(
                    "a/f",
                    async ValueTask<InvocationResult> (FunctionContext context) =>
                    {
                        await context.SetTextAsync(fault == "trespasses" ? "other" : "k", "v");
                        return fault == "throws"
                            ? throw new IOException("jam")
                            : InvocationResult.Fail(status, "jam");
                    },
                    f => f.Writes("k")
                )
                .UseFunctionMiddleware(
                    async (context, next) =>
                    {
                        try
                        {
                            var result = await next(context);
                            return handles ? sorry : result;
                        }
                        catch (Exception) when (handles)
                        {
                            return sorry;
                        }
                    }
                )
        );
        var meters = node.Services.GetRequiredService<IMeterFactory>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (
                instrument.Meter.Scope == meters
                && instrument.Name == WaverlessTelemetry.Invocations
            )
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>(
            (_, _, tags, _) => counted.Add(tags.ToArray().Single(tag => tag.Key == "outcome").Value)
        );
        listener.Start();

        Assert.Equal("sorry", await node.CallAsync("a/f"));
        Assert.Empty(node.Log.Of(LogLevel.Warning).Concat(node.Log.Of(LogLevel.Error)));
        handles = false;
        var plain = await node.Invoker.InvokeAsync(new InvocationRequest("a/f"));

        var entries = (await node.Node.History!.ListAsync(new())).Entries;
        Assert.Equal(2, entries.Count);
        Assert.All(
            entries,
            entry => Assert.Equal((status, plain.Error), (entry.Outcome, entry.Error))
        );
        Assert.Equal([$"{status}", $"{status}"], counted);
        Assert.Null(await node.Store("a").GetTextAsync("k"));
    }
}
