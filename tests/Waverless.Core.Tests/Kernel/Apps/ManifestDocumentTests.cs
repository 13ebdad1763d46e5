using Waverless.Apps.Reading;

namespace Waverless.Apps;

/// <summary>docs/reference/manifest.md matches the manifest reader.</summary>
public sealed class ManifestDocumentTests
{
    private static readonly string Page = File.ReadAllText(
        Path.Combine(AppContext.BaseDirectory, "Apps", "manifest.md")
    );

    [Fact]
    public void The_examples_in_the_manifest_docs_parse()
    {
        var blocks = Page.Split("```yaml\n")[1..].Select(part => part.Split("```")[0]).ToList();
        Assert.Equal(4, blocks.Count);
        Assert.All(blocks, yaml => ManifestReader.Parse(yaml, "manifest.md", "app"));
    }

    [Fact]
    public void The_manifest_docs_list_every_key()
    {
        string[] keys =
        [
            .. ManifestKeys.App,
            .. ManifestKeys.Function.Except(ManifestKeys.Http),
            .. ManifestKeys.Limits,
            .. ManifestKeys.Wasi,
            "kv_all",
            "count",
            "count_key",
            "across_partitions",
            .. ManifestKeys.Operations,
            .. ManifestKeys.TriggerOperations,
        ];
        Assert.All(keys, key => Assert.Contains($"`{key}`", Page, StringComparison.Ordinal));
        Assert.All(
            ManifestKeys.Condition.Except(["kv_all", "count", "count_key", "across_partitions"]),
            key => Assert.Contains($"{{{key}: N}}", Page, StringComparison.Ordinal)
        );
        Assert.All(
            ManifestKeys.Http,
            key =>
                Assert.Contains(
                    key[key.IndexOf('.', StringComparison.Ordinal)..],
                    Page,
                    StringComparison.Ordinal
                )
        );
    }

    [Fact]
    public void The_manifest_docs_list_the_reserved_names_and_default_limits()
    {
        Assert.All(
            NameRules.ReservedApps,
            name => Assert.Contains($"`{name}`", Page, StringComparison.Ordinal)
        );
        var limits = FunctionLimits.Default;
        string[] rows =
        [
            $"`memory` {SizeSyntax.Format(FunctionLimits.MemoryMin)} to "
                + $"{SizeSyntax.Format(FunctionLimits.MemoryMax)} | {SizeSyntax.Format(limits.Memory)}",
            $"`timeout` {DurationSyntax.Format(FunctionLimits.TimeoutMin)} to "
                + $"{DurationSyntax.Format(FunctionLimits.TimeoutMax)} | "
                + DurationSyntax.Format(limits.Timeout),
            $"`concurrency` 1 to {FunctionLimits.ConcurrencyMax} | {limits.Concurrency}",
            $"`queue` 0 to {FunctionLimits.QueueMax} | {limits.Queue}",
            $"`body` 0B to {SizeSyntax.Format(FunctionLimits.BodyMax)} | "
                + SizeSyntax.Format(limits.Body),
        ];
        Assert.All(rows, row => Assert.Contains(row, Page, StringComparison.Ordinal));
    }

    [Fact]
    public void The_manifest_docs_list_the_pattern_and_name_limits()
    {
        Assert.Contains($"{KeyPattern.LengthMax} bytes", Page, StringComparison.Ordinal);
        Assert.Contains(
            $"{KeyPattern.PlaceholdersMax} placeholders",
            Page,
            StringComparison.Ordinal
        );
        Assert.Contains($"{KvsReader.PatternsMax} patterns", Page, StringComparison.Ordinal);
        Assert.Contains($"1 to {AppManifest.PartitionsMax}", Page, StringComparison.Ordinal);
        Assert.Contains($"1 to {NameRules.LengthMax} letters", Page, StringComparison.Ordinal);
    }
}
