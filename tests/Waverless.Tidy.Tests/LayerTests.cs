using System.Text.RegularExpressions;

namespace Waverless.Tidy;

/// <summary>
/// The namespaces of Waverless.Core use each other in one direction. docs/internals/architecture.md lists
/// their order, lowest first, and the exceptions with their reasons.
/// </summary>
public sealed partial class LayerTests
{
    private const string Core = "src/Waverless.Core/";

    private static readonly string Document = Repository.Text("docs/internals/architecture.md");

    private static string[] Layers =>
        [
            .. from Match row in Layer().Matches(Document)
            from Match name in Name().Matches(row.Groups[1].Value)
            select name.Groups[1].Value,
        ];

    [Fact]
    public void Every_folder_of_Core_has_a_layer() =>
        Assert.Equal(Repository.CSharp(Core).Select(FolderOf).Distinct().Order(), Layers.Order());

    [Fact]
    public void Namespaces_use_only_lower_ones_apart_from_the_listed_exceptions()
    {
        var layers = Layers;
        var upward = (
            from file in Repository.CSharp(Core)
            from Match used in Using().Matches(Repository.Text(file))
            let pair = (From: FolderOf(file), To: used.Groups[1].Value)
            where Array.IndexOf(layers, pair.From) < Array.IndexOf(layers, pair.To)
            select $"{pair.From} uses {pair.To}"
        ).Distinct();
        var listed = Exception()
            .Matches(Document)
            .Select(row => $"{row.Groups[1].Value} uses {row.Groups[2].Value}");
        Assert.Equal(listed.Order(), upward.Order());
    }

    private static string FolderOf(string file) => file[Core.Length..].Split('/')[0];

    [GeneratedRegex(@"^\| \d+ \| ((?:`\w+`(?:, )?)+) \|", RegexOptions.Multiline)]
    private static partial Regex Layer();

    [GeneratedRegex(@"`(\w+)`")]
    private static partial Regex Name();

    [GeneratedRegex(@"^\| `(\w+)` uses `(\w+)` \|", RegexOptions.Multiline)]
    private static partial Regex Exception();

    [GeneratedRegex(@"^using Waverless\.(\w+)[\w.]*;", RegexOptions.Multiline)]
    private static partial Regex Using();
}
