using System.Text.RegularExpressions;

namespace Waverless.Tidy;

public sealed partial class NamespaceTests
{
    /// <summary>
    /// Namespaces in which users look for extension methods, and the compiler for polyfills. Those
    /// that begin with Company are replaced in projects that are created from templates.
    /// </summary>
    private static readonly string[] WellKnown =
    [
        "Microsoft.Extensions.DependencyInjection",
        "Microsoft.AspNetCore.Builder",
        "Microsoft.EntityFrameworkCore",
        "System",
        "System.Runtime.CompilerServices",
        "Company.Host",
        "Company.Worker",
        "Company.Tests",
    ];

    /// <summary>
    /// Subfolders group the files of a namespace. They can have namespaces of their own. The namespaces of
    /// Core and of the features are released, and name topics instead of folders.
    /// </summary>
    [Fact]
    public void Source_namespaces_match_their_folders() =>
        Assert.Empty(
            from file in Repository.CSharp("src")
            where file.Split('/') is not ([_, "Waverless.Core", ..] or [_, _, "Features", ..])
            let found = Declaration().Match(Repository.Text(file)).Groups[1].Value
            where found.Length > 0 && !WellKnown.Contains(found)
            let expected = Expected(file)
            where found != expected && !expected.StartsWith(found + '.', StringComparison.Ordinal)
            select $"{file}: namespace {found}, expected {expected}"
        );

    [Fact]
    public void Namespaces_are_file_scoped() =>
        Assert.Empty(
            from file in Repository.CSharp("src", "tests", "samples", "benchmarks")
            where BlockScoped().IsMatch(Repository.Text(file))
            select file
        );

    private static string Expected(string file)
    {
        var parts = file.Split('/')[1..^1];
        var root = parts[0] == "Waverless.Scripts.Guest" ? "Waverless.Scripts" : parts[0];
        return string.Join('.', parts[1..].Prepend(root));
    }

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Declaration();

    [GeneratedRegex(@"^namespace [\w.]+\s*$", RegexOptions.Multiline)]
    private static partial Regex BlockScoped();
}
