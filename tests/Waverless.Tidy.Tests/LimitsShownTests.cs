using System.Globalization;
using System.Text.RegularExpressions;

namespace Waverless.Tidy;

/// <summary>docs/internals/limits-tests.md lists tests that reach each limit of a single node.</summary>
public sealed partial class LimitsShownTests
{
    /// <summary>Sections of docs/reference/limits.md about limits of a single node.</summary>
    private static readonly string[] OfOneNode =
    [
        "Manifest",
        "Node",
        "Store",
        "Transactions and locks",
        "Messages and idempotency keys",
        "Timers and expiry",
        "Guests",
        "Components",
        "Processes",
        "Packages and HTTP",
        "Management",
    ];

    public static TheoryData<string> Bounds =>
        [
            .. from section in Sections()
            where OfOneNode.Contains(section.Title)
            from Match row in Row().Matches(section.Text)
            select row.Groups[1].Value,
        ];

    public static TheoryData<string, string> Rows
    {
        get
        {
            var rows = new TheoryData<string, string>();
            foreach (
                Match row in Shown().Matches(Repository.Text("docs/internals/limits-tests.md"))
            )
            {
                rows.Add(row.Groups[1].Value, row.Groups[2].Value);
            }

            return rows;
        }
    }

    [Fact]
    public void The_limits_page_has_all_single_node_sections() =>
        Assert.Superset(OfOneNode.ToHashSet(), Sections().Select(item => item.Title).ToHashSet());

    [Theory]
    [MemberData(nameof(Bounds))]
    public void Each_node_limit_has_a_row_that_lists_its_tests(string bound) =>
        Assert.Single(Rows.Select(row => row.Data.Item1), bound);

    [Theory]
    [MemberData(nameof(Rows))]
    public void The_tests_listed_for_a_limit_exist(string bound, string tests)
    {
        var text =
            Repository.Text("docs/reference/limits.md")
            + Repository.Text("docs/reference/earlier-data.md");
        Assert.Contains($"| `{bound}` |", text, Ordinal);
        TestNames.AssertExist(tests, bound);
    }

    [Fact]
    public void The_common_limits_have_the_values_of_their_detailed_rows()
    {
        var text = Repository.Text("docs/reference/limits.md");
        var rows = Common().Matches(text);

        Assert.Equal(text.AsSpan().Count("<!--"), rows.Count);
        Assert.NotEmpty(rows);
        Assert.Empty(
            from Match row in rows
            let number = long.Parse(
                row.Groups[1].Value,
                NumberStyles.AllowThousands,
                CultureInfo.InvariantCulture
            )
            let value = number * FactorOf(row.Groups[2].Value)
            where !text.Contains($"| `{row.Groups[3].Value}` | {value} |", Ordinal)
            select row.Groups[3].Value
        );
    }

    private const StringComparison Ordinal = StringComparison.Ordinal;

    private static IEnumerable<(string Title, string Text)> Sections() =>
        from section in Repository.Text("docs/reference/limits.md").Split("\n## ").Skip(1)
        let title = section.Split('\n')[0].Split(" (")[0].Trim()
        select (title, section);

    private static long FactorOf(string unit) =>
        unit switch
        {
            "KiB" => 1L << 10,
            "MiB" => 1L << 20,
            "GiB" => 1L << 30,
            _ => 1,
        };

    /// <summary>Matches a number, its unit, and the name of the limit in a comment.</summary>
    [GeneratedRegex(@"\| ([\d,]+) ?(\w*) \|.*<!-- (\S+) -->")]
    private static partial Regex Common();

    [GeneratedRegex(@"^\| `(\w+\.\w+)` \| \d+ \|", RegexOptions.Multiline)]
    private static partial Regex Row();

    [GeneratedRegex(@"^\| `(\w+\.\w+)` \| ([^|]+) \|$", RegexOptions.Multiline)]
    private static partial Regex Shown();
}
