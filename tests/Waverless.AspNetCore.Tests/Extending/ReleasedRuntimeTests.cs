using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Extending;

/// <summary>Custom runtimes that were written for 1.0.0.</summary>
public sealed class ReleasedRuntimeTests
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

    [Fact]
    public async Task A_runtime_without_files_returns_its_own_result_after_the_deadline()
    {
        var time = new FakeTimeProvider();
        var runtime = new OwnRuntime
        {
            Run = async (call, _) =>
            {
                await Task.Yield();
                time.Advance(call.Deadline.Remaining(time) + TimeSpan.FromMilliseconds(100));
                return OwnRuntime.Say("late");
            },
        };
        await using var node = await WebNode.StartAsync(waverless =>
            waverless
                .Services.AddSingleton<TimeProvider>(time)
                .AddSingleton<IFunctionRuntime>(new Unclaimed(runtime))
        );
        Assert.Null(
            await OwnRuntime.UploadAsync(
                node.Client,
                Zip.Of(("app.yaml", OwnRuntime.Manifest), ("app.py", "own"))
            )
        );

        Assert.Equal("late", (await OwnRuntime.CallAsync(node.Services)).Text);
    }

    private sealed class Unclaimed(OwnRuntime inner) : IFunctionRuntime
    {
        public string Name => inner.Name;

        public bool Recognizes(AppPackage package) => true;

        public ValueTask<ILoadedApp> LoadAsync(AppVersion version, CancellationToken ct) =>
            inner.LoadAsync(version, ct);
    }

    private sealed class Wrapper(IFunctionRuntime inner) : IFunctionRuntime
    {
        public string Name => inner.Name;

        public bool Recognizes(AppPackage package) => inner.Recognizes(package);

        public ValueTask<ILoadedApp> LoadAsync(AppVersion version, CancellationToken ct) =>
            inner.LoadAsync(version, ct);
    }
}
