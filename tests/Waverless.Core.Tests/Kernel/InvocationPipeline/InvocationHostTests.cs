using Microsoft.Extensions.Logging;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Simulation;

namespace Waverless.Invocations;

public sealed class InvocationHostTests
{
    private readonly Sim _sim = new();

    [Theory]
    [InlineData(InstanceKind.Owned)]
    [InlineData(InstanceKind.Shared)]
    [InlineData(InstanceKind.Managed)]
    public void A_host_that_a_runtime_keeps_cannot_act_for_a_later_invocation(InstanceKind kind)
    {
        IInvocationHost? kept = null;
        _sim.Runtime.Traits = _sim.Runtime.Traits with { Kind = kind };
        _sim.App("app")
            .Function(
                "f",
                f => f.Post().Writes("key"),
                async call =>
                {
                    if (kept is { } old)
                    {
                        var batch = new KvBatch().Set("key", "late"u8);
                        await Assert.ThrowsAsync<ObjectDisposedException>(async () =>
                            await old.CommitAsync(batch, default)
                        );
                        await Assert.ThrowsAsync<ObjectDisposedException>(async () =>
                            await old.LockAsync("key", LockMode.Write, default)
                        );
                        Assert.Throws<ObjectDisposedException>(() =>
                            old.Log(LogLevel.Error, "late")
                        );
                    }

                    kept = call.Host;
                }
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            Assert.Null((await node.CallAsync("app/f")).Error);
            Assert.Null((await node.CallAsync("app/f")).Error);
            Assert.Null(await node.Store("app").GetTextAsync("key"));
        });
    }
}
