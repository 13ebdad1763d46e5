using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Waverless.Generators;

/// <summary>The overloads without a partition must not make released calls ambiguous.</summary>
public sealed class StoreOverloadTests
{
    private const string Calls = """
        using System.Threading;
        using Waverless.Kv;

        static class Calls
        {
            static void Make(IKvStore store, KvRange range, Revision seen, CancellationToken ct)
            {
                _ = (store.ScanAsync(range), store.ScanAsync(range, ct: ct), store.ScanAsync(range, default));
                _ = (store.ScanAsync(range, 1, ct), store.ScanAsync(new() { Range = range }, ct));
                _ = (store.DeleteRangeAsync(range), store.DeleteRangeAsync(range, ct: ct));
                _ = (store.GetRevisionAsync(), store.GetRevisionAsync(ct: ct), store.GetRevisionAsync(1));
                _ = (store.WatchAsync(), store.WatchAsync(default), store.WatchAsync(ct: ct));
                _ = (store.WatchAsync(seen), store.WatchAsync(seen, ct: ct), store.WatchAsync(seen, 1, ct));
            }
        }
        """;

    [Fact]
    public void Each_released_call_compiles()
    {
        var ct = TestContext.Current.CancellationToken;
        var tree = CSharpSyntaxTree.ParseText(Calls, cancellationToken: ct);

        var compilation = CSharpCompilation.Create(
            "Calls",
            [tree],
            Compiled.References,
            new(OutputKind.DynamicallyLinkedLibrary)
        );

        Assert.Empty(compilation.GetDiagnostics(ct));
    }
}
