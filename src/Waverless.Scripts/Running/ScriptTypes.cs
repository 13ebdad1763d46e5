using System.Collections.Immutable;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Apps.Packaging;
using Waverless.Binary;
using Waverless.Compatibility;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Scripts.Running;

/// <summary>Applies the types of .NET callers to the input and result of a script.</summary>
internal sealed class ScriptTypes(AppPackage package, TrapWarnings traps) : IScriptTypes
{
    /// <summary>Number of sensitive names above which a function's values are hidden as a whole.</summary>
    private const int SensitiveNamesMax = 256;

    /// <summary>After this many results, only one in this many is parsed for the warning.</summary>
    private const int WatchedResults = 128;

    private readonly bool _isJavaScript = ScriptDefaults.IsJavaScript(package.Files);
    private uint _results;

    public bool IsTyped { get; } = ScriptDefaults.IsTyped(package.Files);

    private bool IsWatched =>
        _isJavaScript && !IsTyped && traps.IsWatched(nameof(Behaviors.TypedScripts));

    /// <summary>Declares the sensitive fields of a sender on another node, or before a restart.</summary>
    public static void Protect(Invocation call, EventRecord? record, ReadOnlySpan<byte> input)
    {
        if (
            ScriptMarks.ReadSensitive(input) is not [] and var names
            && (
                record is null
                    ? call.Trigger != TriggerKind.Http
                    : IncomingRequest.Of(record) is null
            )
            && call.App?.Functions.GetValueOrDefault(call.Address.Function) is { } function
        )
        {
            function.AddSensitive(
                function.UndeclaredSensitive.Union(names).Count() <= SensitiveNamesMax
                    ? names
                    : [FunctionManifest.WholePayload, FunctionManifest.WholeResponse]
            );
        }
    }

    /// <summary>Returns the JSON of a result with only the marks that its caller reads.</summary>
    public static ReadOnlyMemory<byte> ForCaller(
        ReadOnlyMemory<byte> json,
        Invocation call,
        EventRecord? record,
        CatalogSnapshot? catalog
    )
    {
        var isJson = call.Function.ContentType is null or WebJson.MediaType;
        if (isJson && ScriptPeer.Of(catalog, call.CalledBy).IsTyped)
        {
            return json;
        }

        // A replay must read the same value after the script has been replaced.
        json = ScriptMarks.Remove(json);
        return JobTag.Of(record)?.Caller is null || !isJson
            ? json
            : (byte[])[.. json.Span, .. ScriptMarks.Computed];
    }

    public ReadOnlyMemory<byte> Write(
        ReadOnlyMemory<byte> json,
        TypedValue? input,
        JsonTypeInfo? output,
        out ImmutableArray<string> names
    )
    {
        names = output is null ? [] : SensitiveContract.Of(output).AsResponse;
        if (input is var (value, type))
        {
            foreach (var name in SensitiveValues.SensitiveNamesOf(value, type))
            {
                names = names.Add(
                    name == FunctionManifest.WholeResponse ? FunctionManifest.WholePayload : name
                );
            }

            json = IsTyped ? ScriptValues.ToScript(json, value, type) : json;
        }

        return input is null || names.IsEmpty
            ? json
            : ScriptMarks.AddSensitive(json.Span, names.Distinct());
    }

    public InvocationResult Accept(
        FunctionAddress function,
        in InvocationResult result,
        JsonTypeInfo output
    )
    {
        if (
            result is { IsCompleted: true, HttpStatus: < 400, Body.IsEmpty: false }
            && IsWatched
            && (++_results < WatchedResults || _results % WatchedResults == 0)
        )
        {
            var rounded = ScriptValues.FromScript(result.Body.Span, output, out var error);
            if (error is not null || rounded != result.Body.Span)
            {
                var what = error switch
                {
                    null => "a decimal with the rounding error of a JavaScript number",
                    { UndefinedIn: null } =>
                        $"no value for '{error.Path}', so the caller got the default",
                    _ => $"a result in which {error.Clause}",
                };
                traps.Report(nameof(Behaviors.TypedScripts), $"'{function}' returned {what}.");
            }
        }

        return result with
        {
            IsFromTypedScript = IsTyped,
        };
    }
}
