using System.Text;
using Waverless.Simulation;

namespace Waverless.Kv;

/// <summary>A key is erased together with its earlier values.</summary>
public sealed class EraseTests
{
    // Spans several steps of the erasure.
    private const int Others = 1_500;

    private readonly Sim _sim = new();

    [Fact]
    public void Old_and_recent_values_are_erased_and_other_commits_stay()
    {
        _sim.App("app");
        _sim.Run(async () =>
        {
            var store = (await _sim.BootAsync()).Store("app");
            await store.SetTextAsync("user", "secret 1");
            for (var number = 0; number < Others; number++)
            {
                await store.SetTextAsync("other", $"public {number}");
            }

            await store.SetTextAsync("user", "secret 2");

            var before = (await store.SetTextAsync("last", "x")).Revision.Number;
            Assert.True((await store.EraseAsync("user")).IsCommitted);
            var after = (await store.SetTextAsync("last", "x")).Revision.Number;

            // The deletion, two commits that change the log, and the last write. Steps that find
            // nothing take no revision: otherwise many erased keys would displace the change log.
            Assert.Equal(4u, after - before);
            var values = await PastAsync(store, (int)after);
            Assert.DoesNotContain(values, static value => value.StartsWith("secret"));
            Assert.Equal(Others, values.Count(static value => value.StartsWith("public")));
        });
    }

    private static async Task<List<string>> PastAsync(IKvStore store, int changes)
    {
        var values = new List<string>();
        await foreach (var change in store.WatchAsync())
        {
            if (change.Value is { } value)
            {
                values.Add(Encoding.UTF8.GetString(value.Span));
            }

            if (change.Revision.Number >= (ulong)changes)
            {
                return values;
            }
        }

        return values;
    }
}
