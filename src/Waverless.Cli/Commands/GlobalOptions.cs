using System.CommandLine;

namespace Waverless.Cli.Commands;

/// <summary>Options that every command accepts, before or after its name.</summary>
internal static class GlobalOptions
{
    public const string UrlVariable = "WAVERLESS_URL";
    public const string KeyVariable = "WAVERLESS_KEY";
    public const string DefaultUrl = "http://localhost:5000";

    public static Option<string?> Url { get; } =
        new("--url")
        {
            Description = $"The address of the node. Default: ${UrlVariable}, or {DefaultUrl}",
            HelpName = "URL",
            Recursive = true,
        };

    public static Option<string?> Key { get; } =
        new("--key")
        {
            Description =
                $"The API key. Default: ${KeyVariable} (safer, because other users can see command lines)",
            HelpName = "KEY",
            Recursive = true,
        };

    public static Option<bool> Json { get; } =
        new("--json")
        {
            Description = "Print JSON, as returned by the node's API",
            Recursive = true,
        };
}
