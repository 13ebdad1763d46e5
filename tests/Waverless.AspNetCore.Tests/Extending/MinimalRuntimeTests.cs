using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Extending;

/// <summary>Custom runtimes that implement only the required members.</summary>
public sealed class MinimalRuntimeTests
{
    [Fact, ExpectsLog(LogId.DeployedWithWarning)]
    public async Task A_runtime_without_batches_gets_every_event()
    {
        var seen = new ConcurrentBag<byte>();
        var runtime = new OwnRuntime
        {
            Traits = new(InstanceKind.Shared, false, CommitMode.Atomic),
            Run = (call, _) =>
            {
                seen.Add(call.Payload.Bytes.FirstSpan[0]);
                return new(OwnRuntime.Say("ok"));
            },
        };
        await using var node = await runtime.ServeAsync(
            "fns: {f: {messages: , batch: {events: 5}}}"
        );

        await node
            .Services.GetRequiredKeyedService<IKvStore>("app")
            .CommitAsync(new KvBatch().Enqueue("f", "a"u8).Enqueue("f", "b"u8).Enqueue("f", "c"u8));

        await Eventually.HoldsAsync(() => seen.Count == 3);
        Assert.Equal("abc"u8.ToArray(), seen.Order());
    }

    [Fact]
    public async Task Functions_behind_a_wrapper_of_the_dotnet_runtime_keep_the_host_of_the_node()
    {
        await using var node = await WebNode.StartAsync(waverless =>
        {
            var own = waverless.Services.First(service =>
                service.ServiceType == typeof(IFunctionRuntime)
            );
            waverless.Services.Remove(own);
            waverless.Services.AddSingleton<IFunctionRuntime>(provider => new Wrapper(
                (IFunctionRuntime)own.ImplementationFactory!(provider)
            ));
            waverless.AddFunction(
                "app/f",
                (FunctionContext context) => $"{context.Host is INodeHost}",
                f => f.Rpc()
            );
        });

        Assert.Equal("True", (await OwnRuntime.CallAsync(node.Services)).Text);
    }

    private sealed class Wrapper(IFunctionRuntime inner) : IFunctionRuntime
    {
        public string Name => inner.Name;

        public bool Recognizes(AppPackage package) => inner.Recognizes(package);

        public ValueTask<ILoadedApp> LoadAsync(AppVersion version, CancellationToken ct) =>
            inner.LoadAsync(version, ct);
    }
}
