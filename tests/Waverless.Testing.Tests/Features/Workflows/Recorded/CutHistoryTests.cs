using Microsoft.Extensions.DependencyInjection;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>Histories that a release has recorded continue with the effects of that release.</summary>
[ExpectsLog(
    LogId.WorkflowFailed,
    LogId.TrapMet,
    LogId.StepsRefused,
    LogId.EventsUnread,
    LogId.IneffectiveMember
)]
public sealed class CutHistoryTests
{
    [FullRunTheory]
    [InlineData("1.0.0", "1.3", false)]
    [InlineData("1.1.0", "1.1", true)]
    [InlineData("1.2.0", "1.2", false)]
    [InlineData("1.2.0", "1.3", true)]
    public async Task Histories_keep_their_effects(string release, string? level, bool isDeclared)
    {
        var lines = await File.ReadAllLinesAsync(
            Path.Combine(
                AppContext.BaseDirectory,
                "Features",
                "Workflows",
                "Recorded",
                $"cuts-{release}.txt"
            )
        );
        var histories = new CutHistories(
            waverless =>
                waverless.Configure(options =>
                {
                    options.Defaults = level;

                    // This behavior belongs to the host, and not to the run.
                    options.Compatibility.InterruptCancelledSteps = release == "1.1.0";
                }),
            isDeclared ? (flow, code) => flow.Cleanup(code) : null
        );

        var effects = await histories.ContinueAsync(
            lines[0],
            [.. lines[1..].Select(line => line.Split(':')[0])]
        );

        Assert.Empty(effects.Except(lines));
    }

    // A host at level 1.0 cannot share its process with other tests.
    [DeepRunTheory]
    [InlineData("1.0.0", null)]
    [InlineData("1.1.0", "1.1")]
    [InlineData("1.2.0", "1.2")]
    [InlineData("1.2.0-none", null)]
    public async Task Histories_keep_their_effects_at_both_levels_and_with_both_forms_of_clean_up(
        string release,
        string? own
    )
    {
        foreach (var level in new[] { own, "1.3" })
        {
            await Histories_keep_their_effects(release, level, isDeclared: false);
            await Histories_keep_their_effects(release, level, isDeclared: true);
        }
    }
}
