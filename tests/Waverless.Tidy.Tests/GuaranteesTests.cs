using System.Text.RegularExpressions;

namespace Waverless.Tidy;

/// <summary>docs/reference/guarantees.md lists existing tests for each guarantee.</summary>
public sealed partial class GuaranteesTests
{
    public static TheoryData<string, string> Promises
    {
        get
        {
            var rows = new TheoryData<string, string>();
            foreach (Match row in Row().Matches(Repository.Text("docs/reference/guarantees.md")))
            {
                rows.Add(row.Groups[1].Value, row.Groups[2].Value);
            }

            return rows;
        }
    }

    [Fact]
    public void The_docs_list_more_than_40_guarantees() => Assert.True(Promises.Count > 40);

    [Theory]
    [MemberData(nameof(Promises))]
    public void Each_guarantee_names_existing_tests(string promise, string shownBy) =>
        TestNames.AssertExist(shownBy, promise);

    [GeneratedRegex(@"^\| (?!promise |-)([^|]+) \| ([^|]+) \|$", RegexOptions.Multiline)]
    private static partial Regex Row();
}
