using System.Buffers;
using System.Globalization;
using System.Text;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Extending;

/// <summary>One version of an app. The node makes each invocation a transaction.</summary>
internal sealed class CalcApp(Dictionary<string, string[]> formulas, uint node) : ILoadedApp
{
    public AppTraits Traits { get; } =
        new(InstanceKind.Managed, RunsSynchronously: false, CommitMode.Atomic)
        {
            ReadsRequests = true,
            SupportedSettings = RuntimeSettings.None,
        };

    public async ValueTask<InvocationResult> InvokeAsync(
        Invocation call,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        host.InstanceReady();
        try
        {
            var value = await EvaluateAsync(call, host, ct);
            var shown =
                call.HttpRequest?.Query == "round" ? Format(Math.Round(Parse(value))) : value;
            return InvocationResult
                .Completed(Encoding.UTF8.GetBytes(shown), "text/plain")
                .WithHttp(200, KeyValuePair.Create("Calc-Node", $"{node}"));
        }
        catch (InvocationRefusedException refused)
        {
            return InvocationResult.Fail(refused.Status, refused.Message);
        }
        catch (Exception e) when (e is FormatException or ArithmeticException)
        {
            return InvocationResult.Fail(InvocationStatus.BadPayload, e.Message);
        }
    }

    // The app holds no resources that a running invocation could lose.
    public ValueTask DrainAsync(CancellationToken ct) => default;

    public ValueTask DisposeAsync() => default;

    private static decimal Parse(string text) =>
        decimal.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture);

    private static string Format(decimal value) => value.ToString(CultureInfo.InvariantCulture);

    private static async Task<string> ReadAsync(
        IInvocationHost host,
        string key,
        CancellationToken ct
    )
    {
        var value = new ArrayBufferWriter<byte>();
        var read = await host.GetAsync(key, value, ct);
        return read.Found ? Encoding.UTF8.GetString(value.WrittenSpan) : "0";
    }

    private static async Task<string> WriteAsync(
        IInvocationHost host,
        string key,
        string value,
        CancellationToken ct
    )
    {
        var result = await host.CommitAsync(
            new KvBatch().Set(key, Encoding.UTF8.GetBytes(value)),
            ct
        );
        return result.IsCommitted
            ? value
            : throw new InvocationRefusedException(
                InvocationStatus.StorageFailed,
                $"The write of '{key}' ended with {result.Status}."
            );
    }

    private async Task<string> EvaluateAsync(
        Invocation call,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        var stack = new Stack<string>();
        foreach (var word in formulas[call.Function.Name])
        {
            stack.Push(
                word switch
                {
                    "input" => Encoding.UTF8.GetString(call.Payload.Bytes),
                    "sum" => Format(CalcRuntime.Words(stack.Pop()).Sum(Parse)),
                    "+" => Apply(decimal.Add),
                    "*" => Apply(decimal.Multiply),
                    "/" => Apply(decimal.Divide),
                    ['@', .. var key] => await ReadAsync(host, key, ct),
                    ['!', .. var key] => await WriteAsync(host, key, stack.Pop(), ct),
                    _ => word,
                }
            );
        }

        return stack.Pop();

        string Apply(Func<decimal, decimal, decimal> operation)
        {
            var right = Parse(stack.Pop());
            return Format(operation(Parse(stack.Pop()), right));
        }
    }
}
