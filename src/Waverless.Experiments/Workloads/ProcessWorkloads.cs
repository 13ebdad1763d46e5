extern alias Sdk;

using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sdk::Microsoft.Extensions.DependencyInjection;
using Sdk::Waverless.Functions;

namespace Waverless.Experiments.Workloads;

/// <summary>
/// Provides the workloads as an app that runs as a process. The process runs this tool.
/// </summary>
internal static class ProcessWorkloads
{
    public const string App = "processes";

    private const string Manifest = $$$"""
        fns:
          hello: {http.post: {call: indirect}}
          split:
            http.post: {call: indirect}
            kvs:
              {{{WordCount.Slices}}}: [set]
          count:
            condition: {kv_set: 0}
            kvs:
              {{{WordCount.Slices}}}: [get, delete]
              {{{WordCount.Counts}}}: [set]
          chain_begin:
            http.get: {call: indirect}
            kvs:
              {{{LongChain.Key}}}: [set]
          chain_loop:
            condition: {kv_set: 0}
            kvs:
              {{{LongChain.Key}}}: [get, set]
        commit: atomic
        """;

    /// <summary>Writes the manifest and the start script of the app.</summary>
    /// <param name="folder">Folder of the app. It is created if it does not exist.</param>
    /// <param name="commandLine">
    /// Command line that calls <see cref="RunAsync"/>, one word per item.
    /// </param>
    public static void Write(string folder, IEnumerable<string> commandLine)
    {
        Directory.CreateDirectory(folder);
        File.WriteAllText(Path.Combine(folder, "app.yaml"), Manifest);
        var words = commandLine.Select(word =>
            $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'"
        );
        File.WriteAllText(
            Path.Combine(folder, "app"),
            $"#!/bin/sh\nexec {string.Join(' ', words)}\n"
        );
    }

    /// <summary>Serves the functions until the node stops the process.</summary>
    public static async Task RunAsync(CancellationToken ct)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddWaverlessFunctions(functions =>
            functions
                .Add("hello", _ => "hello world")
                .Add(
                    "split",
                    async (call, _) =>
                        await WordCount.SplitAsync(call.Payload.Bytes, new Keys(call))
                )
                .Add(
                    "count",
                    async (call, _) =>
                        await WordCount.CountAsync(call.Key.ToString(), new Keys(call))
                )
                .Add("chain_begin", async (call, _) => await LongChain.BeginAsync(new Keys(call)))
                .Add("chain_loop", async (call, _) => await LongChain.LoopAsync(new Keys(call)))
        );
        await builder.Build().RunAsync(ct);
    }

    private sealed class Keys(FunctionCall call) : IKeys
    {
        public async ValueTask<ReadOnlyMemory<byte>?> GetAsync(string key) =>
            (await call.GetAsync(key))?.Value;

        public async ValueTask SetAsync(string key, ReadOnlyMemory<byte> value) =>
            await call.SetAsync(key, Payload.From(value));

        public async ValueTask DeleteAsync(string key) => await call.DeleteAsync(key);
    }
}
