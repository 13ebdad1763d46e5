using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;

namespace Waverless.Testing.Guides;

/// <summary>The code of "Functions that block" in docs/guides/flow-control.md.</summary>
public sealed class BlockingGuide
{
    [Fact]
    public async Task Blocking_messages_run_at_their_concurrency_while_the_clock_is_frozen()
    {
        var ct = TestContext.Current.CancellationToken;
        using var arrived = new CountdownEvent(200);
        var printer = new Printer(arrived);
        await using var host = await WaverlessTestHost.StartAsync(
            waverless =>
            {
                waverless.AddFunction(
                    "shop/print",
                    (byte[] label) => printer.Print(label), // blocks for a second
                    f => f.OnMessage().Concurrency(200)
                );
            },
            ct
        );
        for (var label = 0; label < 200; label++)
        {
            await host.Store("shop").CommitAsync(new KvBatch().Enqueue("print", "tea"u8), ct);
        }

        await host.RunUntilIdleAsync(ct);
        Assert.True(arrived.IsSet);
    }

    private sealed class Printer(CountdownEvent arrived)
    {
        public void Print(byte[] label)
        {
            Assert.NotEmpty(label);
            arrived.Signal();
            arrived.Wait();
        }
    }
}
