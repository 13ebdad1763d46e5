using System.CommandLine;
using Waverless.Cli.Commands;

namespace Waverless.Cli.Data;

/// <summary>Arguments and options of the commands for keys.</summary>
internal static class KvArguments
{
    public static Argument<string> App { get; } = new("app") { Description = "The app" };

    public static Argument<string> Key { get; } = new("key") { Description = "The complete key" };

    public static Argument<string?> Prefix { get; } =
        new("prefix")
        {
            Description = "The key prefix. Default: all keys",
            Arity = ArgumentArity.ZeroOrOne,
        };

    public static Option<int?> Partition { get; } =
        new("--partition")
        {
            Description = "The partition number. Default: the key's own partition",
            HelpName = "N",
        };

    /// <summary>Returns the key as a query parameter of the API, as text or in base64.</summary>
    /// <exception cref="ToolException">The key is empty.</exception>
    public static (string Name, object? Value) KeyOf(CommandRun run) =>
        run.Get(Key) switch
        {
            "" => throw ToolException.Usage("The key must not be empty."),
            var key when key.StartsWith(KeyText.Base64, StringComparison.Ordinal) => (
                "keyBase64",
                key[KeyText.Base64.Length..]
            ),
            var key => ("key", key),
        };

    /// <summary>Returns the path of the app's keys in the API.</summary>
    public static string PathOf(CommandRun run, string what = "") =>
        $"kv/{Uri.EscapeDataString(run.Get(App))}{what}";
}
