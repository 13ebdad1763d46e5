using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>Histories that a release has recorded continue with the effects of that release.</summary>
[ExpectsLog(
    LogId.WorkflowFailed,
    LogId.StepsRefused,
    LogId.EventsUnread,
    LogId.IneffectiveMember,
    LogId.DeadLetter
)]
public sealed class CutHistoryTests
{
    [FullRunTheory]
    [InlineData("1.0.0", false)]
    [InlineData("1.1.0", true)]
    [InlineData("1.2.0-none", false)]
    [InlineData("1.2.0", false)]
    [InlineData("1.2.0", true)]
    public async Task Histories_keep_their_effects(string release, bool isDeclared)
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
        var histories = new CutHistories(isDeclared ? (flow, code) => flow.Cleanup(code) : null);

        var effects = await histories.ContinueAsync(
            lines[0],
            [.. lines[1..].Select(line => line.Split(':')[0])]
        );

        Assert.Empty(effects.Except(lines));
    }

    [DeepRunTheory]
    [InlineData("1.0.0", true)]
    [InlineData("1.1.0", false)]
    [InlineData("1.2.0-none", true)]
    public Task Histories_keep_their_effects_with_the_other_form_of_clean_up(
        string release,
        bool isDeclared
    ) => Histories_keep_their_effects(release, isDeclared);
}
