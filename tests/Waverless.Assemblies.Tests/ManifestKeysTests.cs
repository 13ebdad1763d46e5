using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Waverless.Apps;

namespace Waverless.Tidy;

/// <summary>The tables of docs/reference/manifest.md have every key that a manifest may contain.</summary>
public sealed partial class ManifestKeysTests
{
    private static readonly Type Declared = typeof(AppManifest).Assembly.GetType(
        "Waverless.Apps.Reading.ManifestKeys",
        throwOnError: true
    )!;

    private static string Tables { get; } =
        string.Join(
            '\n',
            Repository.Lines("docs/reference/manifest.md").Where(line => line.StartsWith('|'))
        );

    [Fact]
    public void Documented_app_and_function_keys_match_the_code()
    {
        var text = Repository.Text("docs/reference/manifest.md");
        var start = text.IndexOf("## Keys of a function", StringComparison.Ordinal);
        var end = text.IndexOf("## Names", StringComparison.Ordinal);
        var rows =
            from Match row in Row().Matches(text[start..end])
            from Match key in Code().Matches(row.Value)
            select key.Groups[1].Value;

        Assert.Equal(
            Keys("App").Union(Keys("Function")).Except(["fns"]).Order(),
            rows.Distinct().Order()
        );
    }

    [Fact]
    public void Keys_of_nested_mappings_are_in_the_tables() =>
        Assert.Empty(
            from mapping in Declared.GetProperties().Select(property => property.Name)
            where !mapping.EndsWith("V1", StringComparison.Ordinal)
            where mapping is not ("App" or "RetryOn")
            from key in Keys(mapping)
            where !Regex.IsMatch(Tables, $@"`[^`|]*\b{Regex.Escape(key)}\b[^`|]*`")
            select $"{mapping}: {key}"
        );

    [Fact]
    public void Limits_of_a_function_are_described()
    {
        var text = Repository.Text("docs/reference/limits.md");
        Assert.Empty(
            Keys("Limits").Where(key => !text.Contains($"`{key}`", StringComparison.Ordinal))
        );
    }

    private static ImmutableArray<string> Keys(string mapping) =>
        (ImmutableArray<string>)Declared.GetProperty(mapping)!.GetValue(null)!;

    /// <summary>The first cell of a row, if it contains a key.</summary>
    [GeneratedRegex("^\\| `[^|]+", RegexOptions.Multiline)]
    private static partial Regex Row();

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex Code();
}
