using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Testing.Keys;

/// <summary>A run that has written a blob sets it, gives it up, or fails.</summary>
[ExpectsLog(Faults.Functions)]
public sealed class UnsetBlobTests
{
    [Theory]
    [InlineData("opened", false, null)]
    [InlineData("written", true, null)]
    [InlineData("completed", true, null)]
    [InlineData("batched", true, null)]
    [InlineData("discarded", false, null)]
    [InlineData("condition failed", false, null)]
    [InlineData("set", false, "a")]
    public async Task A_function_or_step_fails_only_if_it_forgets_its_blob(
        string how,
        bool fails,
        string? stored
    )
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                    "shop/atomic",
                    (IKvStore store) => WriteAsync(store, "file_atomic", how),
                    f => f.OnMessage().Reads("file_{}").Writes("file_{}").Retry(attempts: 1)
                )
                .AddFunction(
                    "shop/immediate",
                    (FunctionContext context) =>
                        WriteAsync(
                            context.OpenBlobWriteAsync,
                            context.CommitAsync,
                            "file_immediate",
                            how
                        ),
                    f =>
                        f.OnMessage()
                            .Reads("file_{}")
                            .Writes("file_{}")
                            .Retry(attempts: 1)
                            .Commit(CommitMode.Immediate)
                )
                .AddWorkflow(
                    "shop/flow",
                    (WorkflowContext flow, int _) =>
                        flow.Step(
                            "write",
                            () =>
                                WriteAsync(
                                    flow.Services.GetRequiredService<IKvStore>(),
                                    "file_step",
                                    how
                                )
                        ),
                    f => f.Reads("file_{}").Writes("file_{}")
                )
        );
        var jobs = host.Services.GetRequiredService<IJobs>();
        var workflows = host.Services.GetRequiredService<IWorkflows>();

        var atomic = await jobs.EnqueueAsync("shop/atomic");
        var immediate = await jobs.EnqueueAsync("shop/immediate");
        var flow = await workflows.StartAsync("shop/flow", 0);
        await Record.ExceptionAsync(() => host.AdvanceAsync(TimeSpan.FromHours(1)));

        var expected = fails ? "the blob 'file_.*SetBlob" : "^$";
        Assert.Matches(expected, (await jobs.FindAsync(atomic))!.Error ?? "");
        Assert.Matches(expected, (await jobs.FindAsync(immediate))!.Error ?? "");
        Assert.Matches(expected, (await workflows.FindAsync("shop/flow", flow))!.Error ?? "");
        foreach (var key in (string[])["file_atomic", "file_immediate", "file_step"])
        {
            Assert.Equal(stored, await host.Store("shop").GetTextAsync(key));
        }
    }

    private static Task WriteAsync(IKvStore store, string key, string how) =>
        WriteAsync(
            name => store.OpenBlobWriteAsync(name),
            batch => store.CommitAsync(batch),
            key,
            how
        );

    private static async Task WriteAsync(
        Func<KvKey, ValueTask<KvBlobWriter>> open,
        Func<KvBatch, ValueTask<CommitResult>> commit,
        string key,
        string how
    )
    {
        await using var writer = await open(key);
        if (how == "opened")
        {
            return;
        }

        await writer.WriteAsync("a"u8.ToArray());
        switch (how)
        {
            case "completed":
                await writer.CompleteAsync();
                break;
            case "batched":
                new KvBatch().SetBlob(await writer.CompleteAsync());
                break;
            case "discarded":
                writer.Discard();
                break;
            case "condition failed":
                await commit(
                    new KvBatch().RequirePresent(key).SetBlob(await writer.CompleteAsync())
                );
                break;
            case "set":
                await commit(new KvBatch().SetBlob(await writer.CompleteAsync()));
                break;
        }
    }
}
