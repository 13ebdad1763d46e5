using System.Text.Json;
using Waverless.Cli.Nodes;

namespace Waverless.Cli.Terminals;

/// <summary>Formats members of JSON objects as human-readable text.</summary>
internal static class MemberText
{
    private const string Milliseconds = "Ms";

    /// <summary>
    /// Names of the JSON members that are formatted as times. Other members, such as payloads, are
    /// not formatted as times even if their values look like times.
    /// </summary>
    private static readonly string[] Times =
    [
        "changedAt",
        "createdAt",
        "deployed",
        "endedAt",
        "expires",
        "failedAt",
        "started",
    ];

    /// <summary>
    /// Returns the name as separate words, such as 'dead letters' for 'deadLetters'.
    /// </summary>
    public static string NameOf(string member) =>
        string.Concat(
            WithoutUnit(member)
                .Select(c => char.IsAsciiLetterUpper(c) ? $" {char.ToLowerInvariant(c)}" : $"{c}")
        );

    /// <summary>
    /// Returns the value of a JSON member as text. Times, durations and lists are formatted for
    /// display.
    /// </summary>
    public static string? ValueOf(JsonElement json, string member) =>
        Times.Contains(member) && json.Time(member) is { } time ? Units.Time(time)
        : WithoutUnit(member) != member ? Units.Duration(json.Number(member))
        : member == "waitsFor" ? string.Join(", ", json.List(member))
        : json.Text(member);

    private static string WithoutUnit(string member) =>
        member.EndsWith(Milliseconds, StringComparison.Ordinal)
            ? member[..^Milliseconds.Length]
            : member;
}
