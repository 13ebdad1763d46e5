using Harness.Nodes;
using Waverless.Apps;
using Waverless.Scripts;

namespace Scorecard.Rows;

/// <summary>A C# rule with JSON and LINQ, in a fresh sandbox.</summary>
/// <remarks>
/// The baseline is a WASI command of 38 MB with Mono and the same rule, which is not in the repository. If
/// <c>MONO_COMMAND</c> does not name such a file, the baseline is the time that the command once took.
/// </remarks>
internal sealed class CSharpRow : IRow
{
    private const string Title = "C# rule, fresh sandbox";
    private const double RecordedMicros = 6_000;

    public string Name => "script-csharp";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var node = await PricingRule.StartAsync(data.At("node"), ScriptLanguage.CSharp);
        await PricingRule.DeployAsync(node, "rule", PricingRule.CSharp(0));
        TimedCall Call(string app) => new(node, PricingRule.RequestOf(app), PricingRule.Answer);
        var bar = Bar.RatioAtMost(0.3);
        if (Environment.GetEnvironmentVariable("MONO_COMMAND") is not { } command)
        {
            return
            [
                await Call("rule")
                    .CompareAsync(
                        Title,
                        () => Task.FromResult(RecordedMicros),
                        bar,
                        "a recorded time, NOT of this run"
                    ),
            ];
        }

        var files = new Dictionary<string, byte[]>
        {
            ["app.wasm"] = await File.ReadAllBytesAsync(command),
            ["app.yaml"] = "fns: {quote: {limits: {memory: 128MiB}}}"u8.ToArray(),
        };
        await PricingRule.DeployAsync(node, "command", AppSource.FromFiles(files));
        return
        [
            await Call("rule")
                .CompareAsync(
                    Title,
                    Call("command"),
                    bar,
                    "a WASI command with Mono, saved after it has run the rule"
                ),
        ];
    }
}
