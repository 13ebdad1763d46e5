using Samples;
using Waverless.Shared;

namespace ClusterSample;

/// <summary>Assertions for the steps of <c>--check</c>. A failed assertion throws.</summary>
internal static class Check
{
    /// <summary>
    /// Checks the logs of all nodes. The steps kill, freeze and update nodes, so events fail or wait.
    /// </summary>
    public static LogCheck Log { get; } =
        new([
            .. LogGroups.Of(Faults.Peers | Faults.Store | Faults.Database),
            LogId.EventFailed,
            LogId.BatchFailed,
            LogId.FunctionAwaited,
            LogId.FunctionMissing,
        ]);

    public static void Demand(bool holds, string otherwise)
    {
        if (!holds)
        {
            throw new InvalidOperationException(otherwise);
        }
    }

    public static async Task GoodAsync(HttpResponseMessage answer)
    {
        using (answer)
        {
            Demand(
                answer.IsSuccessStatusCode,
                $"{(int)answer.StatusCode}: {await answer.Content.ReadAsStringAsync()}"
            );
        }
    }

    /// <summary>Waits until a GET request succeeds, with the expected answer if there is one.</summary>
    public static async Task UntilAsync(HttpClient node, string path, string? expected = null)
    {
        for (var tries = 0; ; tries++)
        {
            using var answer = await node.GetAsync(path);
            var text = await answer.Content.ReadAsStringAsync();
            if (answer.IsSuccessStatusCode && (expected is null || text == expected))
            {
                return;
            }

            Demand(tries < 100, $"{path} still answers {(int)answer.StatusCode} {text}");
            await Task.Delay(100);
        }
    }
}
