using System.Diagnostics;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Runtime;
using Waverless.Storage;

namespace Scorecard.Children;

/// <summary>A node with messages that block their thread or compute, and with another app.</summary>
internal static class BlockingServer
{
    public const string Node = "blocking";

    private static int s_left;

    public static void Add(IServiceCollection services, TemporaryFolder data) =>
        services.AddWaverless(waverless =>
            waverless
                .AddFunction("other/hello", () => "hello", f => f.Get())
                .AddFunction("load/left", () => $"{Volatile.Read(ref s_left)}", f => f.Get())
                .AddFunction(
                    "load/send",
                    SendAsync,
                    f => f.Post().Sends("load/work").Sends("load/empty")
                )
                .AddFunction("load/work", WorkAsync, f => f.OnMessage())
                .AddFunction("load/empty", WorkAsync, f => f.OnMessage())
                .Configure(options => options.DataFolder = data.At("node"))
                .Configure(options => options.Durability = StorageDurability.Process)
        );

    private static async Task SendAsync(FunctionContext context, byte[] kind)
    {
        const int Messages = 200;
        Volatile.Write(ref s_left, Messages);
        var function = (MessageWork)kind[0] == MessageWork.None ? "load/empty" : "load/work";
        for (var message = 0; message < Messages; message++)
        {
            await context.EnqueueAsync(function, kind);
        }
    }

    private static async Task WorkAsync(byte[] kind)
    {
        var work = (MessageWork)kind[0];
        if (work is MessageWork.AwaitSleep or MessageWork.AwaitCompute)
        {
            await Task.Delay(10).ConfigureAwait(false);
        }

        if (work is MessageWork.Sleep or MessageWork.AwaitSleep)
        {
            Thread.Sleep(1_000);
        }
        else if (work != MessageWork.None)
        {
            Compute(TimeSpan.FromMilliseconds(10 * Environment.ProcessorCount));
        }

        Interlocked.Decrement(ref s_left);
    }

    /// <summary>Spins in short steps, so that time without a processor does not count as work.</summary>
    private static void Compute(TimeSpan time)
    {
        var step = TimeSpan.FromMicroseconds(50);
        for (; time > TimeSpan.Zero; time -= step)
        {
            var began = Stopwatch.GetTimestamp();
            while (Stopwatch.GetElapsedTime(began) < step) { }
        }
    }
}

/// <summary>The work that each message of a <see cref="BlockingServer"/> does.</summary>
internal enum MessageWork
{
    None,
    Sleep,
    AwaitSleep,
    Compute,
    AwaitCompute,
}
