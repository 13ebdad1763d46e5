using System.Collections.Concurrent;

namespace Waverless.ClusterProcesses;

/// <summary>Sends requests to the ledger apps and checks their data at the end.</summary>
internal sealed class LedgerBook(Tally tally)
{
    public const int Ledgers = 6;

    /// <summary>Maximum number of messages between two ledgers at one moment.</summary>
    private const int OnTheirWayMax = 8;

    private readonly ConcurrentDictionary<string, bool> _answered = new(StringComparer.Ordinal);
    private int _next;

    public async Task AddAsync(ProcessNode node)
    {
        var number = Interlocked.Increment(ref _next);
        var id = $"{number}";
        var response = await tally.AskAsync(node, HttpMethod.Post, PathOf(number, "add"), id);
        if (response is not null && response != id)
        {
            tally.Wrong($"{id} was answered with '{response}'");
        }

        _answered[id] = response is not null;
    }

    /// <summary>
    /// Checks that the ledgers contain all answered requests, and that each message of a stored
    /// request was processed exactly once by both receivers.
    /// </summary>
    public Task CheckAsync(ProcessCluster cluster) => CheckAsync(cluster.Nodes);

    /// <summary>
    /// Does the same for the given nodes. Returns the number of answered requests that are missing,
    /// which must be 0 unless <paramref name="mayLose"/> says that the database may lose commits.
    /// </summary>
    public async Task<int> CheckAsync(IReadOnlyList<ProcessNode> nodes, bool mayLose = false)
    {
        var missing = 0;
        for (var ledger = 0; ledger < Ledgers; ledger++)
        {
            var node = nodes[ledger % nodes.Count];
            var asked = await ListAsync(node, ledger, "asked_");
            await UntilAsync(node, ledger, "ran_", asked.Count);

            var ran = await ListAsync(node, ledger, "ran_");
            var heard = await Eventually.ReadAsync(
                () => ListAsync(node, ledger + 1, "heard_"),
                keys =>
                    mayLose
                        ? keys.Except(asked).Count() + asked.Except(keys).Count() <= OnTheirWayMax
                        : keys.Count >= asked.Count
            );
            var expected = asked.ToHashSet(StringComparer.Ordinal);
            Assert.Equal(expected, ran.ToHashSet(StringComparer.Ordinal));
            if (mayLose)
            {
                // Only messages that were on their way to the other partition can differ.
                expected.SymmetricExceptWith(heard);
                Assert.InRange(expected.Count, 0, OnTheirWayMax);
            }
            else
            {
                Assert.Equal(expected, heard.ToHashSet(StringComparer.Ordinal));
            }

            var lost = _answered
                .Where(item => item.Value && LedgerOf(item.Key) == ledger)
                .Select(item => $"{item.Key}=1")
                .Except(asked, StringComparer.Ordinal)
                .ToList();
            missing += lost.Count;
            if (!mayLose)
            {
                Assert.Empty(lost);
            }
        }

        return missing;
    }

    private static int LedgerOf(string id) =>
        int.Parse(id, System.Globalization.CultureInfo.InvariantCulture) % Ledgers;

    private static string PathOf(int ledger, string function) =>
        $"/ledger{ledger % Ledgers}/{function}";

    /// <summary>Waits until the messages have been processed.</summary>
    private static async Task UntilAsync(ProcessNode node, int ledger, string prefix, int count) =>
        await Eventually.ReadAsync(
            () => ListAsync(node, ledger, prefix),
            keys => keys.Count >= count
        );

    private static async Task<List<string>> ListAsync(ProcessNode node, int ledger, string prefix)
    {
        var (_, text) = await Eventually.ReadAsync(
            async () =>
            {
                using var body = new StringContent(prefix);
                using var response = await node.Http.PostAsync(PathOf(ledger, "list"), body);
                return (response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
            },
            listed => listed.IsSuccessStatusCode
        );
        return [.. text.Split(',', StringSplitOptions.RemoveEmptyEntries)];
    }
}
