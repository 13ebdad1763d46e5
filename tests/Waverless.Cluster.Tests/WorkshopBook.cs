using System.Collections.Concurrent;
using System.Globalization;

namespace Waverless.ClusterProcesses;

/// <summary>
/// Sends requests to the workshop apps and checks their data at the end. Thread-safe.
/// </summary>
internal sealed class WorkshopBook
{
    public const int Workshops = 3;

    private readonly ConcurrentDictionary<string, bool> _answered = new(StringComparer.Ordinal);
    private int _next;

    /// <summary>Sends one request.</summary>
    public async Task MakeAsync(ProcessNode node, Tally tally)
    {
        var number = Interlocked.Increment(ref _next);
        var id = number.ToString(CultureInfo.InvariantCulture);
        var path = $"/workshop{number % Workshops}/make";
        var response = await tally.AskAsync(node, HttpMethod.Post, path, id);
        if (response is not null && response != id)
        {
            tally.Wrong($"{id} was answered with '{response}'");
        }

        _answered[id] = response is not null;
    }

    /// <summary>
    /// Checks that answered requests were processed exactly once, and rejected ones were not
    /// processed.
    /// </summary>
    /// <param name="node">Node that gets the query.</param>
    /// <param name="unknown">
    /// Number of requests that may have been processed without a response.
    /// </param>
    public async Task CheckAsync(ProcessNode node, int unknown)
    {
        var made = new List<string>();
        for (var workshop = 0; workshop < Workshops; workshop++)
        {
            using var body = new StringContent("made_");
            using var response = await node.Http.PostAsync($"/workshop{workshop}/list", body);
            var text = await response.Content.ReadAsStringAsync();
            Assert.True(response.IsSuccessStatusCode, text);
            made.AddRange(text.Split(',', StringSplitOptions.RemoveEmptyEntries));
        }

        Assert.All(made, thing => Assert.EndsWith("=1", thing, StringComparison.Ordinal));
        var answered = _answered.Where(item => item.Value).Select(item => $"{item.Key}=1").ToList();
        Assert.Empty(answered.Except(made, StringComparer.Ordinal));
        Assert.InRange(made.Count - answered.Count, 0, unknown);
    }
}
