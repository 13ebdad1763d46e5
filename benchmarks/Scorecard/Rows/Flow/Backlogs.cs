using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Nodes;

namespace Scorecard.Rows;

/// <summary>Fills and awaits the queue of the function <c>flow/work</c>.</summary>
internal static class Backlogs
{
    public const string App = "flow";
    public const string Function = "flow/work";

    public static async Task SendAsync(BenchmarkNode node, int count, Func<MessageOptions> options)
    {
        var (batch, payload) = (new KvBatch(), new byte[100]);
        for (var sent = 1; sent <= count; sent++)
        {
            batch.Enqueue(Function, payload, options());
            if (sent % 500 == 0 || sent == count)
            {
                if (await node.Store(App).CommitAsync(batch) is { IsCommitted: false } refused)
                {
                    throw new InvalidOperationException(refused.Reason);
                }

                batch.Clear();
            }
        }
    }

    public static async Task DrainAsync(BenchmarkNode node)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (node.Services.GetRequiredService<Node>().Backlog.Of(App) > 0)
        {
            await Task.Delay(1, timeout.Token);
        }
    }
}
