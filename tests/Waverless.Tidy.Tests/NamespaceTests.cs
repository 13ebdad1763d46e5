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

    /// <summary>Public types whose released namespace is the name of another layer.</summary>
    private static readonly string[] Released =
    [
        "AppTraits",
        "AppVersion",
        "CallsAttribute",
        "EventQuery",
        "FunctionCaller",
        "FunctionEvent",
        "FunctionPermissionExtensions",
        "FunctionResponse",
        "FunctionToolExtensions",
        "ICommitListener",
        "IFunctionRuntime",
        "ILoadedApp",
        "ToolAttribute",
    ];

    /// <summary>
    /// Subfolders group the files of a namespace by feature. They can have namespaces of their own.
    /// </summary>
    [Fact]
    public void Source_namespaces_match_their_folders() =>
        Assert.Empty(
            from file in Repository.CSharp("src")
            let found = Declaration().Match(Repository.Text(file)).Groups[1].Value
            where found.Length > 0 && !WellKnown.Contains(found)
            where !Released.Contains(Path.GetFileNameWithoutExtension(file))
            // A file such as KvBatch.Jobs.cs is a feature's part of a type from another folder.
            where !Path.HasExtension(Path.GetFileNameWithoutExtension(file))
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
        var root = parts[0] switch
        {
            // A using directive of a released program can name this namespace.
            "Waverless.Core" when parts is [_, "Idempotency", ..] => "Waverless.Invocations",
            "Waverless.Core" => "Waverless",
            "Waverless.Scripts.Guest" => "Waverless.Scripts",
            var project => project,
        };
        var isLayer =
            parts
            is [
                    "Waverless.Core",
                    "Vocabulary"
                    or "Measurements"
                    or "Store"
                    or "Pipeline"
                    or "Execution",
                    ..,
                ]
                or ["Waverless.Core", "Runtime", "Functions"];
        return string.Join('.', parts[(isLayer ? 2 : 1)..].Prepend(root));
    }

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Declaration();

    [GeneratedRegex(@"^namespace [\w.]+\s*$", RegexOptions.Multiline)]
    private static partial Regex BlockScoped();
}
