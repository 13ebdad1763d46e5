using Microsoft.Extensions.DependencyInjection;

namespace Waverless.Testing.Workflows;

/// <summary>Cancellations that a release has recorded reach that release's results.</summary>
public sealed class RecordedCancellationTests
{
    [Theory]
    [InlineData("1.0.0", "Succeeded", "Cancelled release undo")]
    [InlineData("1.1.0", "Cancelled undo", "Cancelled")]
    [ExpectsLog(LogId.EventsUnread, LogId.DeadLetter)]
    public async Task Histories_replay_to_their_results(
        string version,
        string any,
        string releasing
    )
    {
        var path = Path.Combine(
            AppContext.BaseDirectory,
            "Features",
            "Workflows",
            "Recorded",
            $"{version}.txt"
        );

        var workflows = new CancelledWorkflows();
        await using var host = await WaverlessTestHost.StartAsync(workflows.Add);

        Assert.Equal(
            [
                "paid: Cancelled",
                "refunding: Cancelled undo",
                "released: Cancelled",
                "undoing: Cancelled undo",
                $"any: {any}",
                "parent: Cancelled release undo",
                $"releasing: {releasing}",
                // 1.0.0 has stored no history during its first step.
                version == "1.0.0"
                    ? "charging: Cancelled"
                    : "charging: Cancelled charge undo",
            ],
            await workflows.ContinueAsync(host, await File.ReadAllLinesAsync(path))
        );
    }
}
