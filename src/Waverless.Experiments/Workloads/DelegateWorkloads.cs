using System.Buffers;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Experiments.Workloads;

/// <summary>
/// Implements the experiments' workloads as .NET delegates that run in the node's process.
/// </summary>
internal static class DelegateWorkloads
{
    public const string App = "delegates";

    public static void Add(IWaverlessBuilder waverless) =>
        waverless
            .AddFunction($"{App}/hello", WithResponse(_ => new("hello world")), f => f.Post())
            .AddFunction(
                $"{App}/split",
                WithResponse(SplitAsync),
                f => f.Post().Writes(WordCount.Slices)
            )
            .AddFunction(
                $"{App}/count",
                Run(context =>
                    WordCount.CountAsync(context.Key!.Value.ToString(), new Keys(context))
                ),
                f =>
                    f.OnSet(WordCount.Slices)
                        .Reads(WordCount.Slices)
                        .Deletes(WordCount.Slices)
                        .Writes(WordCount.Counts)
            )
            .AddFunction(
                $"{App}/chain_begin",
                Run(context => LongChain.BeginAsync(new Keys(context))),
                f => f.Get().Writes(LongChain.Key)
            )
            .AddFunction(
                $"{App}/chain_loop",
                Run(context => LongChain.LoopAsync(new Keys(context))),
                f => f.OnSet(LongChain.Key).Reads(LongChain.Key).Writes(LongChain.Key)
            );

    private static async ValueTask<string> SplitAsync(FunctionContext context)
    {
        var text = await context.ReadBytesAsync();
        return await WordCount.SplitAsync(text.ToArray(), new Keys(context));
    }

    private static Func<FunctionContext, ValueTask<InvocationResult>> WithResponse(
        Func<FunctionContext, ValueTask<string>> function
    ) => async context => context.AnswerText(await function(context));

    private static Func<FunctionContext, ValueTask<InvocationResult>> Run(
        Func<FunctionContext, ValueTask> function
    ) =>
        async context =>
        {
            await function(context);
            return InvocationResult.Completed();
        };

    private sealed class Keys(FunctionContext context) : IKeys
    {
        public async ValueTask<ReadOnlyMemory<byte>?> GetAsync(string key) =>
            (await context.GetAsync(key))?.Value;

        public ValueTask SetAsync(string key, ReadOnlyMemory<byte> value) =>
            context.SetAsync(key, value);

        public ValueTask DeleteAsync(string key) => context.DeleteAsync(key);
    }
}
