using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace Waverless.Hosting.Api;

/// <summary>
/// A file of a script, with its content in <c>text</c> if it is UTF-8, or else in <c>base64</c>.
/// </summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record ScriptFileInfo(string Path, string? Text, byte[]? Base64)
{
    public static ScriptFileInfo Of(string path, ReadOnlyMemory<byte> content) =>
        new(path, UserData.TextOf(content.Span), UserData.BinaryOf(content.Span));
}

/// <summary>A stored version of a script.</summary>
/// <param name="Files">The source files, and the manifest as <c>app.yaml</c>.</param>
internal sealed record ScriptSourceInfo(
    string App,
    string Version,
    [property: AllowedValues("javascript", "csharp")] string Language,
    ScriptFileInfo[] Files,
    string[] Functions
);

/// <summary>A script to check or deploy.</summary>
/// <param name="Files">The source files. Without <c>app.yaml</c>, the app keeps its settings.</param>
/// <param name="Replaces">The only version that may be replaced. Empty if the app must be new.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record ScriptDraft(ScriptFileInfo[] Files, string? Replaces);

/// <summary>A script to run without deploying it.</summary>
/// <param name="Files">The source files. Without <c>app.yaml</c>, the app's settings apply.</param>
/// <param name="Input">The function's input as JSON text.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record ScriptTrialRequest(
    ScriptFileInfo[] Files,
    string Function,
    string? Input,
    string? PartitionKey
);

/// <summary>An error or warning in a script. Line and column start at 1, and are 0 if unknown.</summary>
internal sealed record ScriptProblemInfo(string? File, int Line, int Column, string Message);

/// <summary>The result of checking a script.</summary>
/// <param name="Manifest">The manifest that applies. Missing if the script has errors.</param>
internal sealed record ScriptCheckInfo(
    string[] Functions,
    string? Manifest,
    ScriptProblemInfo[] Errors,
    ScriptProblemInfo[] Warnings
);

/// <summary>The result of trying a script. The writes and messages were not committed.</summary>
/// <param name="Errors">Errors that prevented the run.</param>
internal sealed record ScriptTrialInfo(
    string Outcome,
    string? Output,
    string? Error,
    string? StackTrace,
    double DurationMs,
    ScriptProblemInfo[] Errors,
    ScriptLineInfo[] Logs,
    ReplayWriteInfo[] Writes,
    ReplayMessageInfo[] Messages
);

internal sealed record ScriptLineInfo(double AfterMs, string Level, string Text);

/// <summary>The resources that a script has used on all nodes.</summary>
/// <param name="PreparationMs">The part of the processor time for compiling and initializing.</param>
internal sealed record ScriptUsageInfo(
    string App,
    long Calls,
    long Failures,
    double ProcessorMs,
    double PreparationMs,
    long InputBytes,
    long OutputBytes,
    long StoreBytes,
    long HttpBytes,
    long LogBytes,
    long CallBytes
);
