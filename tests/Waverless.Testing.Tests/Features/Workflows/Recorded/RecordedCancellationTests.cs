using Microsoft.Extensions.DependencyInjection;

namespace Waverless.Testing.Workflows;

/// <summary>Cancellations that a release has recorded reach that release's results.</summary>
public sealed class RecordedCancellationTests
{
    [Theory]
    [InlineData("1.0.0", "Succeeded", "Cancelled release undo")]
    [InlineData("1.1.0", "Cancelled undo", "Cancelled")]
    public async Task Histories_replay_with_any_options(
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
        foreach (var setting in Enumerable.Range(0, 4))
        {
            var workflows = new CancelledWorkflows();
            await using var host = await WaverlessTestHost.StartAsync(waverless =>
                workflows.Add(
                    waverless.Configure(options =>
                    {
                        options.Defaults = setting == 1 ? "1.2" : null;
                        options.Compatibility.InterruptCancelledSteps = setting == 2;
                        options.Compatibility.ResumeCancelledBranches = setting == 3;
                    })
                )
            );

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
}
