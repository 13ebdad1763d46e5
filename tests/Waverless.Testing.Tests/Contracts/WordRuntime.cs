using System.Buffers;
using System.Text;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Testing.Contracts;

/// <summary>A runtime for a language in which each function is one word.</summary>
/// <param name="fault">Name of a mistake that the runtime makes. Null for none.</param>
internal sealed class WordRuntime(string? fault = null) : IFunctionRuntime
{
    public string Name => "words";

    public bool Recognizes(AppPackage package) =>
        fault == "greedy" || package.Files.ContainsKey("app.words");

    public ValueTask<ILoadedApp> LoadAsync(AppVersion version, CancellationToken ct) =>
        new(
            new App(
                Encoding
                    .UTF8.GetString(version.Package.Files["app.words"].Span)
                    .Split(' ')
                    .Select(one => one.Split('='))
                    .ToDictionary(one => one[0], one => one[1]),
                fault
            )
        );

    private sealed class App(Dictionary<string, string> words, string? fault) : ILoadedApp
    {
        private readonly byte[] _buffer = new byte[3];
        private IInvocationHost? _firstHost;
        private int _running;
        private int _calls;

        public AppTraits Traits { get; } =
            new(InstanceKind.Shared, false, CommitMode.Atomic)
            {
                EnforcesDeadlines = fault == "no deadline",
            };

        public async ValueTask<InvocationResult> InvokeAsync(
            Invocation call,
            IInvocationHost host,
            CancellationToken ct
        )
        {
            Interlocked.Increment(ref _running);
            if (fault is not null || Interlocked.Increment(ref _calls) == 1)
            {
                host.InstanceReady();
            }

            try
            {
                return await RunAsync(call, fault == "keeps host" ? _firstHost ??= host : host, ct);
            }
            catch (InvocationRefusedException refusal) when (fault != "hides refusal")
            {
                return InvocationResult.Fail(refusal.Status, refusal.Message);
            }
            catch (Exception failure) when (fault != "throws")
            {
                return InvocationResult.Fail(
                    ct.IsCancellationRequested
                        ? InvocationStatus.Cancelled
                        : InvocationStatus.Trapped,
                    failure.Message
                );
            }
            finally
            {
                Interlocked.Decrement(ref _running);
            }
        }

        public async ValueTask DrainAsync(CancellationToken ct)
        {
            while (fault != "no drain" && Volatile.Read(ref _running) > 0)
            {
                await Task.Delay(1, ct);
            }
        }

        public ValueTask WarmAsync(int instances, CancellationToken ct) => default;

        public ValueTask DisposeAsync() => default;

        private async Task<InvocationResult> RunAsync(
            Invocation call,
            IInvocationHost host,
            CancellationToken ct
        )
        {
            switch (words[call.Address.Function])
            {
                case "return" when fault == "shares buffer":
                    call.Payload.Bytes.CopyTo(_buffer);
                    return InvocationResult.Completed(_buffer);
                case "return":
                    return InvocationResult.Completed(call.Payload.Bytes.ToArray());
                case "loop":
                    while (true)
                    {
                        await Task.Delay(1, ct);
                    }
                case "assign":
                    var value = new ArrayBufferWriter<byte>();
                    await host.GetAsync("from", value, ct);
                    await host.CommitAsync(new KvBatch().Set("to", value.WrittenSpan), ct);
                    return InvocationResult.Completed();
                default:
                    throw new InvalidOperationException("The function failed.");
            }
        }
    }
}
