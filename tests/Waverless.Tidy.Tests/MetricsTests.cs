using System.Text.RegularExpressions;

namespace Waverless.Tidy;

/// <summary>docs/reference/metrics.md lists exactly the metrics in the code.</summary>
public sealed partial class MetricsTests
{
    [Fact]
    public void Documented_metrics_match_the_code()
    {
        var code = (
            from file in Repository.CSharp("src")
            from Match name in Literal().Matches(Repository.Text(file))
            select name.Groups[1].Value
        )
            .Distinct()
            .Order(StringComparer.Ordinal);
        var documented = Row()
            .Matches(Repository.Text("docs/reference/metrics.md"))
            .Select(row => row.Groups[1].Value)
            .Order(StringComparer.Ordinal);

        Assert.Equal(code, documented);
    }

    /// <summary>Matches names of metrics, but not attributes of spans or a file, which look alike.</summary>
    [GeneratedRegex("(?<!SetTag\\()\"(waverless\\.(?!d\\.ts)[a-z_]+\\.[a-z_.]+)\"")]
    private static partial Regex Literal();

    [GeneratedRegex(@"^\| `(waverless\.[a-z_.]+)` \|", RegexOptions.Multiline)]
    private static partial Regex Row();
}
