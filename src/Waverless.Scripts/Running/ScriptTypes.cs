using System.Collections.Immutable;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Apps.Packaging;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Serialization;

namespace Waverless.Scripts.Running;

/// <summary>Applies the types of .NET callers to the input and result of a script.</summary>
internal sealed class ScriptTypes(AppPackage package) : IScriptTypes
{
    /// <summary>Number of sensitive names above which a function's values are hidden as a whole.</summary>
    private const int SensitiveNamesMax = 256;

    public bool IsTyped { get; } = ScriptDefaults.IsTyped(package.Files);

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
                names = names.Add(ScriptPeer.AsInput(name));
            }

            json = IsTyped ? ScriptValues.ToScript(json, value, type) : json;
        }

        return input is null || names.IsEmpty
            ? json
            : ScriptMarks.AddSensitive(json.Span, names.Distinct());
    }
}
